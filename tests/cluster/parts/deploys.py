# SPDX-License-Identifier: BSD-3-Clause
"""Goal: applications survive upgrades, rollbacks, removed parts, retries, and work that crashes its node.
Method: real clusters, whose clients check every answer."""
import concurrent.futures
import json
import os
import pathlib
import shutil
import signal
import struct
import time
import unittest
import unittest.mock

from deployed import Deployed, call, call_any, load
from islands import NamespacePort, Islands
from nodes import sized, until
from under_faults import kill, kill_all, partition


class Deploys(unittest.TestCase):
    def start(self, count=3, backup=None):
        return self.enterContext(Deployed(os.environ["DEPLOY_APP"], count, "--home", "{home}", backup=backup))

    def job(self, cluster, job_id):
        status, job = call(cluster.http(1), f"/jobs/task/{job_id}", method="GET")
        return job if status == 200 else {}

    def test_the_tutorial_is_upgraded_and_rolled_back_under_load(self):
        cluster = self.enterContext(Deployed(os.environ["TUTORIAL_6"], 4))
        carts, coupons = 10, {}

        def add_piece(client, sequence):
            path = f"/keyed/cart/{client}-{sequence % carts}/add"
            coupon = coupons.get(path)
            cart = call_any(cluster.ports, sequence // 3, path, {"pieces": 1}, str(sequence))
            self.assertEqual(cart["pieces"], (sequence - 1) // carts + 1)
            if coupon:
                self.assertIn(cart.get("coupon"), (coupon, "", None), "an old node on the way does not pass it on")

        def deploy(program):
            cluster.install(os.environ[program])
            for node in range(1, 5):
                cluster.must("restart", f"n{node}")
                time.sleep(sized(2, 10) if node == 2 else 0)

        with load(add_piece, 4) as counts:
            deploy("TUTORIAL_7")
            for path in (f"/keyed/cart/0-{cart}/add" for cart in range(carts)):
                coupons[path] = cluster.post(path, {"pieces": 0, "coupon": "SPRING"})["coupon"]
            deploy("TUTORIAL_6")
        self.assertGreater(min(counts), 50)
        cluster.must("hash")
        cluster.must("down")
        cluster.install(os.environ["TUTORIAL_7"])
        cluster.must("up", *cluster.up)
        self.assertEqual([cluster.post(path, {"pieces": 0}, "last")["coupon"] for path in coupons], ["SPRING"] * carts)

    def test_retries_on_a_hot_key_apply_once_through_kills_and_partitions(self):
        nodes = self.enterContext(Islands(os.environ["PARTS"], 3, "--http-port", 7200))
        ports, totals = [NamespacePort(namespace, 7200) for namespace in nodes.namespaces.values()], []

        def add(client, sequence):
            totals.append(call_any(ports, client, "/keyed/sum/hot/add", {"amount": 1}, f"{client}-{sequence}", (0, 503, 504), 1))

        def await_progress():
            before = len(totals)
            for node in [node for node, process in nodes.processes.items() if process.poll() == -signal.SIGKILL]:
                nodes.start(node)
            until(lambda: len(totals) > before + 100, "requests are served")

        with load(add, 32, sized(0.05, 0)):
            for fault, node in [*((fault, node) for node in (1, 2, 3) for fault in (kill, partition)), (kill_all, 0)] * sized(1, 3):
                await_progress()
                fault(nodes, node)
        self.assertEqual(sorted(totals), list(range(1, len(totals) + 1)))
        self.assertEqual(nodes.ask(1, "G hot"), str(len(totals)))

    def test_a_service_is_renamed_removed_backed_up_and_dropped(self):
        self.rename_remove_and_drop(self.start())

    def test_a_partitioned_service_is_renamed_removed_backed_up_and_dropped(self):
        cluster = self.start()
        cluster.must("partition", "--partitions", 2)
        self.rename_remove_and_drop(cluster)

    def rename_remove_and_drop(self, cluster):
        for key in range(12):
            cluster.post(f"/keyed/wallet/{key}/add", {"amount": 7}, "first")
        (cluster.home / "renamed").touch()
        cluster.must("restart", "n1")
        self.assertEqual([cluster.post(f"/keyed/purse/{key}/add", {"amount": 1}) for key in range(12)], [8] * 12)

        (cluster.home / "renamed").rename(cluster.home / "removed")
        cluster.must("restart", "n1")
        until(lambda: "bulwark.keyed.wallet" in cluster.must("states"), "n1 reports the state")
        self.assertIn("n2 still uses", cluster.run("states drop", "bulwark.keyed.wallet").stderr)
        cluster.must("rolling-restart")
        self.assertIn("states drop bulwark.keyed.wallet", cluster.must("status"))
        cluster.must("hash")
        cluster.must("snapshot save", cluster.home / "backup")
        restored = self.start(1, cluster.home / "backup")
        self.assertEqual([restored.post("/keyed/wallet/0/add", {"amount": 7}, key) for key in ("first", "second")], [7, 15])

        cluster.must("states drop", "bulwark.keyed.wallet")
        until(lambda: "bulwark.keyed.wallet" not in cluster.must("states"), "the state is gone")
        cluster.must("down")
        (cluster.home / "removed").unlink()
        cluster.must("up", *cluster.up)
        self.assertEqual(cluster.post("/keyed/wallet/0/add", {"amount": 1}, "first"), 1)

    def test_a_fatal_reminder_is_dead_lettered_and_can_be_retried(self):
        cluster = self.start(1)
        cluster.post("/jobs/task", {"milliseconds": 3000}, "innocent")
        cluster.post("/keyed/counter/bad/set_fatal_reminder", key="once")
        until(lambda: "is dead-lettered" in cluster.status(), "the reminder is dead-lettered", 120)
        self.assertIn('"fatal" of the key "bad"', cluster.run("status").stdout)
        self.assertIn('"fatal" of the key "bad"', cluster.logs())
        self.assertRegex(cluster.must("reminders"), "counter +bad +fatal")
        until(lambda: self.job(cluster, "innocent").get("state") == "done", "the other work is done")
        self.assertIn("no dead-lettered reminder", cluster.run("reminders delete", "counter", "bad", "other").stderr)
        (cluster.home / "fixed").touch()
        cluster.must("reminders retry", "counter", "bad", "fatal")
        until(lambda: cluster.post("/keyed/counter/bad/add") == 1, "the reminder has run")
        self.assertEqual(json.loads(cluster.must("reminders", "-o", "json")), {"reminders": []})

    def test_a_fatal_job_is_dead_lettered_and_its_neighbours_finish(self):
        cluster = self.start(1)
        cluster.must("jobs pause", "task")
        for job_id in ("before", "bad", "after"):
            cluster.post("/jobs/task", {"milliseconds": 500 if job_id == "bad" else 1500, "is_fatal": job_id == "bad"}, job_id)
        cluster.must("jobs resume", "task")
        until(lambda: "is dead-lettered" in cluster.status(), "the job is dead-lettered", 120)
        self.assertIn('the job "bad" of kind task', cluster.run("status").stdout)
        self.assertEqual([self.job(cluster, job_id)["state"] for job_id in ("before", "bad", "after")], ["done", "put_aside", "done"])
        self.assertEqual(self.job(cluster, "bad")["tries"], 5)
        self.assertIn('bulwark_jobs_dead_letters{node="n1",kind="task"} 1', cluster.must("metrics"))
        self.assertIn('"milliseconds":1500', cluster.must("jobs show", "before"))

    def test_a_job_that_outlasts_a_restart_never_runs_twice_at_once(self):
        cluster = self.start()
        cluster.post("/jobs/task", {"milliseconds": 9000}, "long")
        until((cluster.home / "trace").exists, "the job runs")
        cluster.must("restart", json.loads(cluster.must("jobs show", "long", "-o", "json"))["job"]["node"])
        until(lambda: self.job(cluster, "long").get("state") == "done", "the job is done")
        tokens = [int(line.split()[1]) for line in (cluster.home / "trace").read_text().splitlines()]
        self.assertEqual(tokens, sorted(tokens))
        self.assertEqual(self.job(cluster, "long")["tries"], 1)

    def test_only_a_restart_on_the_same_directory_releases_a_lease_early(self):
        nodes = self.enterContext(Islands(os.environ["PARTS"], 1))
        data = pathlib.Path(nodes.folder.name, "1")
        nodes.ask(1, "K key")
        nodes.kill(1)
        shutil.copytree(data.rename(data.with_name("original")), data, ignore=shutil.ignore_patterns("*.sock"))
        nodes.start(1)
        self.assertEqual(nodes.ask(1, "G key"), "1")
        self.assertNotIn("without waiting for its lease", nodes.log(1))
        kill(nodes, 1)
        self.assertEqual(nodes.ask(1, "G key"), "1")
        until(lambda: "without waiting for its lease" in nodes.log(1), "the takeover is logged")

    def test_a_breakpoint_in_a_handler_is_fatal_unless_kills_process_is_off(self):
        cluster = self.start(1)
        stopped = cluster.home / "stopped"
        background = self.enterContext(concurrent.futures.ThreadPoolExecutor())

        def stop_in_handler():
            stopped.write_text("")
            cluster.post("/keyed/counter/a/add")
            background.submit(call, cluster.http(1), "/keyed/counter/a/breakpoint")
            until(stopped.read_text, "the handler runs")
            return pathlib.Path("/proc", stopped.read_text())

        process = stop_in_handler()
        (cluster.home / "debugged").touch()
        until(lambda: not process.exists(), "the lease expires")
        process = stop_in_handler()
        time.sleep(4)
        self.assertTrue(process.exists())
        os.kill(int(process.name), signal.SIGCONT)
        self.assertEqual(cluster.post("/keyed/counter/a/add", {"amount": 1}, "afterwards"), 1)

    def test_a_call_cycle_across_services_is_named(self):
        cluster = self.start()
        cluster.post("/keyed/wallet/b/add")
        errors = [call(port, "/keyed/counter/a/bounce")[1]["error"] for port in cluster.ports]
        self.assertIn("counter/a -> wallet/b -> counter/a", errors[-1])

    def test_a_backup_of_release_f0f0d71_opens_whole(self):
        self.check_old_backup(1)

    def test_a_backup_of_release_f0f0d71_can_be_partitioned(self):
        self.check_old_backup(3, "partition")

    def test_a_backup_of_release_f0f0d71_is_restored_straight_into_partitions(self):
        self.check_old_backup(3, options=["--partitions", "2"])

    def check_old_backup(self, nodes, *commands, options=()):
        backup = pathlib.Path(__file__).with_name("f0f0d71.backup")  # earlier_release.py writes it.
        saved_at = 1798630531  # Its idempotency keys and finished jobs expire a day later, so the nodes' clocks are set back.
        cluster = Deployed(os.environ["PARTS"], nodes, *options, backup=backup)
        (cluster.home / "clock").write_bytes(struct.pack("q", saved_at * 10**9 - time.time_ns()))
        with unittest.mock.patch.dict(os.environ, LD_PRELOAD=os.environ["CLOCK_SHIM"], MOVED_CLOCK=str(cluster.home / "clock")):
            self.enterContext(cluster)
        for command in commands:
            cluster.must(command)
        for path in ("/keyed/sum/kept/add", "/states/ledger/add", "/services/echo/add"):
            self.assertEqual(cluster.post(path, {"amount": 1}, f"before {path}"), 5, f"{path} remembers the request")
        self.assertEqual(cluster.post("/keyed/sum/kept/add", {"amount": 1}, "after"), 6)
        cluster.must("jobs retry", "waiting")
        for job_id in ("done", "waiting"):
            self.assertEqual(call(cluster.http(1), f"/jobs/doubling/{job_id}?wait_ms=5000", method="GET")[1]["result"], 42)


if __name__ == "__main__":
    unittest.main()

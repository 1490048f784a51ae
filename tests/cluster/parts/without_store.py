# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a program without the store works like any other, has neither Lua nor a Redis port, and never discards store data.
Method: real clusters of without_store_app.cpp (APP) and of a program with the store (WITH_STORE) open each other's data."""
import json
import os
import socket
import subprocess
import tempfile
import unittest

from deployed import Deployed, call
from nodes import CLIENTS, HTTP, say, until

APP, WITH_STORE = os.environ["APP"], os.environ["WITH_STORE"]


def run(*words):
    return subprocess.run(list(map(str, words)), capture_output=True, text=True, timeout=120, check=False)


def add(cluster, amount):
    return cluster.post("/keyed/counter/a/add", {"amount": amount}, f"add {amount}")


class WithoutStore(unittest.TestCase):
    def test_the_program_has_no_lua_and_no_store_options(self):
        for symbol in ("lua_newstate", "bulwark::kv::"):
            self.assertEqual([symbol in run("nm", "-C", program).stdout for program in (WITH_STORE, APP)], [True, False], symbol)
        data = self.enterContext(tempfile.TemporaryDirectory())
        for option, value in (("--resp", "127.0.0.1:0"), ("--resp-cert", "a.crt"), ("--resp-key", "a.key"), ("--sessions", 2)):
            result = run(APP, "node", "--id", 1, "--data", data, option, value)
            self.assertEqual(result.returncode, 2)
            self.assertIn(f"{option}: this program is built without the store", result.stderr)
            self.assertNotIn(option, run(APP, "node", "--help").stdout)

    def test_a_keyed_actor_survives_kill_restart_and_restore(self):
        cluster = self.enterContext(Deployed(APP, 3))
        self.assertEqual(add(cluster, 1), 1)
        for node in (1, 2, 3):
            socket.create_server(("127.0.0.1", cluster.base + CLIENTS + node)).close()  # The Redis port is free.
        cluster.must("kill", "n1")
        self.assertEqual(add(cluster, 2), 3)
        cluster.must("down")
        self.assertNotIn("redis-cli", cluster.must("up", *cluster.up))
        self.assertEqual(add(cluster, 4), 7)
        until(lambda: cluster.run("status").returncode == 0, "the cluster is healthy")
        backup = cluster.home / "backup"
        cluster.must("snapshot save", backup)
        cluster.must("down")
        self.assertEqual(run(WITH_STORE, "snapshot", "verify", backup).returncode, 0)
        self.assertEqual(add(self.enterContext(Deployed(APP, 1, backup=backup)), 8), 15)

    def test_the_dashboard_works_and_its_actor_keeps_its_former_path(self):
        cluster = self.enterContext(Deployed(APP, 1, "--monitor", "127.0.0.1:0"))
        status, report = call(int((cluster.home / "c/n1/monitor.port").read_text()), "/look")
        self.assertEqual((status, report["wait_bounds"], report["nodes"][0]["samples"]), (200, [], []))
        self.assertEqual(report["command_suffix"], f" --dir {cluster.home}/c")
        self.assertNotIn("sessions", cluster.must("tree", "n1"))
        self.assertIn("collector", cluster.must("kill", "n1/lookout"))

    def assert_refuses_and_keeps_the_key(self, cluster):
        cluster.must("down")
        cluster_id = json.loads((cluster.home / "c/cluster.json").read_text())["cluster"]
        result = run(APP, "node", "--id", 1, "--cluster-id", cluster_id, "--data", cluster.home / "c/n1", "--http-base-port", cluster.base + HTTP)
        self.assertEqual(result.returncode, 73, result.stderr)
        self.assertIn("the cluster has key-value data", result.stderr)
        cluster.must("up", *cluster.up[cluster.up.index("--nodes"):])
        until(lambda: say(cluster.base + CLIENTS + 1, ["STRLEN key\r"])[0] == [":5\r"], "the key is still there")

    def test_store_data_in_a_log_a_snapshot_or_a_backup_is_refused(self):
        cluster = self.enterContext(Deployed(WITH_STORE, 1))
        unused, used = cluster.home / "unused", cluster.home / "used"
        cluster.must("snapshot save", unused)
        self.assertEqual(say(cluster.base + CLIENTS + 1, ["SET key value\r"])[0], ["+OK\r"])
        cluster.must("snapshot save", used)
        self.assertEqual([run(APP, "snapshot", "verify", backup).returncode for backup in (unused, used)], [0, 1])
        self.assert_refuses_and_keeps_the_key(cluster)
        self.assert_refuses_and_keeps_the_key(self.enterContext(Deployed(WITH_STORE, 1, backup=used)))


if __name__ == "__main__":
    unittest.main()

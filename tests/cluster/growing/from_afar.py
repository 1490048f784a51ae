# SPDX-License-Identifier: BSD-3-Clause
"""Goal: commands, probes and service managers work with any cluster from any machine, each within its rights.
Method: the users' machines and the nodes' machines are network namespaces."""
import contextlib
import http.client
import json
import os
import shutil
import signal
import socket
import subprocess
import threading
import unittest

from islands import NamespacePort, address, within
from machines import LONG_TIMEOUTS, Machines, admin_address
from nodes import say, until

EVA, MAX = 50, 51


class FromAfar(Machines):
    @contextlib.contextmanager
    def restarted_on_request(self):
        is_over = threading.Event()

        def restart_exited():
            while not is_over.wait(0.05):
                for machine, process in list(self.processes.items()):
                    if process.poll() == 75:
                        self.start(machine, "node", "--data", self.data(machine), "--supervised", *LONG_TIMEOUTS)

        manager = threading.Thread(target=restart_exited)
        manager.start()
        try:
            yield
        finally:
            is_over.set()
            manager.join()

    def test_a_person_reads_and_changes_only_if_that_was_granted(self):
        self.create_cluster(3, "--supervised", *LONG_TIMEOUTS)
        self.assertIn("eva may read", self.cli(EVA, *self.invitation(1, "--person", "eva")))
        for words, expected in ((["ps"], f"{address(3)}:7000"), (["status", "--at", admin_address(3)], "healthy"),
                                (["tree", "n2"], "reconciler"), (["events"], "started"),
                                (["logs", "n3", "-n", 500], "link n1: up"), (["members"], "n3"), (["services"], ""), (["metrics"], "bulwark_ready")):
            self.assertIn(expected, self.cli(EVA, *words))
        for words in (["drain", "n2"], ["retire", "n2"], ["invite"], ["ask", "x"], ["kill", "n2/front"], ["snapshot", "save", self.home(EVA) / "s"]):
            self.assertIn("eva may only read", self.cli(EVA, *words, code=1))
        self.cli(MAX, *self.invitation(2, "--person", "max", "--may", "operate"))
        with self.restarted_on_request(), self.checked_load():
            self.cli(MAX, "leader", "move", "n3", "--timeout", 5000)
            self.cli(MAX, "restart", "n2")
            self.assertIn("(3 of 3)", self.cli(MAX, "rolling-restart"))
            self.cli(MAX, "drain", "n1")
        self.assertEqual(self.processes.pop(1).wait(30), 0)
        self.assertIn("admin: max asks for drain", self.log(1))
        self.assertIn("n1 is down", self.cli(EVA, "status", code=1))
        self.start(1)
        self.await_ready(1)
        self.assertIn("nothing would start n1 again", self.cli(MAX, "restart", "n1", code=1))
        self.assertIn("none was restarted", self.cli(MAX, "rolling-restart", code=1))
        self.cli(MAX, "invite", "--revoke", "eva")
        until(lambda: "not let in" in self.cli(EVA, "status", code=None), "eva is out")
        (self.home(EVA) / "token").write_text(self.invitation(1, "--person", "robot")[2] + "\r\n")
        self.cli(EVA, "status", "--at", admin_address(2), "--token-file", self.home(EVA) / "token")

    def test_the_page_shows_all_machines_and_takes_tokens_from_its_own_only(self):
        self.create_cluster(3, "--monitor", "0.0.0.0:7300")
        self.await_healthy(1)
        self.cli(EVA, *self.invitation(1, "--person", "eva"))
        self.cli(MAX, *self.invitation(1, "--person", "max", "--may", "operate"))
        self.assertIn("eva may only read", self.cli(EVA, "page", "--operate", code=1))
        token = self.cli(MAX, "page", "--operate").split("token=")[1].strip()

        def post(machine, host, path, body, **headers):
            with within(self.network.namespaces[machine]), contextlib.closing(http.client.HTTPConnection(host, 7300, timeout=30)) as connection:
                connection.request("POST", path, json.dumps(body), {"Authorization": "Bearer " + token, **headers})
                answer = connection.getresponse()
                return answer.status, answer.read()

        def dashboard_urls():
            return [node.get("door") for node in json.loads(post(EVA, address(2), "/look", {}, Origin=f"http://{address(1)}:7300")[1])["nodes"]]

        until(lambda: dashboard_urls() == [f"http://{address(node)}:7300" for node in (1, 2, 3)], "the page learns where else it may ask")
        self.assertEqual(post(EVA, address(2), "/look", {}, Origin="http://localhost:7300")[0], 403)
        kill = {"do": "kill", "node": "n3", "actor": "speaker"}
        self.assertEqual([post(MAX, address(2), "/change", kill)[0], post(2, "127.0.0.1", "/change", kill)[0]], [403, 200])
        self.assertIn("page: max at 127.0.0.1 asks for", self.log(2))

    def test_a_state_travels_in_both_directions(self):
        self.create_cluster(2)
        for key in range(50):
            self.redis(1, f"SET k{key} {'x' * 60_000}")
        self.redis(1, "SET n 41")
        self.cli(MAX, *self.invitation(2, "--person", "max", "--may", "operate"))
        saved = self.home(MAX) / "saved"
        saves = [self.spawn(MAX, ["snapshot", "save", f"{saved}{suffix}"], stdout=subprocess.DEVNULL) for suffix in ("", "2", "3")]
        self.assertEqual([process.wait(60) for process in saves], [0, 0, 0])
        self.assertIn("51 keys", self.cli(MAX, "snapshot", "verify", saved))
        with self.spawn(MAX, ["voters"], {"HOME": "", "XDG_STATE_HOME": str(self.folder), "XDG_CONFIG_HOME": str(self.home(MAX) / ".config")}) as homeless:
            self.assertEqual(homeless.wait(30), 0)
        self.assertIn("only a new cluster", self.cli(MAX, "snapshot", "restore", saved, "--context", "shop", code=1))
        self.start(3, "create", "copy", "--supervised")
        self.start(5, "create", "other", "--restore", saved)
        self.await_ready(3, 5)
        self.cli(MAX, *self.invitation(3, "--person", "max", "--may", "operate"))
        with self.restarted_on_request():
            self.cli(MAX, "snapshot", "restore", saved, "--context", "copy")
        self.start(4, *self.cli(MAX, "invite", "--context", "copy").split()[1:])
        self.await_ready(3, 4)
        self.assertEqual([self.redis(machine, "INCR n") for machine in (4, 5)], [":42", ":42"])

    def test_a_launched_cluster_grows_to_other_machines(self):
        self.addCleanup(self.cli, 1, "down")
        self.cli(1, "up", "--nodes", 3, "--detach")
        self.assertIn("--address HOST", self.cli(1, "invite", code=1))
        self.assertEqual(say(NamespacePort(self.network.namespaces[1], 7101), ["INCR n\r"])[0], [":1\r"])
        self.cli(1, "down")
        self.cli(1, "up", "--tls", "--detach", "--", "--address", address(1))
        line = self.invitation(1, "--uses", 2)
        self.start(2, *line)
        self.start(3, *line)
        self.await_voters(1, 5, 5)
        self.assertEqual(self.redis(3, "INCR n"), ":2")
        self.await_healthy(1)
        self.cli(2, "restart", "n2")
        self.cli(2, "retire", "n1")
        self.await_voters(1, 3, 4)
        self.await_healthy(1)
        self.cli(2, "leader", "move", self.cli_json(2, "voters")["voters"][-1])
        self.cli(1, "down")
        self.assertNotIn("n1", self.cli(1, "up", "--detach", "--", "--address", address(1)))
        self.await_healthy(1)
        self.cli(1, "down")
        self.assertIn("it ran alone", self.cli(1, "snapshot", "save", self.folder / "saved", "--from", "n2"))

    def test_a_cluster_that_is_run_by_hand_grows_once_all_its_nodes_have_an_address(self):
        certificates = self.folder / "certificates"
        self.cli(1, "certificate", "make", "--dir", certificates, "--nodes", 3)

        def start(node, *words):
            self.start(node, "node", "--id", node, "--data", self.data(node), "--listen", f"{address(node)}:7000", "--monitor", "127.0.0.1:7300",
                       "--peers", ",".join(f"{peer}={address(peer)}:7000" for peer in (1, 2, 3) if peer != node), "--tls-ca", certificates / "ca.crt",
                       "--tls-cert", certificates / f"n{node}.crt", "--tls-key", certificates / f"n{node}.key", *words)

        start(1, "--address", address(1))
        start(2, "--address", address(2))
        start(3)
        self.await_ready(1, 2, 3)
        self.assertIn("n3 has not been up with --address", self.cli(1, "invite", code=1))
        self.stop(3, signal.SIGTERM)
        start(3, "--address", address(3))
        self.await_ready(3)
        self.start(4, *self.invitation(1))
        self.await_ready(4)
        self.await_healthy(1)

    def test_a_service_manager_hears_of_a_node_that_waits_for_its_token(self):
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(str(self.folder / "notify"))
        manager.settimeout(20)

        def await_word(word):
            until(lambda: word in manager.recv(200).decode(), word)

        self.create_cluster(1)
        (self.folder / "node.toml").write_text(f'join = ["{admin_address(9)}", "{admin_address(1)}"]\ntoken-file = "{self.folder}/token"\n')
        line = "node", "--data", self.data(2), "--config", self.folder / "node.toml"
        self.start(2, *line, environment={"NOTIFY_SOCKET": str(self.folder / "notify"), "WATCHDOG_USEC": "5000000"})
        await_word("waiting to join")
        (self.folder / "token").write_text(self.invitation(1)[2])
        await_word("READY=1")
        await_word("WATCHDOG=1")
        self.processes[2].terminate()
        await_word("STOPPING=1")
        self.assertEqual(self.processes.pop(2).wait(30), 0)
        self.start(2, *line)
        self.await_ready(2)
        self.assertEqual(self.log(2).count("joined"), 1)


class OfAnApplication(Machines):
    program = os.environ["PARTS"]

    def test_the_state_of_a_removed_part_is_dropped_remotely(self):
        self.create_cluster(1, "--lines-port", 7400)
        data = self.data(1)
        say(NamespacePort(self.network.namespaces[1], 7400), ["K k"])
        self.stop(1)
        self.program = os.environ["BULWARK"]
        self.start(1, "node", "--data", data)
        self.await_ready(1)
        self.cli(EVA, *self.invitation(1, "--person", "eva", "--may", "operate", "--dir", data))
        name = until(lambda: self.cli_json(EVA, "states").get("states"), "a state is unclaimed")[0]["name"]
        self.cli(EVA, "states", "drop", name)
        until(lambda: name not in self.cli(EVA, "states"), "the state is gone")

    def test_keys_spread_to_nodes_that_join_and_metrics_tell_of_all_parts(self):
        self.create_cluster(1, "--lines-port", 7400)
        keys = [f"K k{number}" for number in range(200)]

        def increment_all(machine):
            return set(say(NamespacePort(self.network.namespaces[machine], 7400), keys)[0])

        self.assertEqual(increment_all(1), {"1"})
        for machine in (2, 3, 4):
            self.start(machine, *self.invitation(1), "--lines-port", 7400)
            self.await_ready(machine)
            self.assertEqual(increment_all(machine), {str(machine)})
        until(lambda: say(NamespacePort(self.network.namespaces[2], 7400), ["S"])[0][0].count(":16:") == 4, "each has a quarter")
        self.cli(2, "retire", "n1")
        self.assertEqual(increment_all(3), {"5"})
        self.assertIn("kinds", self.cli(3, "ask", "job-desk", '{"what": "counts"}', "--at", admin_address(4), "--dir", self.data(3)))
        say(NamespacePort(self.network.namespaces[2], 7400), ["R"])
        self.cli(2, "kill", "n2/app/echo")
        metrics = self.http_get(2, "/metrics").partition("\r\n\r\n")[2]
        for sample in ('bulwark_child_restarts_total{node="n2",child="app/echo"} 1', 'bulwark_child_mailbox_messages{node="n2",child="consensus/replica"}',
                       'bulwark_router_done_total{node="n2",service="plain"} 1', 'bulwark_services{node="n2"}', 'parts_amounts_count{node="n2"}'):
            self.assertIn(sample, metrics)
        if shutil.which("promtool"):
            subprocess.run(["promtool", "check", "metrics"], input=metrics, text=True, check=True)
            print("promtool finds nothing")
        self.assertIn("403", self.http_get(2, "/"))  # The Host header is not a loopback name.


if __name__ == "__main__":
    unittest.main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a cluster grows, shrinks, is replaced machine by machine and moves, and its clients lose nothing.
Method: the commands that a person types, on machines in network namespaces, under a checked load."""
import contextlib
import os
import signal
import socket
import subprocess
import threading
import time
import unittest

from islands import NamespacePort, address, ip, within
from machines import LONG_TIMEOUTS, Machines, admin_address
from nodes import until


class ComingAndGoing(Machines):
    def retire(self, node, machine):
        output = self.cli(machine, "retire", f"n{node}")
        print(output, end="")
        self.assertEqual(self.processes.pop(node).wait(30), 0)
        return output

    def test_from_one_to_seven_and_back_no_request_fails(self):
        self.create_cluster(1, *LONG_TIMEOUTS)
        with self.checked_load():
            for count in (3, 5, 7):
                self.join(count - 1, count - 2, *LONG_TIMEOUTS)
                self.join(count, count - 1, *LONG_TIMEOUTS)
                self.await_voters(1, min(count, 5), count)
            print(self.cli(7, "voters"), end="")
            self.await_healthy(7)
            for node in (1, 2, 6, 3):
                self.retire(node, 7)
            self.assertEqual(self.await_voters(7, 3, 3)["voters"], ["n4", "n5", "n7"])
        self.await_healthy(4)
        self.assertIn("all reported states are equal", self.cli(4, "hash"))
        self.assertIn("is not a node name", self.cli(4, "retire", "n05", code=2))
        self.assertIn("use --force", self.cli(4, "retire", "n5", code=1))
        self.assertIn("n4 is retired", self.cli(4, "retire", "n4", "--force"))
        self.await_voters(5, 1, 2)

    def test_all_machines_are_replaced_and_then_all_move_at_once(self):
        self.create_cluster(5, *LONG_TIMEOUTS)
        with self.checked_load():
            for old in range(1, 6):
                self.join(old + 5, old, *LONG_TIMEOUTS)
                self.assertEqual(self.retire(old, old + 5).count(","), 4, "five vote all the time")
            self.await_voters(6, 5, 5)
        self.assertEqual(self.redis(6, "INCR before"), ":1")
        with self.checked_load(may_fail=True):
            time.sleep(0.5)
            for machine in range(6, 11):
                self.stop(machine)
                ip(self.network.namespaces[machine], "address flush dev eth0", f"address add {address(machine + 100)}/24 dev eth0")
            for machine in range(6, 11):
                self.start(machine, "node", "--data", self.data(machine), "--join", admin_address(106))
            self.await_ready(*range(6, 11))
        self.assertEqual(self.redis(10, "INCR before"), ":2")
        self.await_healthy(8)
        self.assertEqual([node["address"] for node in self.await_voters(8, 5, 5)["nodes"]], [f"{address(host)}:7000" for host in range(106, 111)])

    def test_the_first_node_moves_alone_to_ipv6_and_a_node_may_announce_another_port(self):
        self.create_cluster(3)
        for machine in (1, 2, 3):
            ip(self.network.namespaces[machine], f"address add fd77::{machine}/64 dev eth0 nodad")
        with self.checked_load():
            self.stop(1, signal.SIGTERM)
            self.start(1, "node", "--data", self.data(1), "--address", "fd77::1")
            self.await_ready(1)
            # A peer that learned the address only now would cut its link while n1 serves clients.
            self.assertEqual(self.cli_json(3, "voters")["nodes"][0]["address"], "[fd77::1]:7000")
            self.await_healthy(2)
        self.start(4, *[word.strip("'") for word in self.invitation(1)], "--address", f"{address(4)}:8000", "--monitor", "127.0.0.1:7300")
        until(lambda: "waiting to join" in self.log(4), "it has tried")
        ip(self.network.namespaces[4], "address add fd77::4/64 dev eth0 nodad")
        self.await_ready(4)
        self.await_healthy(4)

    def test_a_node_behind_a_proxy_is_dialled_there_by_its_name(self):
        def carry(source, target):
            with contextlib.suppress(OSError):
                while data := source.recv(1 << 16):
                    target.sendall(data)
                target.shutdown(socket.SHUT_WR)

        def forward(listener, target_port):
            with contextlib.suppress(OSError):
                while True:
                    near = self.enterContext(listener.accept()[0])
                    with contextlib.suppress(OSError):
                        far = self.enterContext(NamespacePort(self.network.namespaces[1], target_port).connect(None))
                        for ends in ((near, far), (far, near)):
                            threading.Thread(target=carry, args=ends, daemon=True).start()

        # Both nodes run on one machine, because `localhost` is the only name that resolves everywhere.
        self.start(1, "create", "shop", "--address", "localhost:8000", "--listen", "127.0.0.1:7000")
        for offset in (0, 200):
            with within(self.network.namespaces[1]):
                listener = self.enterContext(socket.create_server(("127.0.0.1", 8000 + offset)))
            threading.Thread(target=forward, args=(listener, 7000 + offset), daemon=True).start()
        self.await_ready(1)
        line = self.invitation(1)
        self.assertEqual(line[1], "localhost:8200")
        self.network.namespaces[2] = os.dup(self.network.namespaces[1])
        self.start(2, *line, "--address", "localhost:9000")
        self.await_voters(2, 1, 2)
        self.await_healthy(2)

    def test_voters_spread_over_zones_and_a_dead_one_is_replaced(self):
        self.create_cluster(3, "--zone", "a", "--replace-after-s", 2)
        self.cli(1, "voters", 3)
        for machine, zone in ((4, "b"), (5, "c")):
            self.join(machine, 1, "--zone", zone, "--replace-after-s", 2)
        until(lambda: self.cli_json(1, "voters")["voters"] == ["n1", "n4", "n5"], "each zone has a vote")
        self.assertIn("voters manual", self.cli(1, "member", "add", "n2", code=1))
        self.stop(5)
        until(lambda: self.cli_json(1, "voters")["voters"] == ["n1", "n2", "n4"], "another votes for the dead one")
        self.start(6, *self.invitation(1, "--replaces", "n5"), "--zone", "c")
        until(lambda: [node["id"] for node in self.cli_json(1, "voters")["nodes"] if node["votes"] or node["zone"] == "c"] == ["n1", "n4", "n6"],
              "n5 is replaced")
        self.start(5)
        self.assertEqual(self.processes.pop(5).wait(30), 0)
        self.assertIn("n5 was retired", self.cli(5, "node", "--data", self.data(5), code=73))
        self.start(5, *self.invitation(1), "--set-aside")
        self.await_ready(5)
        self.assertIn("n7 joined", self.log(5))

    def test_a_node_whose_certificate_has_ended_while_it_was_off_renews_it(self):
        def openssl(*words):
            return subprocess.run(["openssl", "x509", *words], cwd=self.data(2) / "tls", capture_output=True, check=False).returncode

        self.create_cluster(2)
        self.stop(2)
        key = (self.data(2) / "tls/n2.key").read_text()
        openssl("-x509toreq", "-in", "n2.crt", "-key", "n2.key", "-copy_extensions", "copy", "-out", "request")
        openssl("-req", "-in", "request", "-CA", "ca.crt", "-CAkey", "ca.key", "-copy_extensions", "copy", "-days", "0", "-out", "n2.crt")
        until(lambda: openssl("-in", "n2.crt", "-checkend", "0") == 1, "it has ended")
        self.start(2)
        self.await_ready(2)
        self.assertEqual((openssl("-in", "n2.crt", "-checkend", str(80 * 86400)), (self.data(2) / "tls/n2.key").read_text()), (0, key))

    def test_a_node_that_was_off_while_all_others_were_replaced_finds_back(self):
        self.create_cluster(2)
        self.stop(2)
        for machine in (3, 4, 5):
            self.join(machine, 1)
        self.retire(1, 3)
        self.start(2)
        self.await_ready(2)
        self.await_healthy(2)


if __name__ == "__main__":
    unittest.main()

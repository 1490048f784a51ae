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

from islands import Door, address, ip, within
from machines import LONG_TIMEOUTS, Machines, door
from nodes import until


class ComingAndGoing(Machines):
    def retire(self, node, by):
        said = self.typed(by, "retire", f"n{node}")
        print(said, end="")
        self.assertEqual(self.processes.pop(node).wait(30), 0)
        return said

    def test_from_one_to_seven_and_back_no_request_fails(self):
        self.found(1, *LONG_TIMEOUTS)
        with self.checked_load():
            for count in (3, 5, 7):
                self.join(count - 1, count - 2, *LONG_TIMEOUTS)
                self.join(count, count - 1, *LONG_TIMEOUTS)
                self.await_voters(1, min(count, 5), count)
            print(self.typed(7, "voters"), end="")
            self.await_healthy(7)
            for node in (1, 2, 6, 3):
                self.retire(node, 7)
            self.assertEqual(self.await_voters(7, 3, 3)["voters"], ["n4", "n5", "n7"])
        self.await_healthy(4)
        self.assertIn("all states that were told are equal", self.typed(4, "hash"))
        self.assertIn("is no node", self.typed(4, "retire", "n05", code=2))
        self.assertIn("add --force", self.typed(4, "retire", "n5", code=1))
        self.assertIn("n4 is retired", self.typed(4, "retire", "n4", "--force"))
        self.await_voters(5, 1, 2)

    def test_all_machines_are_replaced_and_then_all_move_at_once(self):
        self.found(5, *LONG_TIMEOUTS)
        with self.checked_load():
            for old in range(1, 6):
                self.join(old + 5, old, *LONG_TIMEOUTS)
                self.assertEqual(self.retire(old, old + 5).count(","), 4, "five vote all the time")
            self.await_voters(6, 5, 5)
        self.assertEqual(self.redis(6, "INCR before"), ":1")
        with self.checked_load(may_fail=True):
            time.sleep(0.5)
            for one in range(6, 11):
                self.stop(one)
                ip(self.network.places[one], "address flush dev eth0", f"address add {address(one + 100)}/24 dev eth0")
            for one in range(6, 11):
                self.start(one, "node", "--data", self.data(one), "--join", door(106))
            self.await_ready(*range(6, 11))
        self.assertEqual(self.redis(10, "INCR before"), ":2")
        self.await_healthy(8)
        self.assertEqual([one["address"] for one in self.await_voters(8, 5, 5)["nodes"]], [f"{address(one)}:7000" for one in range(106, 111)])

    def test_the_first_node_moves_alone_to_ipv6_and_a_node_may_announce_another_port(self):
        self.found(3)
        for one in (1, 2, 3):
            ip(self.network.places[one], f"address add fd77::{one}/64 dev eth0 nodad")
        with self.checked_load():
            self.stop(1, signal.SIGTERM)
            self.start(1, "node", "--data", self.data(1), "--address", "fd77::1")
            self.await_ready(1)
            self.await_healthy(2)
        until(lambda: self.told(3, "voters")["nodes"][0]["address"] == "[fd77::1]:7000", "n3 knows where n1 is")
        self.start(4, *[word.strip("'") for word in self.invitation(1)], "--address", f"{address(4)}:8000", "--monitor", "127.0.0.1:7300")
        until(lambda: "waits to join" in self.log(4), "it has tried")
        ip(self.network.places[4], "address add fd77::4/64 dev eth0 nodad")
        self.await_ready(4)
        self.await_healthy(4)

    def test_a_node_behind_a_proxy_is_dialled_there_by_its_name(self):
        def carry(source, target):
            with contextlib.suppress(OSError):
                while data := source.recv(1 << 16):
                    target.sendall(data)
                target.shutdown(socket.SHUT_WR)

        def forward(port, to):
            with contextlib.suppress(OSError):
                while True:
                    near = self.enterContext(port.accept()[0])
                    with contextlib.suppress(OSError):
                        far = self.enterContext(Door(self.network.places[1], to).connect(None))
                        for ends in ((near, far), (far, near)):
                            threading.Thread(target=carry, args=ends, daemon=True).start()

        # All on one machine, as only `localhost` is a name everywhere.
        self.start(1, "create", "shop", "--address", "localhost:8000", "--listen", "127.0.0.1:7000")
        for above in (0, 200):
            with within(self.network.places[1]):
                port = self.enterContext(socket.create_server(("127.0.0.1", 8000 + above)))
            threading.Thread(target=forward, args=(port, 7000 + above), daemon=True).start()
        self.await_ready(1)
        line = self.invitation(1)
        self.assertEqual(line[1], "localhost:8200")
        self.network.places[2] = os.dup(self.network.places[1])
        self.start(2, *line, "--address", "localhost:9000")
        self.await_voters(2, 1, 2)
        self.await_healthy(2)

    def test_voters_spread_over_zones_and_a_dead_one_is_replaced(self):
        self.found(3, "--zone", "a", "--replace-after-s", 2)
        self.typed(1, "voters", 3)
        for machine, zone in ((4, "b"), (5, "c")):
            self.join(machine, 1, "--zone", zone, "--replace-after-s", 2)
        until(lambda: self.told(1, "voters")["voters"] == ["n1", "n4", "n5"], "each zone has a vote")
        self.assertIn("voters manual", self.typed(1, "member", "add", "n2", code=1))
        self.stop(5)
        until(lambda: self.told(1, "voters")["voters"] == ["n1", "n2", "n4"], "another votes for the dead one")
        self.start(6, *self.invitation(1, "--replaces", "n5"), "--zone", "c")
        until(lambda: [one["id"] for one in self.told(1, "voters")["nodes"] if one["votes"] or one["zone"] == "c"] == ["n1", "n4", "n6"], "n5 is replaced")
        self.start(5)
        self.assertEqual(self.processes.pop(5).wait(30), 0)
        self.assertIn("n5 was retired", self.typed(5, "node", "--data", self.data(5), code=73))
        self.start(5, *self.invitation(1), "--set-aside")
        self.await_ready(5)
        self.assertIn("n7 joined", self.log(5))

    def test_a_node_whose_certificate_has_ended_while_it_was_off_renews_it(self):
        def openssl(*words):
            return subprocess.run(["openssl", "x509", *words], cwd=self.data(2) / "tls", capture_output=True, check=False).returncode

        self.found(2)
        self.stop(2)
        key = (self.data(2) / "tls/n2.key").read_text()
        openssl("-x509toreq", "-in", "n2.crt", "-key", "n2.key", "-copy_extensions", "copy", "-out", "request")
        openssl("-req", "-in", "request", "-CA", "ca.crt", "-CAkey", "ca.key", "-copy_extensions", "copy", "-days", "0", "-out", "n2.crt")
        until(lambda: openssl("-in", "n2.crt", "-checkend", "0") == 1, "it has ended")
        self.start(2)
        self.await_ready(2)
        self.assertEqual((openssl("-in", "n2.crt", "-checkend", str(80 * 86400)), (self.data(2) / "tls/n2.key").read_text()), (0, key))

    def test_a_node_that_was_off_while_all_others_were_replaced_finds_back(self):
        self.found(2)
        self.stop(2)
        for machine in (3, 4, 5):
            self.join(machine, 1)
        self.retire(1, 3)
        self.start(2)
        self.await_ready(2)
        self.await_healthy(2)


if __name__ == "__main__":
    unittest.main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: an uninvited client is rejected, learns nothing, and is logged once; errors name the remedy for a mistake.
Method: tokens, certificates and directories of clusters that the test has made."""
import contextlib
import json
import shutil
import ssl
import subprocess
import time
import unittest

from islands import NamespacePort, address
from machines import Machines, admin_address
from nodes import until


class Refusals(Machines):
    def connect(self, identity, port):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        if identity:
            context.load_cert_chain(f"{identity}.crt", f"{identity}.key")
        return context.wrap_socket(NamespacePort(self.network.namespaces[1], port).connect(10))

    def answer_to(self, request, identity=None, port=7200):
        with contextlib.suppress(OSError), self.connect(identity, port) as connection, connection.makefile("rb") as reply:
            connection.sendall(request.encode() + b"\n")
            return reply.readline().decode()
        return ""

    def test_bad_tokens_get_one_answer_and_one_line_of_the_log(self):
        self.create_cluster(1)
        used, expired, good = self.invitation(1), self.invitation(1, "--for", 1), self.invitation(1)
        self.cli(2, *used, "--no-start")
        time.sleep(1.1)
        altered = [*good[:2], good[2][:-1] + ("0" if good[2][-1] != "0" else "1")]
        for_user = ["join", *self.invitation(1, "--person", "eva")[1:]]
        self.start(4, "create", "shop")
        self.await_ready(4)
        foreign = [*good[:2], good[2][:-32] + self.invitation(4)[2][-32:]]
        answers = {self.cli(3, *line, code=1) for line in (used, expired, altered, foreign, for_user)}
        self.assertEqual(len(answers), 1)
        self.assertIn("not let in", answers.pop())
        self.assertEqual(self.log(1).count("admin: refused"), 1)
        self.assertIn("The token was not sent", self.cli(3, "join", admin_address(1), self.invitation(4)[2], code=1))
        self.assertIn("token is invalid", self.cli(3, "join", admin_address(1), "bw1.x", code=2))
        self.assertIn("not let in", self.cli(3, "login", *good[1:], code=1))
        for line in (used, expired, good):
            self.assertNotIn(line[2][-32:], self.log(1) + (self.data(1) / "node.json").read_text())

    def test_of_two_that_come_for_one_use_one_gets_in(self):
        self.create_cluster(1)
        line = self.invitation(1)
        joins = [self.spawn(machine, [*line, "--no-start"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) for machine in (2, 3)]
        self.assertEqual(sorted(process.wait(30) for process in joins), [0, 1])

    def test_strangers_and_retired_nodes_are_let_in_at_neither_port(self):
        self.create_cluster(2)
        name = self.cli_json(1, "status")["cluster"]
        self.cli(3, "certificate", "make", "--dir", self.home(3) / "own", "--nodes", 2, "--cluster", name)
        status, retired = json.dumps({"ask": {"do": "status"}}), self.data(2) / "tls/n2"
        self.assertIn('"ok":true', self.answer_to(status, retired))
        # The CA's key has been copied too.
        forged = self.home(2) / "forged"
        shutil.copytree(self.data(2) / "tls", forged)
        self.cli(2, "certificate", "make", "--dir", forged, "--nodes", 3, "--cluster", name, "--days", 30)
        self.cli(1, "retire", "n2")
        self.assertEqual(self.processes.pop(2).wait(30), 0)
        self.assertFalse((self.data(2) / "tls/ca.key").exists())
        others = (None, self.home(3) / "own/n1", retired, retired, forged / "n1", forged / "n3")
        answers = {self.answer_to(request, identity) for identity in others for request in (status, '{"ask":{"do":"greet","known":{}}}')}
        self.assertEqual(len(answers), 1)
        self.assertEqual(sorted(json.loads(answers.pop())), ["error", "ok"])
        self.assertEqual(self.log(1).count("127.0.0.1: n2, which was retired"), 1)
        self.assertEqual({self.answer_to("hello", identity, 7000) for identity in others}, {""})
        for expected in ("n2 was retired", "this is not the key of n1", "n3 is not known here"):
            self.assertEqual(self.log(1).count(f"127.0.0.1: {expected}"), 1, expected)
        for garbage in ("[" * 100_000, "x" * (5 << 20), '{"ask": 5}', '{"ask":{"do":"join"},"token":7}'):
            self.assertNotIn('"ok":true', self.answer_to(garbage))
        self.await_healthy(1)

    def test_a_connection_that_a_node_had_before_it_was_retired_is_ended(self):
        def takes_a_byte(connection):
            with contextlib.suppress(OSError):
                connection.sendall(b"\0")
                try:
                    while connection.recv(4096):
                        pass
                except TimeoutError:
                    return True
            return False

        self.create_cluster(2)
        with self.connect(self.data(2) / "tls/n2", 7000) as connection:
            connection.settimeout(1)
            self.assertTrue(takes_a_byte(connection))
            self.cli(1, "retire", "n2")
            until(lambda: not takes_a_byte(connection), "it ends", 5)  # The bytes sent in this time are too few to form a frame.

    def test_a_node_without_a_quorum_tells_nobody_that_it_is_out(self):
        self.create_cluster(3)
        self.stop(2)
        self.stop(3)
        self.cli(4, "certificate", "make", "--dir", self.home(4) / "own", "--nodes", 1)
        until(lambda: "503" in self.http_get(1, "/readyz"), "it has no quorum")
        self.assertIn("no_quorum", self.answer_to('{"ask":{"do":"greet","known":{}}}', self.home(4) / "own/n1"))

    def test_a_machine_whose_clock_is_wrong_is_told_so_and_keeps_its_token(self):
        self.create_cluster(1)
        line = self.invitation(1)
        self.cli(2, "certificate", "make", "--dir", self.home(2) / "own", "--nodes", 1)
        for hours, expected in ((-2, "min behind n1"), (1, "min ahead of n1")):
            ask = {"do": "join", "address": f"{address(2)}:7000", "zone": "", "now_ms": int((time.time() + hours * 3600) * 1000)}
            self.assertIn(expected, self.answer_to(json.dumps({"ask": ask, "token": line[2][-32:]}), self.home(2) / "own/n1"))
        self.cli(2, *line, "--no-start")

    def test_directories_that_do_not_fit_are_refused_with_the_way_out(self):
        self.assertIn('"create" or "join"', self.cli(1, "node", "--data", self.data(1), code=2))
        for machine in (1, 2):
            (self.data(machine) / "tls").mkdir(parents=True)
            (self.data(machine) / "tls/ca.crt").write_text("somebody's")
        self.create_cluster(2)
        self.assertEqual([path.read_text() for path in self.folder.glob("**/set-aside-*/tls/ca.crt")], ["somebody's"] * 2)
        self.assertIn("holds n1 of shop-", self.cli(1, "create", "shop", code=73))
        self.start(3, "create", "shop")
        self.await_ready(3)
        self.assertIn("not the cluster of this token: name another directory", self.cli(2, *self.invitation(3), code=73))
        self.assertIn("a node runs in", self.cli(2, *self.invitation(3), "--set-aside", code=73))
        shutil.copytree(self.data(2), self.data(4), ignore=shutil.ignore_patterns("*.sock"))
        self.assertIn(f"n2 runs at {address(2)}:7000", self.cli(4, "node", "--data", self.data(4), code=73))
        self.assertIn("cannot reach", self.cli(5, *self.invitation(1), "--address", address(99), code=1))
        self.assertIn("other machines cannot reach", self.cli(5, *self.invitation(1), "--address", "127.0.0.1", code=1))
        self.stop(2)
        shutil.rmtree(self.data(2))
        self.assertIn("invite --replaces n2", self.cli(2, *self.invitation(1), code=1))

    def test_a_founder_that_has_lost_its_log_does_not_begin_anew(self):
        self.create_cluster(3)
        self.assertEqual(self.redis(1, "INCR n"), ":1")
        for machine in (1, 2, 3):
            self.stop(machine)
        shutil.rmtree(self.data(1) / "log")
        (self.data(1) / "identity").unlink()
        self.start(1)
        until(lambda: "200" in self.http_get(1, "/livez"), "it runs")
        self.assertRegex(self.redis(1, "INCR n"), "^-")
        self.assertIn("503", self.http_get(1, "/readyz"))
        self.cli(1, "invite", code=4)
        self.start(2)
        self.start(3)
        self.await_ready(1, 2, 3)
        self.assertEqual(self.redis(1, "INCR n"), ":2")


if __name__ == "__main__":
    unittest.main()

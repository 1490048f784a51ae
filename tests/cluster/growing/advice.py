# SPDX-License-Identifier: BSD-3-Clause
"""Goal: `status`, errors and the dashboard tell the truth, and each command that they suggest works in that situation.
Method: clusters are broken in several ways; the commands are taken from the messages and run."""
import json
import re
import shlex
import shutil
import unittest

from islands import NamespacePort, address, ip
from machines import LONG_TIMEOUTS, Machines, admin_address
from nodes import until

READ_ONLY = ("ps", "status", "members", "services", "voters", "member", "tree")  # They may report a fault by their exit code.
ATTEMPTS = ("ps", "members", "services", "tree n3", "events n3", "logs n3", "hash", "metrics", "page", "member list", "leader move n3",
            "kill n3/replica", "kill n1/", "rolling-restart --wait 1", "snapshot verify missing")


class Advice(Machines):
    def suggested(self, text):
        """Returns the commands in the text by their first word, with the placeholders filled in."""
        values = {"FILE": self.folder / "backup", "NEW": self.folder / "new", "NAME": "restored", "NODE": "n2"}
        commands = [shlex.split(command) for command in re.findall(r"`\S*bulwark ([^`]+)`", text)]
        return {words[0]: [values.get(word, word) for word in words] for words in commands}

    def dashboard(self, port=7300):
        with NamespacePort(self.network.namespaces[1], port).connect(15) as connection, connection.makefile("rb") as reply:
            connection.sendall(b"POST /look HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n{}")
            attention = json.loads(reply.read().split(b"\r\n\r\n")[1])["attention"]
        return " ".join(f"{line['text']} {line['advice']}" for line in attention)

    def await_advice(self, *names):
        until(lambda: [*self.suggested(self.dashboard())] == [*names], f"the dashboard suggests {names}")
        until(lambda: [*self.suggested(self.cli(1, "status", code=None))] == [*names], f"status suggests {names}")
        return self.suggested(self.cli(1, "status", code=None))

    def advice_of_errors(self):
        """Runs the suggested commands that are read-only, and returns the others."""
        commands = self.suggested("".join(self.cli(1, *attempt.split(), code=None) for attempt in ATTEMPTS))
        commands.pop("snapshot")  # It is named as the origin of backups.
        for name in commands.keys() & READ_ONLY:
            self.assertIn("n1", self.cli(1, *commands.pop(name), code=None), name)
        return commands

    def test_a_dead_machine_is_replaced_or_retired(self):
        self.create_cluster(3)
        self.stop(3)
        commands = self.await_advice("invite", "retire")
        self.assertIn(address(3), self.dashboard())
        self.assertEqual(self.advice_of_errors(), {})
        self.start(4, *self.cli(1, *commands["invite"]).split()[1:])
        self.await_ready(4)
        self.await_voters(1, 3, nodes=3)
        self.stop(4)
        self.cli(1, *self.await_advice("invite", "retire")["retire"])
        self.await_healthy(1)
        self.assertRegex(self.cli(1, "status", code=None), "only n[12] votes")

    def test_advice_names_the_cluster_that_was_asked(self):
        self.create_cluster(3)
        token = self.folder / "token"
        token.write_text(self.invitation(1, "--person", "operator", "--may", "operate")[-1])
        self.stop(3)
        self.await_advice("invite", "retire")
        status = self.cli(9, "status", "--at", admin_address(1), "--token-file", token, code=1)
        self.cli(9, *self.suggested(status)["invite"])

    def test_a_lost_majority_is_restored(self):
        self.create_cluster(3, *LONG_TIMEOUTS)
        self.assertEqual(self.redis(1, "INCR n"), ":1")
        self.cli(1, "hash", "--timeout", 5000)
        self.stop(2)
        self.stop(3)
        commands = self.await_advice("snapshot", "create")
        self.assertEqual(self.advice_of_errors(), {})
        self.cli(1, *commands["snapshot"])
        self.stop(1)
        self.start(1, *commands["create"])
        self.await_ready(1)
        self.assertEqual(self.redis(1, "INCR n"), ":2")

    def test_a_stopped_cluster_is_started(self):
        self.create_cluster(1)
        self.stop(1)
        commands = self.advice_of_errors()
        self.assertEqual([*commands], ["node"])
        self.start(1, *commands["node"])
        self.await_ready(1)

    def test_a_launched_cluster(self):
        self.addCleanup(self.cli, 1, "down", code=None)
        self.cli(1, "up", "--nodes", 3, "--detach")
        for fault, expected in (("drain", ["logs", "restart"]), ("pause", ["resume"])):
            self.await_healthy(1)
            self.cli(1, fault, "n3")
            advice = self.cli_json(1, "status")["advice"]
            commands = self.suggested(" ".join(text for problem, text in advice.items() if problem.startswith("n3 is")))
            self.assertEqual([*commands], expected)
            for words in commands.values():
                self.cli(1, *words)
        self.await_healthy(1)
        self.cli(1, "down")
        self.cli(1, *self.advice_of_errors()["up"], "--detach")
        for node in ("n2", "n3"):
            self.cli(1, "drain", node, "--force")
            shutil.rmtree(self.data(1).with_name("default") / node)
        commands = self.suggested(" ".join(self.cli_json(1, "status")["advice"].values()))
        self.addCleanup(self.cli, 1, "down", "--dir", self.folder / "new", code=None)
        for words in (commands["snapshot"], commands["down"], [*commands["up"], "--detach"]):
            self.cli(1, *words)

    def test_nodes_that_cannot_be_asked_still_count_for_the_quorum(self):
        self.create_cluster(3, *LONG_TIMEOUTS)
        self.await_healthy(1)
        for machine in (2, 3):
            ip(self.network.namespaces[1], f"rule add to {address(machine)} ipproto tcp dport 7200 unreachable")
        status = self.cli(1, "status", "--at", admin_address(1), "--dir", self.data(1), "--timeout", 3000, code=1)
        self.assertRegex(status, "(?s)unhealthy.* 3 of 3 nodes up.*n2 runs but does not answer.*Check DNS")
        self.assertEqual(self.redis(1, "INCR n"), ":1")


if __name__ == "__main__":
    unittest.main()

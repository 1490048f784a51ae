# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a partitioned cluster of real processes grows and shrinks without a failed request, and loses nothing under faults.
Method: machines in network namespaces run the bank, under a load of counters and transfers that is checked at the end and in backups."""
import contextlib
import itertools
import os
import random
import shutil
import signal
import time
import unittest

from islands import Islands, NamespacePort
from machines import Machines
from nodes import Launched, say, sized, until
from under_faults import clients

ACCOUNTS, COUNTERS = "abcdefgh", "stuvwxyz"
OPTIONS = ("--lines-port", 7500, "--election-timeout-ms", 1500, "--timeout-ms", 1500, "--replace-after-s", 8)
PROBATION_SECONDS_MAX = 320  # A node that has failed repeatedly gets no replicas for up to this long.


def numbers_in(port, line):
    replies = until(lambda: [reply for reply in say(port, [line])[0] if not reply.startswith("ERROR")], line)
    return list(map(int, replies[0].split()))


class Partitions(Machines):
    program = os.environ["BANK"]

    def setUp(self):
        super().setUp()
        self.serving, self.answers = [1, 2, 3], {}

    def data(self, machine):
        return self.home(machine) / ".local/state/bank/node"

    def lines(self, machine):
        return NamespacePort(self.network.namespaces[machine], 7500)

    @contextlib.contextmanager
    def bank_load(self):
        """Each request leaves its unique number in the log of a key."""
        numbers = itertools.count(1)

        def work(client):
            number = next(numbers)
            line = f"transfer {''.join(random.sample(ACCOUNTS, 2))}" if client % 2 else f"append {random.choice(COUNTERS)}"
            replies, end = say(self.lines(random.choice(self.serving)), [f"{line} {number} 1"], 30)
            self.answers[number] = replies[0] if replies else f"ERROR unknown {end}"
            time.sleep(sized(0.1, 0.02))

        with clients(work, 4):
            self.await_progress()
            yield
            self.await_progress()

    def acknowledged(self):
        return {number for number, answer in self.answers.copy().items() if not answer.startswith("ERROR")}

    def await_progress(self):
        goal = len(self.acknowledged()) + 30
        until(lambda: len(self.acknowledged()) > goal, "the clients make progress")

    def await_balance(self, nodes):
        def is_balanced():
            view = self.cli_json(1, "partitions")
            replicas = [replica for row in view.get("list", ()) for replica in row["replicas"].items()]
            return view.get("balanced") and not view["migrating"] and set(replicas) == {(f"n{node}", "in_sync") for node in nodes}

        until(is_balanced, f"the partitions are spread over {nodes}", 120 + PROBATION_SECONDS_MAX)

    def check_data(self, port, acknowledged):
        def logs(keys):
            return sorted(number for key in keys for number in numbers_in(port, f"look {key}")[1:])

        self.assertEqual(numbers_in(port, f"audit {ACCOUNTS}"), [800])
        until(lambda: logs(["journal"]) == logs(ACCOUNTS), "the journal has each transfer once")
        applied = logs(ACCOUNTS + COUNTERS)
        self.assertEqual(len(applied), len(set(applied)), "nothing is doubled")
        self.assertEqual(acknowledged - set(applied), set(), "nothing is lost")
        for number in set(applied) - self.acknowledged():
            self.assertRegex(self.answers[number], "^ERROR unknown")

    def save_backup(self):
        file, acknowledged = self.folder / f"backup-{len(self.answers)}", self.acknowledged()
        self.cli(1, "snapshot", "save", file)
        return file, acknowledged

    def check_backup(self, backup, nodes, *options):
        restored = Launched(self.program, nodes, http=False)
        restored.up[:0] = ["--restore", backup[0], *options]
        with restored:
            self.check_data(restored.lines(1), backup[1])

    def test_planned_growth_and_shrinking_fail_no_request(self):
        nodes = range(1, sized(5, 9) + 1)
        self.create_cluster(3, *OPTIONS)
        numbers_in(self.lines(1), f"audit {ACCOUNTS}")
        with self.bank_load():
            self.assertIn("8 partitions with 3 copies", self.cli(1, "partition"))
            for machine in nodes[3:]:
                self.join(machine, 1, *OPTIONS)
                numbers_in(self.lines(machine), "look a")
                self.serving.append(machine)
            self.await_balance(nodes)
            stored = [node["partitions"] for node in self.cli_json(1, "ps")]
            self.assertLessEqual(max(stored) - min(stored), 1)
            backup = self.save_backup()
            self.serving = [1, *nodes[-2:]]
            for machine in nodes[1:-2]:
                self.cli(1, "retire", f"n{machine}")
                self.assertEqual(self.processes.pop(machine).wait(30), 0)
            self.await_balance(self.serving)
            self.assertIn("another node must join", self.cli(1, "retire", f"n{nodes[-1]}", code=1))
        print(len(self.answers), "requests")
        self.assertEqual([answer for answer in self.answers.values() if answer.startswith("ERROR") and "overdrawn" not in answer], [])
        self.check_data(self.lines(1), self.acknowledged())
        self.check_backup(backup, 3, "--partitions", 2)

    def inject(self, machine):
        """Cuts an even machine off, and kills an odd one."""
        if machine % 2 == 0:
            Islands.cut(self.network, machine)
        else:
            self.stop(machine)
        time.sleep(sized(3, random.choice([1, 6, 12])))
        backup = self.save_backup()
        if machine % 2 == 0:
            Islands.cut(self.network, machine, False)
        else:
            self.start(machine)
        self.await_progress()
        return backup

    def test_faults_while_growing_and_shrinking_lose_nothing(self):
        nodes, backups = range(1, sized(4, 9) + 1), []
        self.create_cluster(3, *OPTIONS)
        with self.bank_load():
            self.cli(1, "partition", "--wait", 2, code=None)
            backups.append(self.inject(3))
            for machine in nodes[3:]:
                self.join(machine, 1, *OPTIONS)
                backups.append(self.inject(machine - 2))
            self.await_balance(nodes)
            for machine in nodes[3:]:
                self.cli(1, "retire", f"n{machine}", "--wait", 1, code=None)
                backups.append(self.inject(machine % 2 + 2))
                self.assertEqual(self.processes.pop(machine).wait(90 + PROBATION_SECONDS_MAX), 0)
            self.await_balance([1, 2, 3])
        print(len(self.answers), "requests,", len(self.acknowledged()), "acknowledged")
        self.check_data(self.lines(1), self.acknowledged())
        for backup in backups:
            self.check_backup(backup, 1)

    def test_zones_and_a_disk_that_is_rolled_back(self):
        self.start(1, "create", "bank", "--partitions", 2, "--zone", "a", *OPTIONS)
        self.await_ready(1)
        for machine, zone in (2, "a"), (3, "b"), (4, "c"):
            self.join(machine, 1, "--zone", zone, *OPTIONS)
        self.await_balance([1, 2, 3, 4])
        for row in self.cli_json(1, "partitions")["list"]:
            self.assertLess({"n3", "n4"}, set(row["replicas"]))
        self.serving = [1, 2]
        with self.bank_load():
            self.stop(4, signal.SIGTERM)
            shutil.copytree(self.data(4) / "log", self.folder / "copy")
            self.start(4)
            self.await_balance([1, 2, 3, 4])
            self.await_progress()
            self.stop(4)
            changes = self.log(3).count("partition p0: the members are")
            shutil.rmtree(self.data(4) / "log")
            shutil.copytree(self.folder / "copy", self.data(4) / "log")
            self.start(4)
            until(lambda: self.log(3).count("partition p0: the members are") > changes, "the replica is admitted as a new disk")
            self.await_balance([1, 2, 3, 4])
        self.check_data(self.lines(4), self.acknowledged())


if __name__ == "__main__":
    unittest.main()

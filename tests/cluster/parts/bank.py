# SPDX-License-Identifier: BSD-3-Clause
"""Goal: transactions and workflows keep their guarantees in real processes, through kills, partitions, pauses, upgrades and restores."""
import collections
import graphlib
import itertools
import json
import os
import random
import signal
import tempfile
import time
import unittest

from islands import Islands
from nodes import Launched, say, sized, until
from under_faults import ask_admin, clients, freeze, kill, kill_all, partition

PROGRAM = os.environ["BANK"]
ACCOUNTS, LISTS = "abcdefgh", "stuvwxyz"
FAULTS = sized([], [(partition, 1), (kill, 3), (freeze, 2)]) + [(kill, 1), (partition, 2), (freeze, 3), (kill_all, 1)]
SETTLED = {"in_doubt": [], "outboxes": []}


def command(cluster, *words):
    """Returns the JSON output of a command, or an empty dictionary if it fails."""
    result = cluster.run(" ".join(words[:2]), *words[2:], "-o", "json")
    return json.loads(result.stdout) if result.returncode == 0 else {}


def overview(nodes, subject):
    """Commands need a launcher, so nodes without one are asked directly."""
    return command(nodes, subject + "s") if isinstance(nodes, Launched) else ask_admin(nodes, subject + "-admin", action="count")


def workflow_counts(nodes):
    rows = until(lambda: overview(nodes, "workflow").get("states"), "the workflows are counted")
    return {row["state"]: row["workflows"] for row in rows if row["workflows"]}


def ask(nodes, line):
    """Returns the numbers in the first reply that is not an error."""
    replies = until(lambda: [reply for reply in say(nodes.lines(1), [line])[0] if not reply.startswith("ERROR")], line)
    return list(map(int, replies[0].split()))


def try_line(nodes, client, line):
    answers = say(nodes.lines(client % 3 + 1), [line], 3)[0]
    time.sleep(0.02)
    return answers[0] if answers else "ERROR unknown"


def random_transfer(number):
    return f"transfer {''.join(random.sample(ACCOUNTS, 2))} {number} {random.randrange(40)}"


def survive(nodes, fault, node):
    def is_back():
        if nodes.processes[node].poll() == -signal.SIGKILL:  # A node that was frozen inside a handler kills itself.
            nodes.start(node)
        return nodes.answers(node, f"audit {ACCOUNTS}")

    fault(nodes, node)
    nodes.wait(node, is_back, "is back")


def upgrade(nodes, node):
    assert nodes.kill(node, signal.SIGTERM) == 0
    nodes.extra = (*nodes.extra[:2], "--release", 2)
    nodes.start(node)


class Bank(unittest.TestCase):
    def check_books(self, nodes):
        """Returns the numbers of the committed transfers."""
        until(lambda: overview(nodes, "transaction") == SETTLED, "no lock and no message remains")
        self.assertEqual(ask(nodes, f"audit {ACCOUNTS}"), [800])
        committed = sorted(number for key in ACCOUNTS for number in ask(nodes, f"look {key}")[1:])
        self.assertEqual(sorted(ask(nodes, "look journal")[1:]), committed)
        self.assertEqual(len(set(committed)), len(committed))
        return set(committed)

    def check_stock(self, nodes, sold):
        totals = [sum(ask(nodes, f"look {side}{shelf}")[0] - 100 for shelf in range(50)) for side in ("stock", "sold")]
        self.assertEqual(totals, [-sold, sold])

    def check_no_cycle(self, operations, logs):
        """Orders the operations by their writes, their reads and real time."""
        graph = graphlib.TopologicalSorter()
        times = sorted(("time", moment) for operation in operations for moment in operation[-2:])
        for sequence in (*logs.values(), times):
            for earlier, later in itertools.pairwise(sequence):
                graph.add(later, earlier)
        for number, keys, writes, lengths, began, ended in operations:
            graph.add(number, ("time", began))
            graph.add(("time", ended), number)
            for index, (key, length) in enumerate(zip(keys, lengths)):
                if index < writes:
                    self.assertEqual(logs[key][length - 1], number)
                elif length > 0:
                    graph.add(number, logs[key][length - 1])
                if length < len(logs[key]):
                    graph.add(logs[key][length], number)
        graph.prepare()

    def test_transactions_under_faults(self):
        numbers, transfers, audits, operations = itertools.count(1), {}, set(), []

        def work(client):
            number = next(numbers)
            transfers[number] = try_line(nodes, client, random_transfer(number))
            audits.add(try_line(nodes, client, f"audit {ACCOUNTS}").split()[0])
            keys, writes, began = "".join(random.sample(LISTS, random.randint(1, 3))), random.randrange(3), time.monotonic_ns()
            answers = say(nodes.lines(client % 3 + 1), [f"append {keys} {number} {writes}"], 3)[0]
            if answers and not answers[0].startswith("ERROR"):
                operations.append((number, keys, writes, list(map(int, answers[0].split())), began, time.monotonic_ns()))

        with Islands(PROGRAM, 3) as nodes:
            with clients(work, 9):
                for fault, node in FAULTS:
                    goal = len(operations) + sized(40, 300)
                    until(lambda: len(operations) > goal, "the clients make progress")
                    survive(nodes, fault, node)
            time.sleep(10)  # A transaction whose client has given up may retry for this long.
            committed = self.check_books(nodes)
            self.assertEqual(audits - {"ERROR"}, {"800"})
            for number, answer in transfers.items():
                if not answer.startswith("ERROR unknown"):
                    self.assertEqual(number in committed, not answer.startswith("ERROR"), answer)
            jobs, page = set(), None
            while page is None or page["next"]:
                page = ask_admin(nodes, "job-desk", what="list", after=page["next"] if page else "", count=1000)
                jobs.update(int(job["id"]) for job in page["jobs"])
            self.assertEqual(jobs, committed)
            self.check_no_cycle(operations, {key: ask(nodes, f"look {key}")[1:] for key in LISTS})

    def test_workflows_under_faults_and_an_upgrade(self):
        faults, batch = FAULTS + [(upgrade, node) for node in (1, 2, 3)], sized(100, 1000)
        count = batch * len(faults)
        with tempfile.NamedTemporaryFile("r") as effects, Islands(PROGRAM, 3, "--effects", effects.name) as nodes:
            for index, (fault, node) in enumerate(faults):
                starts = [f"start w{number} {number}" for number in range(index * batch + 1, (index + 1) * batch + 1)]
                until(lambda: sum(answer in "01" for answer in say(nodes.lines(node), starts)[0]) == batch, "the workflows are started")
                survive(nodes, fault, node)
            expected = {"completed": count - count // 4, "failed": count // 4}
            until(lambda: workflow_counts(nodes) == expected, "all have finished", 300)
            self.check_stock(nodes, expected["completed"])
            last_effects = collections.defaultdict(dict)
            for number, step, payment in map(str.split, effects):
                last_effects[int(number)][step] = payment
            for number in range(1, count + 1):
                # The journaled payment must come from the last execution of its step.
                payment = last_effects[number]["charge"]
                self.assertEqual(last_effects[number], {"charge": payment, "ship" if number % 4 else "refund": payment}, number)

    def test_backups_under_load_are_consistent(self):
        folder, numbers = self.enterContext(tempfile.TemporaryDirectory()), itertools.count(1)
        backups = [f"{folder}/{index}" for index in range(sized(2, 8))]

        def work(client):
            number = next(numbers)
            say(cluster.lines(client % 3 + 1), [random_transfer(number), f"start w{number} {number}"])

        with Launched(PROGRAM, 3, http=False) as cluster, clients(work, 6):
            until(lambda: len(ask(cluster, "look journal")) > 20, "transfers commit")
            for backup in backups:
                self.assertEqual(cluster.run("snapshot save", backup).returncode, 0)
        for backup in backups:
            restored = Launched(PROGRAM, 1, http=False)
            restored.up[:0] = ["--restore", backup]
            with restored:
                until(lambda: workflow_counts(restored).keys() == {"completed", "failed"}, "the workflows finish")
                self.assertGreaterEqual(len(self.check_books(restored)), 20)
                self.check_stock(restored, workflow_counts(restored)["completed"])

    def test_sleeping_workflows_and_the_commands(self):
        count = sized(1000, 100_000)
        with Launched(PROGRAM, 3, http=False) as cluster:
            ask(cluster, "start w0 0")
            for first in range(0, count, 1000):
                say(cluster.lines(1), [f"start w{number} 0" for number in range(first, first + 1000)], 60)
            until(lambda: workflow_counts(cluster) == {"waiting": count}, "all are waiting", 400)
            for node in command(cluster, "ps"):
                self.assertLess(len(os.listdir(f"/proc/{node['pid']}/task")), 60 + 2 * os.cpu_count())
            page = cluster.run("workflows list", "--after", "w0", "--limit", 1).stdout
            self.assertRegex(page, r"w1 +order +waiting .* signal approval.*\nThere may be more")
            self.assertIn("lists approval", cluster.run("workflows signal", "w1", "other").stderr)
            self.assertIn("value", cluster.run("workflows signal", "w1", "approval", '{"value": []}').stderr)
            self.assertIn('there is no workflow "none"', cluster.run("workflows show", "none").stderr)
            self.assertEqual(command(cluster, "workflows", "signal", "w1", "approval", '{"value": 7}'), {"changed": 1})
            self.assertEqual(command(cluster, "workflows", "cancel", "w2"), {"changed": 1})
            until(lambda: workflow_counts(cluster) == {"waiting": count - 2, "completed": 1, "cancelled": 1}, "two have finished")
            self.assertRegex(cluster.run("workflows show", "w1").stdout, r"(?s)result +7.*signal +approval +succeeded")
            self.assertIn("--start-over", cluster.run("workflows retry", "w2").stderr)
            self.assertEqual(command(cluster, "workflows", "retry", "--start-over", "w2"), {"changed": 1})
            until(lambda: f'state="waiting"}} {count - 1}' in cluster.run("metrics").stdout, "the metrics count them")
            self.assertIn("bulwark_transaction_attempts_total", cluster.run("metrics").stdout)
            self.assertEqual(cluster.run("hash", "--timeout", 60_000).returncode, 0)

    def test_changes_in_bulk(self):
        with Launched(PROGRAM, 3, http=False) as cluster:
            ask(cluster, "start paid 1")
            say(cluster.lines(1), [f"start w%{number} 0" for number in range(1100)], 60)
            until(lambda: workflow_counts(cluster) == {"waiting": 1100, "completed": 1}, "all have started")
            self.assertEqual(cluster.run("workflows cancel").returncode, 2)
            self.assertEqual(cluster.run("workflows list", "--older-than", 7).returncode, 2)
            for selection, count in ((["--all"], 1100), (["--kind", "other"], 0), (["--older-than", "1h"], 0), (["--newer-than", "1h"], 1100)):
                self.assertRegex(cluster.run("workflows cancel", *selection).stdout, f"^{count} selected")
            self.assertEqual(workflow_counts(cluster), {"waiting": 1100, "completed": 1})
            self.assertEqual(command(cluster, "workflows", "cancel", "--kind", "order", "--yes")["changed"], 1100)
            until(lambda: workflow_counts(cluster) == {"cancelled": 1100, "completed": 1}, "all are cancelled")
            refused = cluster.run("workflows retry", "--state", "cancelled", "--yes")
            self.assertEqual((refused.returncode, "--start-over" in refused.stdout), (1, True), refused.stdout)
            self.assertEqual(command(cluster, "workflows", "purge", "--state", "cancelled", "--yes")["changed"], 1100)
            until(lambda: workflow_counts(cluster) == {"completed": 1}, "they are gone")
            self.assertIn('no workflow of the kind "ordr"', cluster.run("workflows list", "--kind", "ordr").stderr)
            cluster.run("pause", "n1")
            until(lambda: cluster.run("workflows").returncode == 0, "a frozen node is passed over")
            cluster.run("resume", "n1")

    def test_a_message_that_aborts_and_a_step_that_hangs(self):
        with Launched(PROGRAM, 3, http=False) as cluster:
            ask(cluster, "start hanging -1")
            until(lambda: "still holds a thread" in cluster.run("status").stdout, "the status names the abandoned step")
            self.assertRegex(cluster.run("metrics").stdout, r"bulwark_workflow_abandoned_steps.* 1\n")
            say(cluster.lines(1), ["poison sender"])
            dead = until(lambda: command(cluster, "outbox", "list", "--dead").get("messages"), "the message is dead-lettered", 150)[0]
            self.assertEqual((dead["key"], dead["receiver"]), ("sender", "blocker/victim"))
            until(lambda: "dead-lettered" in cluster.run("status").stdout, "the status reports it")
            self.assertEqual(command(cluster, "outbox", "discard", dead["service"], dead["key"], dead["id"]), {"changed": 1})
            until(lambda: overview(cluster, "transaction") == SETTLED and cluster.run("status").returncode == 0, "the cluster is healthy")


if __name__ == "__main__":
    unittest.main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: through kill -9, partitions, frozen nodes, handlers that hang and planned restarts, each job is
counted once and none forgotten; a key holds each acknowledged increment once, and never has two active actors.
Method: real nodes in network namespaces, and clients that never stop."""
import collections
import contextlib
import json
import os
import random
import signal
import socket
import tempfile
import threading
import time
import unittest

from islands import Islands
from nodes import say, sized, until

JOBS = sized(40_000, 100_000)
KEYS = 500
LONGER_THAN_A_LEASE = 5


def kill(nodes, node):
    nodes.kill(node)
    time.sleep(1)
    nodes.start(node)


def partition(nodes, node):
    nodes.cut(node)
    time.sleep(LONGER_THAN_A_LEASE)
    nodes.cut(node, False)


def freeze(nodes, node):
    nodes.processes[node].send_signal(signal.SIGSTOP)
    time.sleep(LONGER_THAN_A_LEASE)
    nodes.processes[node].send_signal(signal.SIGCONT)


def restart(nodes, node):
    assert nodes.kill(node, signal.SIGTERM) == 0
    nodes.start(node)


def kill_all(nodes, _):
    for node in nodes.numbers:
        nodes.kill(node)
    for node in nodes.numbers:
        nodes.start(node)


@contextlib.contextmanager
def clients(work, count):
    """Runs `count` threads, each of which calls work(thread number) repeatedly."""
    is_over = threading.Event()

    def run(number):
        while not is_over.is_set():
            work(number)

    threads = [threading.Thread(target=run, args=(number,)) for number in range(count)]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        is_over.set()
        for thread in threads:
            thread.join()


def ask_admin(nodes, service, **question):
    with socket.socket(socket.AF_UNIX) as connection, connection.makefile() as replies:
        connection.connect(f"{nodes.folder.name}/1/control.sock")
        connection.sendall(json.dumps({"do": "ask", "service": service, "text": json.dumps(question)}).encode() + b"\n")
        return json.loads(json.loads(replies.readline())["answer"])


class Jobs(unittest.TestCase):
    def test_each_is_counted_once_and_none_is_forgotten(self):
        faults = [(kill, 1), (partition, 2), (freeze, 3), (restart, 1), (restart, 2), (restart, 3), (kill, 2),
                  (partition, 1), (kill_all, 0), (kill, 3)]
        unsent, allowed, new = collections.deque(), 0, collections.Counter()

        def submit(client):
            numbers = []
            with contextlib.suppress(IndexError):
                while len(numbers) < 200:
                    numbers.append(unsent.popleft())
            answers = say(nodes.lines(client % 3 + 1), [f"J j{number} {number}" for number in numbers], 2)[0] if numbers else []
            new.update(number for number, answer in zip(numbers, answers) if answer == "1")
            unsent.extend(number for index, number in enumerate(numbers) if answers[index:index + 1] not in (["0"], ["1"]))
            time.sleep(0.15)  # The pause makes the submissions last into the fault.

        with Islands(os.environ["PARTS"], 3, "--faulty") as nodes, clients(submit, 6):
            for fault, node in faults:
                for member in nodes.numbers:
                    nodes.ask(member, "C")
                unsent.extend(range(allowed, allowed + JOBS // len(faults)))
                allowed += JOBS // len(faults)
                time.sleep(sized(0.2, 0.32))
                fault(nodes, node)
            until(lambda: int(nodes.ask(1, "C").split()[0]) >= JOBS, "all are done", 200)
            done, remaining, dead_lettered, retries, late = map(int, nodes.ask(1, "C").split())
            print(f"done {done}, retries {retries}, late {late}")
            self.assertEqual((done, remaining, dead_lettered), (JOBS, 0, 0))
            self.assertGreater(retries, JOBS // 100 + JOBS // 10_000 + 10, "the faults met no jobs at work")
            self.assertEqual(max(new.values()), 1, "one was new twice")
            listed, after = set(), ""
            while True:
                page = ask_admin(nodes, "job-desk", what="list", states=["done"], after=after, count=1000)
                listed.update(job["id"] for job in page["jobs"])
                if not (after := page["next"]):
                    break
            self.assertEqual(listed, {f"j{number}" for number in range(JOBS)})
            for number in (0, 7, 13, 10_013, JOBS - 1):
                self.assertEqual(ask_admin(nodes, "job-desk", what="show", whom=f"j{number}")["job"]["result"], 2 * number)


class Keys(unittest.TestCase):
    def setUp(self):
        self.trace = self.enterContext(tempfile.NamedTemporaryFile("r"))
        self.nodes = self.enterContext(Islands(os.environ["PARTS"], 3, "--trace", self.trace.name, "--idle-ms", 300, spare=2))
        self.acknowledged = collections.defaultdict(list)
        self.in_doubt = []
        self.errors = []
        self.await_shares(3)

    def increment_keys(self, client, kills):
        """Increments random keys. If nodes are killed, even a cleanly closed connection leaves unanswered requests in doubt."""
        keys = [f"k{random.randrange(KEYS)}" for _ in range(50)]
        answers, ended = say(self.nodes.lines(client % 3 + 1), [f"K {key}" for key in keys], 3)
        for key, answer in zip(keys, answers):
            if not answer.startswith("ERROR"):
                self.acknowledged[key].append(int(answer))
                continue
            self.errors.append(answer)
            if not answer.startswith("ERROR not_done"):
                self.in_doubt.append(key)
        if ended == "broken" or (kills and ended == "closed"):
            self.in_doubt += keys[len(answers):]
        time.sleep(sized(0.05, 0.02))

    def await_shares(self, hosts):
        def is_even():
            shards = [int(host.split(":")[1]) for host in self.nodes.ask(1, "S").split()]
            return len(shards) == hosts and max(shards) - min(shards) <= 1
        until(is_even, f"{hosts} hosts have equal shares")

    def bring_back(self, node):
        """Restarts the node if it has killed itself. It does so if it was inside a handler, or on resuming if it was frozen while entering one."""
        process = self.nodes.processes[node]

        def is_back():
            if self.nodes.processes[node] is process and process.poll() == -signal.SIGKILL:
                self.nodes.start(node)
            return self.nodes.answers(node, "C")
        self.nodes.wait(node, is_back, "is back")

    def run_faults(self, faults, kills=True):
        with clients(lambda client: self.increment_keys(client, kills), 6):
            for fault, node in faults:
                time.sleep(0.5)
                fault(self.nodes, node)
                if kills:
                    self.bring_back(node)
                for member in self.nodes.processes:
                    self.nodes.ask(member, "C")
                self.await_shares(len(self.nodes.processes))
        in_doubt = collections.Counter(self.in_doubt)
        print(f"{sum(map(len, self.acknowledged.values()))} acknowledged, {len(self.in_doubt)} in doubt, {len(self.errors)} errors")
        self.expect_single_activation()
        self.assertEqual(len(self.acknowledged), KEYS)
        for key, values in self.acknowledged.items():
            final = int(self.nodes.ask(2, f"G {key}"))
            self.assertEqual(len(set(values)), len(values), f"{key}: two were told the same")
            self.assertTrue(max(values) <= final <= len(values) + in_doubt[key], f"{key}: {final}, {len(values)} acknowledged")

    def expect_single_activation(self):
        turns = collections.defaultdict(list)
        for line in self.trace:
            key, token, node, began, ended = line.split()
            turns[key].append((int(began), int(ended), int(token), node))
        for key, key_turns in turns.items():
            key_turns.sort()
            self.assertGreater(len({token for _, _, token, _ in key_turns}), 1, f"{key} never moved")
            for before, turn in zip(key_turns, key_turns[1:]):
                self.assertLessEqual(before[1], turn[0], f"{key}: two at work")
                self.assertTrue(before[2] < turn[2] or before[2:] == turn[2:], f"{key}: an earlier one was at work again")

    def test_restarts_with_sigterm_fail_no_request(self):
        self.run_faults([(restart, 1), (restart, 2), (restart, 3)], kills=False)
        self.assertEqual((self.errors[:3], self.in_doubt[:3]), ([], []))

    def test_kills_partitions_and_frozen_nodes_lose_nothing_and_double_nothing(self):
        self.run_faults([(kill, 2), (partition, 1), (freeze, 2), (Islands.start, 4), (partition, 3), (freeze, 1), (kill_all, 1)])

    def test_a_handler_that_hangs_is_ended_before_its_key_is_at_work_elsewhere(self):
        def while_handlers_hang(fault):
            def hang_and_fail(nodes, node):
                say(nodes.lines(node), [f"B k{number}" for number in range(30)], 0.5)
                fault(nodes, node)
                self.assertEqual(nodes.processes[node].wait(10), -signal.SIGKILL)
                time.sleep(3)  # The handlers on the other nodes return in this time.
            return hang_and_fail

        self.run_faults([(while_handlers_hang(partition), 2), (while_handlers_hang(freeze), 3), (restart, 1)])
        self.assertIn("a handler is still running", self.nodes.log(2))

    def test_a_frozen_node_that_is_within_no_handler_lives_on(self):
        say(self.nodes.lines(2), [f"K k{number}" for number in range(60)])
        time.sleep(1)
        freeze(self.nodes, 2)
        self.assertEqual(self.nodes.ask(2, "G k1"), "1")


if __name__ == "__main__":
    unittest.main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: through kill -9, partitions, frozen nodes, handlers that hang and planned restarts, each job is
counted once and none forgotten; a key holds each acknowledged increment once, and never has two actors at work.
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
    """Each calls work(its number) again and again."""
    is_over = threading.Event()

    def run(number):
        while not is_over.is_set():
            work(number)

    threads = [threading.Thread(target=run, args=(number,)) for number in range(count)]
    for one in threads:
        one.start()
    try:
        yield
    finally:
        is_over.set()
        for one in threads:
            one.join()


def ask_desk(nodes, **question):
    with socket.socket(socket.AF_UNIX) as one, one.makefile() as replies:
        one.connect(f"{nodes.folder.name}/1/control.sock")
        one.sendall(json.dumps({"do": "ask", "service": "job-desk", "text": json.dumps(question)}).encode() + b"\n")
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
            answers = say(nodes.lines(client % 3 + 1), [f"J j{one} {one}" for one in numbers], 2)[0] if numbers else []
            new.update(one for one, answer in zip(numbers, answers) if answer == "1")
            unsent.extend(one for at, one in enumerate(numbers) if answers[at:at + 1] not in (["0"], ["1"]))
            time.sleep(0.15)  # so that they last into the fault

        with Islands(os.environ["PARTS"], 3, "--faulty") as nodes, clients(submit, 6):
            for fault, node in faults:
                for one in nodes.numbers:
                    nodes.ask(one, "C")
                unsent.extend(range(allowed, allowed + JOBS // len(faults)))
                allowed += JOBS // len(faults)
                time.sleep(sized(0.2, 0.32))
                fault(nodes, node)
            until(lambda: int(nodes.ask(1, "C").split()[0]) >= JOBS, "all are done", 200)
            done, left, put_aside, retries, late = map(int, nodes.ask(1, "C").split())
            print(f"done {done}, retries {retries}, late {late}")
            self.assertEqual((done, left, put_aside), (JOBS, 0, 0))
            self.assertGreater(retries, JOBS // 100 + JOBS // 10_000 + 10, "the faults met no jobs at work")
            self.assertEqual(max(new.values()), 1, "one was new twice")
            listed, after = set(), ""
            while True:
                page = ask_desk(nodes, what="list", states=["done"], after=after, count=1000)
                listed.update(one["id"] for one in page["jobs"])
                if not (after := page["next"]):
                    break
            self.assertEqual(listed, {f"j{one}" for one in range(JOBS)})
            for one in (0, 7, 13, 10_013, JOBS - 1):
                self.assertEqual(ask_desk(nodes, what="show", whom=f"j{one}")["job"]["result"], 2 * one)


class Keys(unittest.TestCase):
    def setUp(self):
        self.trace = self.enterContext(tempfile.NamedTemporaryFile("r"))
        self.nodes = self.enterContext(Islands(os.environ["PARTS"], 3, "--trace", self.trace.name, "--idle-ms", 300, spare=2))
        self.told = collections.defaultdict(list)
        self.in_doubt = []
        self.errors = []
        self.await_shares(3)

    def raise_some(self, client, kills):
        """After kill -9 the end of a connection says nothing."""
        keys = [f"k{random.randrange(KEYS)}" for _ in range(50)]
        answers, ended = say(self.nodes.lines(client % 3 + 1), [f"K {key}" for key in keys], 3)
        for key, answer in zip(keys, answers):
            if not answer.startswith("ERROR"):
                self.told[key].append(int(answer))
                continue
            self.errors.append(answer)
            if not answer.startswith("ERROR not_done"):
                self.in_doubt.append(key)
        if ended == "broken" or (kills and ended == "closed"):
            self.in_doubt += keys[len(answers):]
        time.sleep(sized(0.05, 0.02))

    def await_shares(self, hosts):
        def is_even():
            shards = [int(one.split(":")[1]) for one in self.nodes.ask(1, "S").split()]
            return len(shards) == hosts and max(shards) - min(shards) <= 1
        until(is_even, f"{hosts} hosts have equal shares")

    def bring_back(self, node):
        """One that was within a handler is dead by now. One that was frozen while it entered a handler dies when it goes on."""
        struck = self.nodes.processes[node]

        def is_back():
            if self.nodes.processes[node] is struck and struck.poll() == -signal.SIGKILL:
                self.nodes.start(node)
            return self.nodes.answers(node, "C")
        self.nodes.wait(node, is_back, "is back")

    def go_through(self, faults, kills=True):
        with clients(lambda client: self.raise_some(client, kills), 6):
            for fault, node in faults:
                time.sleep(0.5)
                fault(self.nodes, node)
                if kills:
                    self.bring_back(node)
                for one in self.nodes.processes:
                    self.nodes.ask(one, "C")
                self.await_shares(len(self.nodes.processes))
        in_doubt = collections.Counter(self.in_doubt)
        print(f"{sum(map(len, self.told.values()))} acknowledged, {len(self.in_doubt)} in doubt, {len(self.errors)} errors")
        self.expect_one_at_work()
        self.assertEqual(len(self.told), KEYS)
        for key, values in self.told.items():
            final = int(self.nodes.ask(2, f"G {key}"))
            self.assertEqual(len(set(values)), len(values), f"{key}: two were told the same")
            self.assertTrue(max(values) <= final <= len(values) + in_doubt[key], f"{key}: {final}, {len(values)} acknowledged")

    def expect_one_at_work(self):
        turns = collections.defaultdict(list)
        for line in self.trace:
            key, token, node, began, ended = line.split()
            turns[key].append((int(began), int(ended), int(token), node))
        for key, its in turns.items():
            its.sort()
            self.assertGreater(len({token for _, _, token, _ in its}), 1, f"{key} never moved")
            for before, turn in zip(its, its[1:]):
                self.assertLessEqual(before[1], turn[0], f"{key}: two at work")
                self.assertTrue(before[2] < turn[2] or before[2:] == turn[2:], f"{key}: an earlier one was at work again")

    def test_planned_restarts_and_nodes_that_join_fail_no_request(self):
        self.go_through([(Islands.start, 4), (Islands.start, 5), (restart, 1), (restart, 2), (restart, 3), (restart, 4)], kills=False)
        self.assertEqual((self.errors[:3], self.in_doubt[:3]), ([], []))

    def test_kills_partitions_and_frozen_nodes_lose_nothing_and_double_nothing(self):
        self.go_through([(kill, 2), (partition, 1), (freeze, 2), (Islands.start, 4), (partition, 3), (freeze, 1), (kill_all, 1)])

    def test_a_handler_that_hangs_is_ended_before_its_key_is_at_work_elsewhere(self):
        def while_handlers_hang(fault):
            def both(nodes, node):
                say(nodes.lines(node), [f"B k{one}" for one in range(30)], 0.5)
                fault(nodes, node)
                self.assertEqual(nodes.processes[node].wait(10), -signal.SIGKILL)
                time.sleep(3)  # the others have returned
            return both

        self.go_through([(while_handlers_hang(partition), 2), (while_handlers_hang(freeze), 3), (restart, 1)])
        self.assertIn("a handler is still at work", self.nodes.log(2))

    def test_a_frozen_node_that_is_within_no_handler_lives_on(self):
        say(self.nodes.lines(2), [f"K k{one}" for one in range(60)])
        time.sleep(1)
        freeze(self.nodes, 2)
        self.assertEqual(self.nodes.ask(2, "G k1"), "1")

    def test_messages_for_the_keys_of_a_dead_node_wait_for_the_next(self):
        self.nodes.kill(3)
        time.sleep(1.5)
        self.assertEqual(say(self.nodes.lines(1), [f"K k{one}" for one in range(60)])[0], ["1"] * 60)


if __name__ == "__main__":
    unittest.main()

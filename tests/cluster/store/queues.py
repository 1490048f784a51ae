# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a queue with blocking pops is linearizable through kills, partitions, frozen nodes and planned restarts.
Method: real nodes in network namespaces, where each fault hits the leader. Clients with sessions use all nodes. Clients with plain commands use
node 1, which is never killed. So every outcome is known, and since elements are unique, a history is linearizable unless it has one of four
patterns (Henzinger, Sezgin and Vafeiadis: "Aspect-Oriented Linearizability Proofs", 2013)."""
import bisect
import collections
import contextlib
import itertools
import os
import random
import time

from islands import Islands, within
from nodes import sized, until
from stores import NODES, NOT_DONE, StoreTest, is_caused_by_fault, main, redis, repeating
from under_faults import freeze, kill, partition, restart

PORT = 7200
Call = collections.namedtuple("Call", "element began ended")


def violation(pushes, pops):
    """Describes why the history is not that of a queue which ends empty, or returns None. A pop that has timed out has the element None."""
    pushed, popped = (collections.Counter(call.element for call in calls if call.element is not None) for calls in (pushes, pops))
    if pushed != popped:
        return f"lost: {[*pushed - popped]}, duplicated or invented: {[*popped - pushed]}"
    push_of, pop_of = ({call.element: call for call in calls} for calls in (pushes, pops))
    in_order = sorted(pushes, key=lambda push: push.ended)
    latest_pops = [0, *itertools.accumulate((pop_of[push.element].began for push in in_order), max)]

    def occupied_until(moment):
        """Until then, the queue certainly holds an element that was pushed before the moment."""
        return latest_pops[bisect.bisect_left(in_order, moment, key=lambda push: push.ended)]

    for pop in pops:
        if pop.element is not None:
            began = push_of[pop.element].began
            if pop.ended < max(began, occupied_until(began)):
                return f"{pop} came too early"
            continue
        moment = pop.began
        while occupied_until(moment) > moment:
            moment = occupied_until(moment)
        if moment > pop.ended:
            return f"{pop} found nothing, but the queue was never empty"
    return None


class Client:
    def __init__(self, nodes, node, session=None):
        self.nodes, self.node, self.session, self.numbers = nodes, node, session, itertools.count(1)
        self.connection = redis.Connection("127.0.0.1", PORT, socket_timeout=3 if session else 60, decode_responses=True)

    def ask(self, *words):
        with within(self.nodes.namespaces[self.node]):
            self.connection.connect()
        self.connection.send_command(*words)
        return self.connection.read_response()

    def complete(self, *words):
        prefix = ("SESSION", self.session, next(self.numbers)) if self.session else ()

        def attempt():
            try:
                return [self.ask(*prefix, *words)]
            except redis.RedisError as problem:
                is_not_done = isinstance(problem, redis.ConnectionError) or str(problem).startswith(NOT_DONE)
                if not (is_caused_by_fault(problem) if self.session else is_not_done):
                    raise
            self.connection.disconnect()
            if self.session:
                self.node = random.choice(NODES)
            return None

        return until(attempt, f"{words} is answered")[0]


class Queues(StoreTest):
    def test_the_checker_finds_each_pattern(self):
        pushes = [Call("a", 1, 2), Call("b", 3, 4)]
        pops = [Call("a", 5, 6), Call("b", 9, 10)]
        self.assertIsNone(violation(pushes, [*pops, Call(None, 7, 9.5)]))
        for wrong in (pops[:1], pops * 2, [Call("b", 5, 6), Call("a", 7, 8)], [Call("a", 0, 0.5), pops[1]], [*pops, Call(None, 2.5, 8)]):
            self.assertIsNotNone(violation(pushes, wrong))

    def leader(self):
        def leads(node):
            with contextlib.suppress(redis.RedisError):
                return Client(self.nodes, node).ask("ROLE")[0] == "master"

        return until(lambda: next(filter(leads, NODES), None), "a node leads")

    def test_histories_under_faults(self):
        self.nodes = nodes = self.enterContext(Islands(os.environ["PARTS"], 3, "--resp", f"127.0.0.1:{PORT}"))
        pushes, pops, elements = [], [], itertools.count()

        def push(client):
            element, began = str(next(elements)), time.monotonic()
            client.complete("RPUSH", "queue", element)
            pushes.append(Call(element, began, time.monotonic()))

        def pop(client):
            timeout, began = random.choice((0.01, 1)), time.monotonic()
            reply = client.complete(*random.choice((("BLPOP", "queue"), ("BLMOVE", "queue", "taken", "LEFT", "LEFT"))), timeout)
            pops.append(Call(reply[1] if isinstance(reply, list) else reply, began, time.monotonic()))

        def await_progress():
            for node in NODES:
                Client(nodes, node).complete("DBSIZE")
            goal = len(pops) + 200
            until(lambda: len(pops) > goal, "elements are popped")

        producers = [Client(nodes, node, f"producer{node}") for node in NODES]
        consumers = [*(Client(nodes, node, f"consumer{node}") for node in NODES), *(Client(nodes, 1) for _ in range(4))]
        with repeating(*(lambda client=client: pop(client) for client in consumers)):
            with repeating(*(lambda client=client: push(client) for client in producers)):
                for fault in (partition, kill, restart, *sized((), (freeze, kill, kill))) * sized(1, 6):
                    await_progress()
                    leader = self.leader()
                    fault(nodes, 2 if fault is kill and leader == 1 else leader)
                await_progress()
            until(lambda: producers[0].complete("LLEN", "queue") == 0, "the queue is empty")
        self.assertIsNone(violation(pushes, pops))
        print(f"{len(pushes)} elements, and {len(pops) - len(pushes)} pops that timed out")


if __name__ == "__main__":
    main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: two clients never hold a lock of SET NX PX, and its fencing tokens only grow, whatever happens to leaders and clocks.
Method: clients take the lock, and release it with a script or let it expire, while leaders are killed and frozen and wall clocks
jump. On a shared monotonic clock, a client holds the lock from the reply until it starts the release, or until the TTL has passed
since its request. The environment variables BULWARK_ROUNDS and BULWARK_SEED set the number and the choice of faults."""
import collections
import itertools
import os
import random
import struct
import time

from nodes import until
from stores import NODES, Bare, StoreTest, is_caused_by_fault, main, others, redis, repeating, served

RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0"
HOUR = 3600 * 10**9

Hold = collections.namedtuple("Hold", "begin end token was_left")


class Contender:
    def __init__(self, store, number, lock, holds):
        self.clients = [store.client(node, socket_timeout=1) for node in NODES]
        self.random, self.lock, self.holds = random.Random(number), lock, holds
        self.names = (f"{number}:{turn}" for turn in itertools.count())

    def __call__(self):
        try:
            self.contend(self.random.choice(self.clients), next(self.names))
        except redis.RedisError as problem:
            if not is_caused_by_fault(problem) and not isinstance(problem, redis.WatchError):
                raise

    def contend(self, client, name):
        key, milliseconds = self.lock
        sent_at = time.monotonic()
        is_taken, (token,) = client.pipeline().set(key, name, nx=True, px=milliseconds).execute_command("REVISION", key).execute()
        if not is_taken:
            return
        begin, expiry = time.monotonic(), sent_at + milliseconds / 1000
        if self.random.random() < 0.3:
            self.holds.append(Hold(begin, expiry, token, True))
            return
        time.sleep(self.random.random() / 100)
        self.holds.append(Hold(begin, min(time.monotonic(), expiry), token, False))
        is_released = client.register_script(RELEASE)([key], [name])
        assert is_released or time.monotonic() >= expiry, f"{key} was gone {expiry - time.monotonic():.3f} s before its time"


class Locks(StoreTest):
    def setUp(self):
        folder = self.scratch()
        self.clocks = {node: folder / f"clock{node}" for node in NODES}
        for file in self.clocks.values():
            file.write_bytes(bytes(8))
        environments = {node: {"LD_PRELOAD": os.environ["CLOCK_SHIM"], "MOVED_CLOCK": str(self.clocks[node])} for node in NODES}
        self.store = self.enterContext(Bare("--lease-ms", 200, environments=environments))
        self.store.await_serving()

    def move_clock(self, node, hours):
        with open(self.clocks[node], "r+b") as file:
            file.write(struct.pack("q", hours * HOUR))

    def start(self, node):
        """Waits until the node knows the log time, because a node that is elected before that uses its wall clock."""
        self.store.start(node)

        def knows_the_time():
            info = served(self.store.client(node).info)
            return info["revision"] > 0 and info["knows_the_time"]

        until(knows_the_time, f"n{node} has learned the time of the log")

    def fault(self, kind, rng):
        leader = self.store.leader()
        for node in NODES:
            self.move_clock(node, rng.choice((-9000, -1, 0, 1, 9000)))
        if kind == "kill":
            self.store.kill(leader)
            self.store.leader(others(leader))
            self.start(leader)
        elif kind == "freeze":
            with self.store.frozen(leader):
                self.store.leader(others(leader))
        self.store.await_serving()

    def test_is_never_held_by_two_and_its_tokens_grow(self):
        rng = random.Random(int(os.environ.get("BULWARK_SEED", 1)))
        holds = {("short", 100): [], ("long", 900): []}  # The long lock outlasts a change of leader.
        faults = collections.Counter()

        def await_turns():
            before = len(holds["short", 100])
            until(lambda: len(holds["short", 100]) > before + 2, "the lock goes round", 20)

        locks = [*holds.items()] * 3
        with repeating(*(Contender(self.store, number, *lock) for number, lock in enumerate(locks))):
            for kind in ("jump", "kill", "freeze") * int(os.environ.get("BULWARK_ROUNDS", 4)):
                await_turns()
                self.fault(kind, rng)
                faults[kind] += 1
            await_turns()
            until(lambda: all(any(hold.was_left for hold in history[:-1]) for history in holds.values()), "each lock has ended by itself")
        for (key, _), history in holds.items():
            print(f"{key}: held {len(history)} times, {sum(hold.was_left for hold in history)} left to end; faults: {dict(faults)}")
            self.assertEqual(len({hold.token for hold in history}), len(history), "a token was given twice")
            in_time = sorted(hold for hold in history if hold.begin < hold.end)
            for earlier, later in zip(in_time, in_time[1:]):
                self.assertLessEqual(earlier.end, later.begin, f"two held {key}: {earlier}, {later}")
                self.assertLess(earlier.token, later.token)

    def test_outlasts_a_leader_that_has_just_started_with_a_wrong_clock(self):
        for _ in range(3):
            leader = self.store.leader()
            self.assertTrue(self.store.client(leader).set("lock", "mine", px=1_800_000))
            for node in others(leader):
                self.store.kill(node)
                self.move_clock(node, 24)
                self.start(node)
            self.store.kill(leader)
            self.store.await_serving(*others(leader))
            self.assertIsNone(self.store.client(self.store.leader(others(leader))).set("lock", "yours", nx=True, px=1000))
            self.start(leader)
            for node in NODES:
                self.move_clock(node, 0)
            self.store.await_serving()


if __name__ == "__main__":
    main()

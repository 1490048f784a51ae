# SPDX-License-Identifier: BSD-3-Clause
"""Goal: clusters and backups of a release without expiry open with all their data, and a rolling upgrade from it fails no request.
Method: that program, named by BULWARK_OLD in the environment, is replaced in a real cluster whose clients check each reply."""
import os
import shutil
import sys

from nodes import until
from stores import NODES, NOT_DONE, LONG_TIMEOUTS, PROGRAM, Launched, StoreTest, main, redis, repeating, served

OLD = os.environ.get("BULWARK_OLD")
CONTENT = {**{f"key:{number}": f"{number}" * (number % 50) for number in range(5000)}, "large": "v" * 500_000, "\0\r\n": ""}


class Counter:
    """Increments a counter. It retries on the next node only if the command was certainly not executed."""

    def __init__(self, store, node):
        self.connections = [redis.Connection("127.0.0.1", store.port(member), socket_timeout=20) for member in NODES]
        self.key, self.position, self.count = f"counter:{node}", node, 0

    def __call__(self):
        until(self.is_served, "some node serves", 10)

    def is_served(self):
        connection = self.connections[self.position % len(NODES)]
        try:
            connection.connect()
            connection.can_read()  # This raises if the node has closed the connection.
        except redis.ConnectionError:
            return self.move_on(connection)
        try:
            connection.send_command("INCR", self.key)
            reply = connection.read_response()
        except (redis.ResponseError, redis.BusyLoadingError) as problem:
            if isinstance(problem, redis.ResponseError) and not str(problem).startswith(NOT_DONE):
                raise
            return self.move_on(connection)
        self.count += 1
        assert reply == self.count, f"{self.key} is {reply}; expected {self.count}"
        return True

    def move_on(self, connection):
        connection.disconnect()
        self.position += 1
        return False


class Upgrade(StoreTest):
    def setUp(self):
        self.folder = self.scratch()
        self.install(OLD)
        self.store = self.enterContext(Launched(*LONG_TIMEOUTS, program=self.folder / "bulwark"))
        client = self.store.client(1)
        served(lambda: client.mset(CONTENT))
        self.assertEqual(client.execute_command("SESSION", "till", 1, "INCR", "sold"), 1)
        self.revision = client.execute_command("REVISION", "large")
        self.assertRaises(redis.ResponseError, client.set, "new", 1, ex=100)

    def install(self, program):
        shutil.copy(program, self.folder / "next")
        os.rename(self.folder / "next", self.folder / "bulwark")

    def expect_whole(self, store):
        for client in map(store.client, NODES):
            self.assertTrue(served(lambda: client.mget(CONTENT)) == [*CONTENT.values()])
            self.assertEqual(client.execute_command("REVISION", "large"), self.revision)
            self.assertEqual(client.execute_command("SESSION", "till", 1, "INCR", "sold"), 1)

    def expect_upgraded(self, store):
        self.expect_whole(store)
        store.await_healthy()
        for client in map(store.client, NODES):
            self.assertTrue(client.set("new", 1, ex=100))
            self.assertGreater(client.eval("return redis.call('TTL', KEYS[1])", 1, "new"), 0)
            self.assertCountEqual(client.scan_iter("key:*", 1000), [key for key in CONTENT if key.startswith("key:")])
        self.expect_whole(store)
        store.expect_equal_states()

    def test_a_cluster_opens_whole(self):
        self.store.run("down")
        self.install(PROGRAM)
        self.store.run("up", "--detach")
        self.expect_upgraded(self.store)
        self.store.run("partition")
        self.assertEqual(self.store.client(1).hset("hash", "field", 1), 1)
        self.expect_upgraded(self.store)

    def test_a_backup_opens_whole(self):
        self.store.run("snapshot save", self.folder / "backup")
        self.expect_upgraded(self.enterContext(Launched(restore=self.folder / "backup")))

    def test_one_node_after_the_other_serves_all_the_time(self):
        store, counters = self.store, [Counter(self.store, node) for node in NODES]
        self.install(PROGRAM)
        with repeating(*counters):
            for node in NODES:
                for upgraded in range(1, node):
                    store.run("leader move", f"n{upgraded}")
                    self.expect_refused(upgraded, f"upgrade of all nodes.*n{node} runs an older program")
                    store.run("leader move", f"n{node}")
                    self.expect_refused(upgraded, "upgrade of all nodes")
                store.expect_equal_states()
                before = [counter.count for counter in counters]
                store.run("restart", f"n{node}")
                until(lambda: all(counter.count > count + 20 for counter, count in zip(counters, before)), "each client is served", 20)
            self.expect_upgraded(store)
        print(f"{sum(counter.count for counter in counters)} increments, none failed")
        self.assertIsNone(store.client(1).get("refused"))

    def expect_refused(self, node, reason):
        for words in (("SET", "refused", 1, "EX", 100), ("EVAL", "return redis.call('SET', 'refused', 1)", 0), ("CONFIG", "SET", "requirepass", "x")):
            with self.assertRaisesRegex(redis.ResponseError, reason):
                served(lambda: self.store.client(node).execute_command(*words))

    def test_what_was_refused_stays_so_when_the_log_is_read_again(self):
        self.install(PROGRAM)
        self.store.run("restart", "n1")
        self.store.run("leader move", "n1")
        self.expect_refused(1, "n2 runs an older program")
        self.store.run("rolling-restart")
        self.store.expect_equal_states()
        self.store.run("kill", "n2/replica")
        self.expect_upgraded(self.store)

    def test_the_way_back_is_open_until_something_new_is_written(self):
        for program in (PROGRAM, OLD):
            self.install(program)
            self.store.run("rolling-restart")
            self.expect_whole(self.store)
            self.store.expect_equal_states()


if __name__ == "__main__":
    if not OLD:
        print("skipped: BULWARK_OLD does not name an older program")
        sys.exit(77)
    main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a rolling upgrade from f0f0d71 serves throughout, and can be rolled back until a new type is used.
Method: BULWARK_OLD_PARTS names that release's bulwark-parts, which is replaced in a real cluster whose clients check each reply."""
import os
import shutil
import sys

from stores import LONG_TIMEOUTS, NODES, Launched, StoreTest, main, redis, repeating, served
from upgrade import Counter

OLD = os.environ.get("BULWARK_OLD_PARTS")
PROBE = "redis.call('APPEND', 'probes', cjson.encode({redis.pcall('HSET', 'early', 'f', 1), redis.pcall('SELECT', 1), redis.pcall('WAIT', 0, 0)}))"


class UpgradeToTypes(StoreTest):
    def install(self, program):
        shutil.copy(program, self.folder / "next")
        os.rename(self.folder / "next", self.folder / "program")

    def expect_no_types(self, store):
        for leader in NODES:
            store.await_healthy()
            store.run("leader move", f"n{leader}")
            with self.assertRaisesRegex(redis.ResponseError, "upgrade of all nodes"):
                served(lambda: store.client(1).lpush("early", 1))
            served(lambda: store.client(leader).eval(PROBE, 0))
        store.expect_equal_states()

    def expect_types(self, store):
        store.await_healthy()
        self.assertEqual([store.client(node, db=1).rpush("list", node) for node in NODES], [1, 2, 3])
        self.assertEqual(store.client(2).exists("early"), 0)
        self.assertGreater(store.client(3).ttl("expiring"), 0)
        store.expect_equal_states()

    def test_upgrade_and_rollback(self):
        self.folder = self.scratch()
        self.install(OLD)
        store = self.enterContext(Launched(*LONG_TIMEOUTS, program=self.folder / "program"))
        served(lambda: store.client(1).set("expiring", 1, ex=1000))
        store.run("snapshot save", self.folder / "backup")
        with repeating(*(Counter(store, node) for node in NODES)):
            self.install(os.environ["PARTS"])
            for node in (1, 2):
                store.run("restart", f"n{node}")
                self.expect_no_types(store)
            for program in (os.environ["PARTS"], OLD, os.environ["PARTS"]):
                self.install(program)
                store.run("rolling-restart")
                store.expect_equal_states()
            self.expect_types(store)
        self.install(OLD)
        store.run("restart", "n1", code=None)
        self.assertIn('format "2" is not known', store.run("logs", "n1"))
        self.expect_types(self.enterContext(Launched(program=os.environ["PARTS"], restore=self.folder / "backup")))


if __name__ == "__main__":
    if not OLD:
        print("skipped: BULWARK_OLD_PARTS does not name an older program")
        sys.exit(77)
    main()

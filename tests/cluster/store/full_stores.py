# SPDX-License-Identifier: BSD-3-Clause
"""Goal: many keys that expire at once cause no election and are erased everywhere; all nodes evict the same keys.
Method: the states of real nodes are compared. The environment variable BULWARK_KEYS sets how many keys expire."""
import os
import time

from nodes import until
from stores import NODES, LONG_TIMEOUTS, Launched, StoreTest, main, redis, repeating, served

FILL = "for i = ARGV[1], ARGV[2] do redis.call('SET', 'key:' .. i, string.rep('v', ARGV[3]), unpack(ARGV, 4)) end"


def fill(client, numbers, value_bytes, *options):
    for first in numbers[::500]:
        served(lambda: client.eval(FILL, 0, first, min(first + 499, numbers[-1]), value_bytes, *options))


class FullStores(StoreTest):
    def test_keys_that_end_at_once_stop_nobody(self):
        count = int(os.environ.get("BULWARK_KEYS", 50_000))
        store = self.enterContext(Launched(*LONG_TIMEOUTS))
        client, waits = store.client(store.leader()), []
        began = time.time()
        fill(client, range(count), 32, "EX", 86400)
        expiry = time.time() + 2 * (time.time() - began) + 0.5
        fill(client, range(count), 32, "PXAT", int(expiry * 1000))
        ballot = client.info("bulwark")["ballot"]

        def bystander(node):
            node_client = store.client(node)

            def step():
                for words in (("INCR", "count"), ("GET", "key:0")):
                    sent_at = time.monotonic()
                    node_client.execute_command(*words)
                    waits.append(time.monotonic() - sent_at)

            return step

        time.sleep(max(0, expiry - 0.3 - time.time()))
        with repeating(*map(bystander, NODES)):
            for node in NODES:
                until(lambda: store.client(node).info("keyspace")["db0"]["keys"] == 1, f"n{node} has erased them")
        print(f"{count} keys were erased {time.time() - expiry:.2f} s after their end; the longest of {len(waits)} waits was {max(waits) * 1000:.0f} ms")
        self.assertEqual(client.info("bulwark")["ballot"], ballot)
        store.expect_equal_states()

    def test_keys_are_erased_though_nobody_asks(self):
        store = self.enterContext(Launched())
        leader = store.leader()
        fill(store.client(leader), range(10_000), 32, "PX", 500)
        store.run("kill", f"n{leader}")
        for node in NODES:
            until(lambda: served(store.client(node).info)["expired_keys"] == 10_000, f"n{node} has erased them")

    def test_all_nodes_evict_the_same_keys(self):
        store, bound, first = self.enterContext(Launched()), 500_000, 0
        served(lambda: store.client(1).config_set("maxmemory", bound))
        for turn, policy in enumerate(("volatile-ttl", "volatile-random", "volatile-lru", "allkeys-random", "allkeys-lru")):
            client = store.client(NODES[turn % len(NODES)])
            served(lambda: client.config_set("maxmemory-policy", policy))
            if turn in (1, 3):
                store.run("kill", f"n{store.leader()}")
            fill(client, range(first, first := first + 3000), 200, "EX", 3600)
            served(lambda: client.set("last", 1, ex=3600))  # nothing is evicted within a script
            kept = [sorted(served(store.client(node).keys)) for node in NODES]
            self.assertTrue(kept[0] == kept[1] == kept[2] and 1000 < len(kept[0]) < 2500, f"{policy}: {[*map(len, kept)]}")
            self.assertLessEqual(store.client(store.leader()).info("memory")["used_memory"], bound)
            store.expect_equal_states()
        client.config_set("maxmemory-policy", "noeviction")
        for node in NODES:
            self.assertRaisesRegex(redis.ResponseError, "OOM", store.client(node).set, "one more", "v" * 10_000)


if __name__ == "__main__":
    main()

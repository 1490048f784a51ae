# SPDX-License-Identifier: BSD-3-Clause
"""Goal: when the leader dies, a SCAN goes on with its cursor, and clients of Sentinel and of Redis Cluster find the next one.
Method: redis-py is used as its manual describes. The leader is killed and not restarted."""
import contextlib
import logging

from nodes import until
from stores import NODES, LONG_TIMEOUTS, Bare, StoreTest, main, others, redis, served


class FindingTheWay(StoreTest):
    def setUp(self):
        self.store = self.enterContext(Bare(*LONG_TIMEOUTS))
        self.store.await_serving()
        self.leader = self.store.leader()
        for node in NODES:
            until(lambda: len(self.store.client(node).sentinel_slaves("mymaster")) == 2, "each node knows the others")

    def address(self, node):
        return "127.0.0.1", self.store.port(node)

    def kill_leader(self):
        """Kills the leader, and returns its successor."""
        self.store.kill(self.leader)
        return self.store.leader(others(self.leader))

    def test_a_cursor_outlasts_its_node_and_the_growth_of_the_store(self):
        keys = {f"stays:{number}" for number in range(3000)}
        client = self.store.client(self.leader)
        client.mset(dict.fromkeys(keys, 1))
        cursor, found = 0, []
        while len(found) < 1000:
            cursor, page = client.scan(cursor, "stays:*", 100)
            found += page
        self.assertNotEqual(cursor, 0)
        self.kill_leader()
        clients = [self.store.client(node) for node in others(self.leader)]
        served(lambda: clients[0].mset({f"comes:{number}": 1 for number in range(20000)}))
        while cursor != 0:
            clients.reverse()
            cursor, page = served(lambda: clients[0].scan(cursor, "stays:*", 100))
            found += page
        self.assertEqual(sorted(found), sorted(keys))

    def test_a_client_of_sentinel_goes_on(self):
        sentinel = redis.Sentinel([self.address(node) for node in (self.leader, *others(self.leader))], min_other_sentinels=1, socket_timeout=20)
        self.assertEqual(sentinel.discover_master("mymaster"), self.address(self.leader))
        self.assertCountEqual(sentinel.discover_slaves("mymaster"), map(self.address, others(self.leader)))
        master, replica = sentinel.master_for("mymaster"), sentinel.slave_for("mymaster")
        master.set("color", "blue")
        self.assertEqual(replica.get("color"), b"blue")
        successor = self.kill_leader()
        self.assertEqual(served(lambda: master.get("color")), b"blue")
        served(lambda: master.set("color", "red"))
        self.assertEqual(served(lambda: replica.get("color")), b"red")
        until(lambda: sentinel.discover_master("mymaster") == self.address(successor), "it is sent to the new leader")
        until(lambda: len(sentinel.discover_slaves("mymaster")) == 1, "the dead node is offered no more")

    def test_the_change_is_published_at_each_node(self):
        listeners = [self.store.client(node).pubsub() for node in others(self.leader)]
        listeners[0].subscribe("+switch-master")
        listeners[1].psubscribe("+sw*")
        for listener in listeners:
            self.assertEqual(listener.get_message(timeout=20)["data"], 1)
        successor = self.kill_leader()
        for listener in listeners:
            message = listener.get_message(timeout=20)
            self.assertEqual(message["channel"], "+switch-master")
            self.assertEqual(message["data"].split(), ["mymaster", *map(str, self.address(self.leader) + self.address(successor))])

    def test_a_client_of_redis_cluster_goes_on(self):
        logging.disable()  # redis-py logs each failed connection.
        # redis-py 4.3 cannot reconnect to the first node of its list, so that node must stay alive.
        known = [redis.cluster.ClusterNode(*self.address(node)) for node in (*others(self.leader), self.leader)]
        client = redis.RedisCluster(startup_nodes=known, dynamic_startup_nodes=False, socket_timeout=20)
        self.assertEqual([primary.port for primary in client.get_primaries()], [self.store.port(self.leader)])
        self.assertEqual(len(client.get_replicas()), 2)
        client.set("color", "blue", ex=3600)
        self.assertEqual(client.eval("return redis.call('GET', KEYS[1])", 1, "color"), b"blue")
        self.assertEqual(client.pipeline().incr("a").incr("b").execute(), [1, 1])
        self.assertCountEqual(client.scan_iter(), [b"color", b"a", b"b"])
        successor = self.kill_leader()
        with contextlib.suppress(IndexError):  # redis-py 4.3 raises this once, because it still treats the successor as a replica.
            served(lambda: client.get("color"))
        self.assertEqual(served(lambda: client.getset("color", "red")), b"blue")
        self.assertEqual(client.get_node_from_key("color").port, self.store.port(successor))


if __name__ == "__main__":
    main()

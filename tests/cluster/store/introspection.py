# SPDX-License-Identifier: BSD-3-Clause
"""Goal: clients that read INFO or CLIENT LIST stay in their database, and find the replicas and the workers of all nodes.
Method: redis-py sends the commands of those clients to real nodes."""
from nodes import until
from stores import LONG_TIMEOUTS, Bare, StoreTest, main, others


class Introspection(StoreTest):
    def setUp(self):
        self.store = self.enterContext(Bare(*LONG_TIMEOUTS))
        self.store.await_serving()

    def test_info_shows_the_replicas(self):
        store, leader = self.store, self.store.leader()
        until(lambda: store.client(leader).info()["connected_slaves"] == 2, "the leader lists its followers")
        listed = store.client(leader).info("replication")
        self.assertCountEqual([listed[name]["port"] for name in ("slave0", "slave1")], map(store.port, others(leader)))
        follower = store.client(others(leader)[0])
        until(lambda: follower.info().get("master_port") == store.port(leader), "the follower names the leader")
        self.assertEqual([follower.info()["role"], follower.info("replication")["role"]], ["slave", "master"])

    def test_cluster_mode_hides_no_database(self):
        first, other = (self.store.client(self.store.leader(), db=database) for database in (0, 3))
        self.assertEqual([client.info("cluster")["cluster_enabled"] for client in (first, other)], [1, 0])
        other.set("key", 1)
        self.assertEqual([first.info("cluster")["cluster_enabled"], first.info()["cluster_enabled"]], [0, 1])

    def test_named_clients_of_all_nodes_are_listed(self):
        observer = self.store.client(1)
        workers = {node: self.store.client(node, client_name=f"worker{node}") for node in (1, 2, 3)}

        def names(**filters):
            return sorted(entry["name"] for entry in observer.client_list(**filters) if entry["name"])
        for worker in workers.values():
            worker.ping()
        until(lambda: names() == ["worker1", "worker2", "worker3"], "all workers are listed")
        remote_id = next(entry["id"] for entry in observer.client_list() if entry.get("node") == "n2")
        self.assertEqual([names(client_id=[remote_id]), names(_type="pubsub")], [["worker2"], []])
        self.assertEqual(observer.client_kill_filter(_id=remote_id), 0)
        workers[2].connection_pool.disconnect()
        self.store.kill(3)
        until(lambda: names() == ["worker1"], "workers that are gone are no longer listed")


if __name__ == "__main__":
    main()

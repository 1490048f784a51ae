# SPDX-License-Identifier: BSD-3-Clause
"""Goal: real nodes work around a slow link, a broken link, and a node that is slow, flaps or has a bad disk, and tell their operator."""
import concurrent.futures
import socket
import time
import unittest

from islands import NamespacePort
from nodes import say, sized, until
from slowdowns import SlowMachines

OPTIONS = ("--lines-port", 7500, "--election-timeout-ms", 1500, "--timeout-ms", 1500)
WRITES = [f"K k{key}" for key in range(64)]


class SickNodes(SlowMachines):
    def port(self, machine, number=7500):
        return NamespacePort(self.network.namespaces[machine], number)

    def await_service(self, *machines):
        def serves(machine):
            replies = say(self.port(machine), WRITES, 2)[0]
            return len(replies) == len(WRITES) and all(reply.isdigit() for reply in replies)

        until(lambda: all(map(serves, machines)), f"all keys answer at {machines}", 30)

    def shards_on(self, machine, asked):
        shares = dict(share.split(":")[:2] for reply in say(self.port(asked), ["S"])[0] if not reply.startswith("ERROR") for share in reply.split())
        return int(shares.get(str(machine), 0)) if shares else None

    def await_status(self, machine, text):
        until(lambda: text in self.cli(machine, "status", code=None), f"status says: {text}", 40)

    def three_nodes(self):
        """Returns the leader and the two others."""
        self.create_cluster(3, *OPTIONS)
        self.await_service(1, 2, 3)
        leader = self.leader(1)
        return leader, leader % 3 + 1, (leader + 1) % 3 + 1

    def test_a_burst_over_slow_links_is_sent_once(self):
        leader, *others = self.three_nodes()
        ballot = self.cli_json(1, "ps")[0]["ballot"]
        count, size = sized(30, 100), 60_000
        with self.slow_link(leader, "20mbit"), concurrent.futures.ThreadPoolExecutor(count) as clients:
            before = self.bytes_sent()
            replies = list(clients.map(lambda key: self.redis(leader, f"SET k{key} {'x' * size}"), range(count)))
            self.await_service(leader, *others)
            print(f"{replies.count('+OK')} of {count} writes took {(self.bytes_sent() - before) / (2 * count * size):.2f} times the least traffic")
            self.assertLess(self.bytes_sent() - before, 2 * 2 * count * size)
        self.assertEqual(self.cli_json(1, "ps")[0]["ballot"], ballot)

    def test_a_leader_with_a_hung_disk_is_reported_and_gets_its_keys_back_after_a_probation(self):
        sick, *others = self.three_nodes()
        with self.hung_disk(sick):
            self.await_service(*others)
            self.await_status(others[0], f"! n{sick}: the disk hangs")
            self.assertRegex(self.http_get(sick, "/readyz"), r"(?s)^HTTP/1.1 503.*the disk hangs")
            self.assertEqual(self.shards_on(sick, others[0]), 0)
        self.await_status(others[0], "on probation")
        until(lambda: self.shards_on(sick, others[0]), "the node has keys again")
        self.await_service(sick, *others)

    def test_hung_disks_on_most_nodes_are_reported_as_a_lost_quorum(self):
        leader, *others = self.three_nodes()
        with self.hung_disk(others[0]), self.hung_disk(others[1]):
            until(lambda: self.cli_json(leader, "status").get("verdict") == "no_quorum", "status reports no quorum")
        self.await_service(leader)

    def test_a_node_with_a_slow_disk_does_not_lead_again(self):
        sick, *others = self.three_nodes()
        with self.slow_disk(sick, 2000):
            until(lambda: self.leader(others[0]) != sick and self.shards_on(sick, others[0]) == 0, "the node gives its work away")
            self.assertIn("probation", self.cli(others[0], "leader", "move", f"n{sick}", code=1))
            for _ in range(sized(3, 30)):
                self.await_service(*others)
                self.assertNotEqual(self.leader(others[0]), sick)
                time.sleep(1)

    def test_a_slow_node_stops_nobody(self):
        sick, *others = self.three_nodes()
        with self.slow_node(sick):
            self.await_service(*others)
        self.await_service(sick)

    def test_a_node_that_flaps_or_keeps_crashing_gets_a_probation(self):
        leader, flapping, crashing = self.three_nodes()
        for _ in range(2):
            self.stop(crashing)
            self.start(crashing)
            self.await_ready(crashing)
        self.await_status(leader, f"n{crashing}: this node is on probation")
        with self.flapping_node(flapping, 4, 2):
            until(lambda: "on probation" in self.log(flapping), "the flapping node gets a probation")
        self.await_service(leader)

    def test_requests_are_relayed_around_a_broken_link(self):
        _, *others = self.three_nodes()
        with self.broken_link(*others):
            self.await_service(1, 2, 3)
        self.cli(1, "partition", "--partitions", 4)
        with self.broken_link(*others):
            self.await_service(1, 2, 3)
            until(lambda: [say(self.port(machine), [f"J job{machine} 1"])[0][0].isdigit() for machine in others] == [True] * 2, "jobs are submitted")

    def test_a_retirement_that_cannot_finish_says_so_and_can_be_cancelled(self):
        for machine, zone in enumerate(("east", "west", "east", "north"), 1):
            if machine == 1:
                self.start(1, "create", "shop", "--zone", zone, *OPTIONS)
                self.await_ready(1)
            else:
                self.join(machine, 1, "--zone", zone, *OPTIONS)
        self.await_voters(1, 3)
        self.cli(1, "partition", "--partitions", 2)
        self.await_service(1)
        self.assertRegex(self.cli(1, "partitions"), r"SIZE +REQUESTS/S")
        until(lambda: all(row["bytes"] > 0 for row in self.cli_json(1, "partitions")["list"][:2]), "the partitions have a size")
        self.stop(3)
        self.assertIn("--cancel", self.cli(1, "retire", "n4", "--wait", 3, code=1))
        self.await_status(1, "n4: this node is retiring")
        self.assertIn("n4 stays", self.cli(1, "retire", "n4", "--cancel"))
        self.start(3)
        self.await_voters(1, 3, 4)
        self.await_healthy(1)
        self.assertIn("n4 is retired", self.cli(1, "retire", "n4"))
        self.await_status(1, "most of their copies in the zone east")
        self.assertIn("retired already", self.cli(1, "retire", "n4", "--cancel", code=1))

    def test_a_dead_node_is_replaced_although_a_spare_has_a_hung_disk(self):
        self.create_cluster(5, *OPTIONS)
        self.cli(1, "partition", "--partitions", 1)

        def holders(asked):
            return [{int(node[1:]) for node in row["replicas"]} for row in self.cli_json(asked, "partitions")["list"]]

        keys, jobs = holders(1)
        dead, (sick, healthy) = min(keys - jobs), {1, 2, 3, 4, 5} - keys
        with self.hung_disk(sick):
            self.stop(dead)
            self.assertIn("is retired", self.cli(healthy, "retire", f"n{dead}"))
            self.assertEqual(holders(healthy)[0], keys - {dead} | {healthy})

    def test_idle_connections_do_not_block_the_admin_port(self):
        self.create_cluster(1, *OPTIONS)
        idle = [self.enterContext(self.port(1, 7200).connect(5)) for _ in range(100)]
        self.join(2, 1, *OPTIONS)
        self.assertEqual(idle[0].recv(1, socket.MSG_DONTWAIT), b"")


if __name__ == "__main__":
    unittest.main()

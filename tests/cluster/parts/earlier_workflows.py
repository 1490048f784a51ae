# SPDX-License-Identifier: BSD-3-Clause
"""Goal: workflows that the release 83bfc9f has started continue through an upgrade, a rollback and the finalization.
Method: BULWARK_OLD_BANK names that release's bank_nodes. Each deploy happens while clients make transfers, workflows run, and
others wait for a signal."""
import itertools
import os
import sys
import unittest

import bank
from bank import ask, command, random_transfer, try_line, workflow_counts
from deployed import Deployed
from nodes import LINES, say, until
from under_faults import clients

OLD, NEW = os.environ.get("BULWARK_OLD_BANK"), os.environ["BANK"]


class EarlierWorkflows(unittest.TestCase):
    def continue_through_deploys(self, has_partitions):
        cluster = Deployed(OLD, 3)
        cluster.up[cluster.up.index("--http-base-port"):] = ["--lines-base-port", cluster.base + LINES]
        self.enterContext(cluster)
        if has_partitions:
            cluster.must("partition")
        for number in range(5):
            ask(cluster, f"start waiting{number} 0")
        numbers, transfer_numbers, transfers = itertools.count(1), itertools.count(1), {}

        def transfer(client):
            own = next(transfer_numbers)
            transfers[own] = try_line(cluster, client, random_transfer(own))

        for number, program in enumerate((NEW, OLD, NEW, None, NEW)):
            starts = [f"start w{order} {order}" for order in itertools.islice(numbers, 40)]
            until(lambda: sum(answer in "01" for answer in say(cluster.lines(1), starts)[0]) == 40, "the workflows are started")
            if program:
                cluster.install(program)
            with clients(transfer, 3):
                cluster.must("rolling-restart" if program else "upgrade finalize")
                goal = len(transfers) + 100
                until(lambda: len(transfers) > goal, "the transfers go on")
            until(lambda: cluster.run("hash").returncode == 0, "the replicas are equal")
            self.assertEqual(command(cluster, "workflows", "signal", f"waiting{number}", "approval", '{"value": 7}'), {"changed": 1})
        until(lambda: workflow_counts(cluster) == {"completed": 155, "failed": 50}, "all have finished", 120)
        self.assertEqual(sum(ask(cluster, f"look sold{shelf}")[0] - 100 for shelf in range(50)), 150)
        committed = bank.Bank().check_books(cluster)
        self.assertGreater(len(committed), 200)
        for number, answer in transfers.items():
            if not answer.startswith("ERROR unknown"):
                self.assertEqual(number in committed, not answer.startswith("ERROR"), answer)
        self.assertIn("--start-over", cluster.run("workflows retry", "w4").stderr)
        self.assertEqual(command(cluster, "workflows", "purge", "--all", "--yes")["changed"], 205)

    def test_without_partitions(self):
        self.continue_through_deploys(False)

    def test_with_partitions(self):
        self.continue_through_deploys(True)


if __name__ == "__main__":
    if not OLD:
        print("skipped: BULWARK_OLD_BANK does not name an older program")
        sys.exit(77)
    unittest.main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: workflows that the release 83bfc9f has started continue through an upgrade, a rollback and the finalization.
Method: BULWARK_OLD_BANK names that release's bank_nodes. Each deploy happens while workflows run and others wait for a signal."""
import itertools
import os
import sys
import unittest

from bank import ask, command, workflow_counts
from deployed import Deployed
from nodes import LINES, say, until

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
        numbers = itertools.count(1)
        for number, program in enumerate((NEW, OLD, NEW, None, NEW)):
            starts = [f"start w{order} {order}" for order in itertools.islice(numbers, 40)]
            until(lambda: sum(answer in "01" for answer in say(cluster.lines(1), starts)[0]) == 40, "the workflows are started")
            if program:
                cluster.install(program)
            cluster.must("rolling-restart" if program else "upgrade finalize")
            until(lambda: cluster.run("hash").returncode == 0, "the replicas are equal")
            self.assertEqual(command(cluster, "workflows", "signal", f"waiting{number}", "approval", '{"value": 7}'), {"changed": 1})
        until(lambda: workflow_counts(cluster) == {"completed": 155, "failed": 50}, "all have finished", 120)
        self.assertEqual(sum(ask(cluster, f"look sold{shelf}")[0] - 100 for shelf in range(50)), 150)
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

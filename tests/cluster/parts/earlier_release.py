# SPDX-License-Identifier: BSD-3-Clause
"""Goal: keys, jobs, replicated states and idempotency keys survive a rolling upgrade from the releases f0f0d71 and 83bfc9f, and the way back.
Method: BULWARK_OLD_PARTS names one release's bulwark-parts, which is replaced under load. If SAVE_BACKUP names a file, it gets the old data."""
import os
import subprocess
import sys
import unittest

from deployed import Deployed, call, call_any, load
from nodes import until

OLD = os.environ.get("BULWARK_OLD_PARTS")
PATHS = ("/keyed/sum/kept/add", "/states/ledger/add", "/services/echo/add")


class EarlierRelease(unittest.TestCase):
    def test_upgrade_rollback_upgrade_and_partitions(self):
        knows_partitions = "partitions" in subprocess.check_output([OLD, "--help"], text=True)
        cluster = self.enterContext(Deployed(OLD, 3))
        for path in PATHS:
            cluster.post(path, {"amount": 5}, f"before {path}")
        cluster.post("/jobs/doubling?after_ms=3000000000000", {"number": 21}, "waiting")
        cluster.post("/jobs/doubling", {"number": 21}, "done")
        call(cluster.http(1), "/jobs/doubling/done?wait_ms=5000", method="GET")
        if "SAVE_BACKUP" in os.environ:
            cluster.must("snapshot save", os.environ["SAVE_BACKUP"])
        retries_on = [0]

        def request(client, sequence):
            def post(path, body):
                return call_any(cluster.ports, sequence, path, body, f"{path} {client} {sequence}", retries_on)

            self.assertEqual(post(f"/keyed/sum/{client}-{sequence % 10}/add", {"amount": 1}), (sequence - 1) // 10 + 1)
            self.assertEqual(post("/services/echo/add", {"amount": sequence}), sequence)
            post("/states/ledger/add", {"amount": 1})
            post("/jobs/doubling", {"number": sequence})

        def deploy(program):
            cluster.install(program)
            cluster.must("rolling-restart")
            until(lambda: cluster.run("status").returncode == 0 and "older program" not in cluster.status(), "the members agree")
            until(lambda: cluster.run("hash").returncode == 0, "the replicas are equal")
            self.assertEqual([cluster.post(path, {"amount": 1}, f"before {path}") for path in PATHS], [5] * 3)

        with load(request, 4) as counts:
            deploy(os.environ["PARTS"])
            retries_on += [503, 504]
            deploy(OLD)
            deploy(os.environ["PARTS"])
            del retries_on[1:]
            cluster.must("partition")
            if knows_partitions:
                deploy(OLD)
            deploy(os.environ["PARTS"])
            self.assertIn("upgrade finalize", cluster.status())
            if knows_partitions:
                cluster.install(OLD)
                cluster.must("restart", "n2")
                cluster.install(os.environ["PARTS"])
                self.assertIn("n2 runs an earlier release", cluster.run("upgrade finalize").stderr)
                cluster.must("restart", "n2")
            cluster.must("upgrade finalize")
            deploy(os.environ["PARTS"])
        self.assertEqual(cluster.post("/states/ledger/total"), 5 + sum(counts))
        until(lambda: f'"done":{1 + sum(counts)},' in cluster.must("jobs", "-o", "json"), "every job is done once")
        cluster.install(OLD)
        cluster.run("restart", "n1")
        self.assertIn('format "3" is not known', cluster.must("logs", "n1"))


if __name__ == "__main__":
    if not OLD:
        print("skipped: BULWARK_OLD_PARTS does not name an older program")
        sys.exit(77)
    unittest.main()

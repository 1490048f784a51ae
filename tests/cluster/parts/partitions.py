# SPDX-License-Identifier: BSD-3-Clause
"""Goal: an operator's commands work on a partitioned cluster, and the failure of a partition stays local. Method: local clusters of the bank."""
import json
import os
import pathlib
import tempfile
import time
import unittest

from nodes import Launched, say, until
from under_faults import clients

PROGRAM = os.environ["BANK"]
KEYS = "abcdefghijklmnop"


def partition_of(key, count):
    hashed = (0x811c9dc5 ^ ord(key)) * 0x01000193 & 0xffffffff
    return (hashed ^ hashed >> 16) % count


class Partitions(unittest.TestCase):
    def launch(self, nodes, *options):
        self.cluster = Launched(PROGRAM, nodes, "--election-timeout-ms", 2000, "--timeout-ms", 2000, http=False)
        self.cluster.up[:0] = options
        self.enterContext(self.cluster)

    def cli(self, command, *words, code=0):
        result = self.cluster.run(command, *words, seconds=320)
        self.assertIn(code, (None, result.returncode), result.stdout + result.stderr)
        return result.stdout + result.stderr

    def rows(self):
        def balanced():
            view = json.loads(self.cli("partitions", "-o", "json"))
            return view["balanced"] and {state for row in view["list"] for state in row["replicas"].values()} == {"in_sync"} and view["list"]

        return until(balanced, "the partitions are balanced")

    def ask_keys(self, form, keys=KEYS, node=1):
        return [reply.strip() for reply in say(self.cluster.lines(node), [form.format(key) for key in keys])[0]]

    def test_commands(self):
        self.launch(3)
        until(lambda: self.ask_keys("start {} 0") == ["0"] * len(KEYS), "the workflows exist")
        self.ask_keys("append {} 1 1")
        self.assertIn("no partitions", self.cli("partitions"))
        self.assertIn("5 copies need as many nodes", self.cli("partition", "--copies", 5, code=1))
        self.assertIn("4 partitions", self.cli("partition", "--partitions", 4))
        self.assertIn("4 partitions", self.cli("partition"))
        self.assertIn("already has 4", self.cli("partition", "--partitions", 2, code=2))
        self.assertEqual([row["name"] for row in self.rows()], ["p0", "p1", "p2", "p3", "jobs"])
        self.assertRegex(self.cli("ps"), r"PARTITIONS +LEADS")
        self.assertRegex(self.cli("keys"), r"account +16")
        self.assertRegex(self.cli("workflows"), r"waiting +16")
        self.cli("workflows signal", "a", "approval", '{"value": 7}')
        until(lambda: "completed" in self.cli("workflows show", "a"), "the workflow continues")
        self.assertRegex(self.cli("metrics"), r'bulwark_partition_available\{.*partition="jobs".*\} 1')

        replies = []

        def work(client):
            replies.extend(self.ask_keys("look {}", node=client + 1))
            time.sleep(0.05)

        with clients(work, 3):
            self.cli("rolling-restart")
        self.assertEqual(set(replies), {"100 1"})

        self.cli("drain", "n2")
        segment = min(pathlib.Path(self.cluster.folder.name).glob("c/n2/log/partitions/*.log"))
        with segment.open("r+b") as file:
            file.write(b"damaged!")
        self.assertIn("damaged: ", self.cli("rebuild", "n2"))
        self.rows()
        self.assertEqual(len(json.loads(self.cli("hash", "-o", "json"))["partitions"]), 5)
        self.cli("down")
        self.cli("up", *self.cluster.up)
        self.assertEqual(set(self.ask_keys("look {}")), {"100 1"})
        until(lambda: self.cluster.run("status").returncode == 0, "the cluster is healthy")

    def test_a_partition_fails_alone_and_can_be_rescued(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.launch(7, "--replace-after-s", 0)
        self.assertIn("3/7 of them", self.cli("status", code=None))
        self.cli("partition", "--partitions", 2, "--wait", 300)
        self.ask_keys("append {} 1 1")
        failing, other, _ = self.rows()
        leader, followers = failing["leader"], sorted(set(failing["replicas"]) - {failing["leader"]})
        lost, kept = ([key for key in KEYS if partition_of(key, 2) == index] for index in (0, 1))
        self.cli("drain", followers[0])
        self.assertIn("partition p0 has no majority", self.cli("drain", followers[1], code=4))

        # This handler is still running when its lease expires.
        say(self.cluster.lines(int(leader[1:])), [f"block {lost[0]} 7000"], 0.3)
        self.cli("pause", followers[1])
        time.sleep(7)
        self.assertEqual(set(self.ask_keys("look {}", kept, int(leader[1:]))), {"100 1"})
        self.assertEqual([node["restarts"] for node in json.loads(self.cli("ps", "-o", "json")) if node["id"] == leader], [0])
        self.assertIn("no leader, so their requests fail: p0", self.cli("status", code=1))

        self.assertIn("only a part of a transaction", self.cli("snapshot save", folder + "/all", "--from", other["leader"]))
        self.cli("drain", leader, "--force")
        self.assertIn("no running node has these partitions: p0", self.cli("snapshot save", folder + "/rest", "--from", other["leader"], code=1))
        self.cli("snapshot save", folder + "/rest", "--from", other["leader"], "--skip-lost-partitions")
        self.cli("down")
        for name, state_of_lost in ("all", "100 1"), ("rest", "100"):
            self.launch(1, "--restore", f"{folder}/{name}")
            self.assertEqual((set(self.ask_keys("look {}", lost)), set(self.ask_keys("look {}", kept))), ({state_of_lost}, {"100 1"}))


if __name__ == "__main__":
    unittest.main()

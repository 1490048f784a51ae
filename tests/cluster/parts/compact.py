# SPDX-License-Identifier: BSD-3-Clause
"""Goal: after `compact`, no file of any node has a deleted value, and nothing else is lost. Method: a search of all files of real nodes."""
import concurrent.futures
import hashlib
import shutil
import unittest

import redis

from nodes import CLIENTS, until
from notes import count_intact
from notes_case import ON_DISK, NotesCase

# These names do not compress, and sort before and after the others, where RocksDB notes them as the ends of its files.
SECRETS = [prefix + hashlib.sha256(bytes([number])).hexdigest() for number, prefix in enumerate("!5~" * 3)]


class Compact(NotesCase):
    def files_with_secrets(self):
        found = []
        for file in self.path().rglob("*"):
            try:
                content = file.read_bytes() if file.is_file() else b""
            except FileNotFoundError:
                continue
            if any(secret[20:44].encode() in content for secret in SECRETS):
                found.append(str(file.relative_to(self.path())))
        return found

    def check_erasure(self):
        keys = range(600)
        self.ask("P {} 1 8000", SECRETS)
        self.ask("P {} 1 8000", keys)
        self.cli("compact")  # The secrets are now in the snapshots, too.
        self.ask("E {}", SECRETS)
        self.assertEqual({name[:2] for name in self.files_with_secrets()}, {"n1", "n2", "n3"})
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            compacting = pool.submit(self.cli, "compact")
            self.ask("P {} 2 8000", keys)
            self.assertIn("deleted values are removed", compacting.result())
        self.assertEqual(self.files_with_secrets(), [])
        self.cli("down")
        self.cli("up", *self.cluster.up)
        self.expect(2, keys)
        self.assertEqual(count_intact(self.cluster), len(keys))

    def test_keys_in_memory(self):
        self.launch(3)
        self.check_erasure()

    def test_the_store_and_the_answers_that_it_keeps_for_resent_writes(self):
        self.launch(3)
        client = self.enterContext(redis.Redis(host="127.0.0.1", port=self.cluster.base + CLIENTS + 1))
        client.mset({"replaced": SECRETS[0], SECRETS[1]: "deleted"})
        client.rpush("queue", SECRETS[2], "kept")
        client.set("replaced", "new")
        client.delete(SECRETS[1])
        self.assertEqual(client.lpop("queue").decode(), SECRETS[2])
        self.cli("compact")
        self.assertEqual(self.files_with_secrets(), [])
        self.assertEqual((client.get("replaced"), client.lpop("queue")), (b"new", b"kept"))

    def test_keys_on_disk_that_have_moved_to_partitions(self):
        self.launch(3, *ON_DISK)
        self.wait_for_move()
        self.ask("P {} 1 8000", SECRETS)
        self.cli("compact")
        self.cli("partition", "--partitions", 2, "--wait", 100)
        self.check_erasure()

    def test_it_names_a_node_that_is_down_and_a_log_that_was_set_aside(self):
        self.launch(3)
        self.cli("drain", "n3")
        until(lambda: "down" in self.cli("ps", code=None), "n3 has stopped")
        self.assertIn("cannot be compacted: n3", self.cli("compact", code=1))
        self.cli("rebuild", "n3", "--force")
        folder = next(self.path("n3").glob("damaged-*"))
        self.assertIn(f"{folder.name} on n3", self.cli("compact", code=1))
        shutil.rmtree(folder)
        self.cli("compact")


if __name__ == "__main__":
    unittest.main()

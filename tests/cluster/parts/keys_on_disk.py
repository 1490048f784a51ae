# SPDX-License-Identifier: BSD-3-Clause
"""Goal: keys on disk outgrow the memory, and survive what keys in memory survive. Method: real nodes with RocksDB."""
import concurrent.futures
import contextlib
import itertools
import json
import pathlib
import re
import subprocess
import tempfile
import unittest

from memory_cgroups import MemoryCgroups
from nodes import Launched, say, sized, until
from notes import count_intact
from notes_case import ON_DISK, PATIENT, PROGRAM, NotesCase


class KeysOnDisk(NotesCase):
    def peak_memory(self):
        pids = [node["pid"] for node in json.loads(self.cli("ps", "-o", "json"))]
        return max(int(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) << 10 for pid in pids)

    def damage_a_file(self, node):
        self.cli("compact")  # Otherwise RocksDB might replace the file from its cache.
        self.cli("hash", "--timeout", 20_000)  # This fills the caches.
        largest = max(self.path(node, "log", "rows").glob("*/*.sst"), key=lambda file: file.stat().st_size)
        with largest.open("r+b") as file:
            file.seek(largest.stat().st_size // 2)
            file.write(b"damage")
        self.cli("hash", "--timeout", 3000, code=None)
        return largest

    def wait_for_repair(self, node):
        until(lambda: re.search(rf'bulwark_storage_repairs_total\{{.*"{node}".*\}} 1', self.cli("metrics", code=None)), "the keys are repaired")
        until(lambda: self.cluster.run("status").returncode == 0, "the cluster is healthy")
        until(lambda: self.cluster.run("hash", "--timeout", 20_000).returncode == 0, "the replica has caught up, and equals the others")

    def mount_small_disk(self, folder):
        folder.mkdir()
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m,mode=700", "tmpfs", folder], capture_output=True, check=False).returncode != 0:
            self.skipTest("a small file system cannot be mounted")
        self.addCleanup(subprocess.run, ["umount", "--lazy", folder], check=True)
        self.addCleanup(self.cluster.run, "down")

    def test_data_larger_than_memory(self):
        keys, size = range(sized(4000, 250_000)), 8000
        limit = max(len(keys) * size // 5, 300 << 20)
        # The quick tier keeps its files in memory, where they would count towards the limit.
        cgroups = self.enterContext(MemoryCgroups(limit)) if sized(False, MemoryCgroups.are_available()) else None
        budget = [] if cgroups else ["--storage-memory-mib", 32]
        some = keys[::sized(7, 31)]
        backup = self.enterContext(tempfile.TemporaryDirectory()) + "/backup"
        with contextlib.ExitStack() as first:
            self.cluster, self.nodes = Launched(PROGRAM, 3, *PATIENT, *budget, http=False), 3
            first.enter_context(self.cluster)
            self.wait_for_move()
            self.ask(f"P {{}} 1 {size}", keys)
            self.ask(f"O {{}} 2 {size}", some)
            self.assertEqual(count_intact(self.cluster), len(keys))
            peaks = [self.peak_memory()]
            self.cli("kill", "n2")
            self.expect(2, some)
            until(lambda: self.cluster.run("status").returncode == 0, "n2 is back", sized(60, 300))
            self.cli("rebuild", "n3", "--force", "--wait", sized(110, 300))
            self.assertRegex(self.cli("metrics"), r'bulwark_storage_file_bytes\{.*group="root".*\} [1-9]')
            for count in 1, 2:
                self.cli("partition", "--partitions", count, "--wait", 110)
            self.expect(2, some)
            self.cli("hash", "--timeout", sized(100_000, 250_000))
            self.cli("snapshot save", backup)
            peaks.append(self.peak_memory())

        self.launch(1, "--restore", backup, *budget)
        self.ask(f"P {{}} 3 {size}", some[:50])
        self.ask(f"O {{}} 2 {size}", some[:50])
        self.expect(3, some[:50])  # The idempotency keys were restored, too.
        self.expect(2, some[50:])
        self.assertEqual(count_intact(self.cluster), len(keys))
        peaks.append(self.peak_memory())
        print("peak memory in MiB:", [peak >> 20 for peak in peaks])
        self.assertLess(max(peaks), limit)
        if cgroups:
            self.assertEqual(cgroups.kills(), 0)
            self.assertEqual(json.loads(self.cli("status", "-o", "json"))["storage"]["n1"]["budget_bytes"] >> 20, limit // 6 >> 20)

    def test_a_serving_cluster_moves_and_is_partitioned_and_splits(self):
        keys = range(sized(3000, 50_000))
        self.launch(3, "--keys-in-memory")
        self.ask("P {} 1 2000", keys)
        self.assertNotIn("KEYS ON DISK", self.cli("status"))
        self.cli("down")
        self.cli("up", *self.cluster.up[1:])
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            writing = pool.submit(lambda: [self.ask(f"O {{}} {version} 2000", keys[::3]) for version in range(2, 6)])
            self.wait_for_move()
            for count in 2, 4:
                self.assertIn(f"in {count} partitions", self.cli("partition", "--partitions", count, "--wait", 110))
            writing.result()
        self.expect(5, keys[::3])
        self.expect(1, keys[1::3])
        self.cli("hash", "--timeout", 100_000)
        backup = self.path("..", "backup")
        self.cli("snapshot save", backup)
        self.cli("down")
        self.launch(4, "--restore", backup, "--partitions", 2)
        self.expect(5, keys[::3])
        self.assertEqual(count_intact(self.cluster), len(keys))
        self.assertEqual(len(list(self.path().glob("n*/log/partitions/rows-*/current"))), 6)
        self.assertFalse(list(self.path().glob("n*/log/rows")), "the keys have not passed through the root")

    def test_the_space_of_the_shards_that_have_split_off_comes_back(self):
        def file_bytes():
            return sum(file.stat().st_size for file in self.path("n1", "log").glob("**/*.sst"))

        keys = range(3000)
        self.launch(3, *ON_DISK)
        self.wait_for_move()
        self.ask("P {} 1 8000", keys)
        self.cli("compact")
        before = file_bytes()
        self.cli("partition", "--partitions", 4, "--wait", 110)
        self.assertEqual(count_intact(self.cluster), len(keys))

        def has_shrunk():
            with contextlib.suppress(FileNotFoundError):
                return file_bytes() < 1.5 * before
            return False

        until(has_shrunk, "each key is in the files of one group")

    def test_a_damaged_file_is_repaired_from_a_peer(self):
        keys = range(1000)
        self.launch(3, *ON_DISK)
        self.wait_for_move()
        self.ask("P {} 1 8000", keys)
        largest = self.damage_a_file("n2")
        self.ask("P {} 2 8000", keys[::2])
        self.wait_for_repair("n2")
        self.assertIn(largest.name, self.cli("logs", "n2"))
        self.expect(2, keys[::2])
        self.expect(1, keys[1::2])
        table = r"KEYS ON DISK +FILES.*\n(n\d +[1-9]\d* [KM]iB .* 32 MiB .*\n){3}"
        until(lambda: re.search(table, self.cli("status")), "the nodes have measured their files again")

    def test_commands_name_the_damaged_file_of_a_single_node(self):
        self.launch(1, *ON_DISK)
        self.wait_for_move()
        self.ask("P {} 1 8000", range(100))
        name = self.damage_a_file("n1").name
        for command in "status", "hash", "compact":
            until(lambda: name in self.cli(command, code=None), f"{command} names the file")

    def test_missing_files_of_a_partition_are_repaired_from_a_peer(self):
        self.launch(3, "--partitions", 1, *ON_DISK)
        self.wait_for_move()
        self.ask("P {} 1 8000", range(2000))
        self.cli("drain", "n3")
        until(lambda: "down" in self.cli("ps", code=None), "n3 has stopped")
        for file in self.path("n3", "log", "partitions").glob("rows-*/*/*.sst"):
            file.unlink()
        self.cli("restart", "n3", code=None)
        self.wait_for_repair("n3")
        self.expect(1, range(2000))

    def test_the_full_disk_of_one_node_stops_growth_on_all_until_that_node_is_drained(self):
        self.launch(3, *ON_DISK)
        self.wait_for_move()
        self.cli("down")
        data, saved = self.path("n3"), self.path("..", "n3")
        data.rename(saved)
        self.mount_small_disk(data)
        subprocess.run(["cp", "-a", f"{saved}/.", data], check=True)
        self.cli("up", *self.cluster.up)
        keys = itertools.count()

        def refusals(size):
            return sum("disk is almost full" in reply for reply in say(self.cluster.lines(1), [f"P k{next(keys)} 1 {size}" for _ in range(20)])[0])

        # Truncating the log may free enough space for a while, so the writes go on until the refusal lasts.
        until(lambda: refusals(50_000) == 20 and refusals(10) == 20, "the keys of all nodes refuse to grow")
        self.cli("drain", "n3", "--force")
        until(lambda: refusals(10) == 0, "the other nodes grow again")

    def test_a_full_disk_refuses_growth_and_takes_deletions(self):
        self.cluster, self.nodes = Launched(PROGRAM, 1, *PATIENT, *ON_DISK, http=False), 1
        self.addCleanup(self.cluster.folder.cleanup)
        self.mount_small_disk(self.path())
        self.cli("up", *self.cluster.up)
        self.wait_for_move()
        written = []
        for first in range(0, 12_000, 50):
            batch = range(first, first + 50)
            replies = say(self.cluster.lines(1), [f"P k{key} 1 50000" for key in batch])[0]
            written += [key for key, reply in zip(batch, replies) if reply == "1"]
            if any("disk is almost full" in reply for reply in replies):
                break
        else:
            self.fail("no write was refused")
        self.assertIn("cannot grow", self.cli("status", code=1))
        self.expect(1, written[::10])
        self.ask("E {}", written)
        until(lambda: say(self.cluster.lines(1), ["P new 1 50000"])[0] == ["1"], "the space is back")
        until(lambda: sum(file.stat().st_size for file in self.path("n1", "log", "rows").glob("*/*.sst")) < 5 << 20, "the files have shrunk")


if __name__ == "__main__":
    unittest.main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: keys on disk outgrow the memory, and survive what keys in memory survive. Method: real nodes with RocksDB."""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from nodes import Launched, say, sized, until
from notes import ask_all, count_intact

PROGRAM = os.environ["NOTES"]
PATIENT = ["--election-timeout-ms", 2000, "--timeout-ms", 2000]
ON_DISK = ["--keys-on-disk", "--storage-memory-mib", 32]


class KeysOnDisk(unittest.TestCase):
    def launch(self, nodes, *options):
        self.cluster = Launched(PROGRAM, nodes, *PATIENT, http=False)
        self.cluster.up[:0] = options
        self.nodes = nodes
        self.enterContext(self.cluster)

    def cli(self, command, *words, code=0):
        result = self.cluster.run(command, *words, seconds=sized(120, 600))
        self.assertIn(code, (None, result.returncode), result.stdout + result.stderr)
        return result.stdout + result.stderr

    def ask(self, form, keys):
        return ask_all(self.cluster, [form.format(f"k{key}") for key in keys], self.nodes)

    def expect(self, version, keys):
        self.assertEqual(set(self.ask("G {}", keys)), {str(version)})

    def path(self, *names):
        return pathlib.Path(self.cluster.folder.name, "c", *names)

    def wait_for_move(self):
        until(lambda: re.search(r"bulwark_keyed_on_disk\{.*\} 1", self.cli("metrics", code=None)), "the keys are on disk")

    def peak_memory(self):
        pids = [node["pid"] for node in json.loads(self.cli("ps", "-o", "json"))]
        return max(int(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) << 10 for pid in pids)

    def test_data_larger_than_memory(self):
        keys, size = range(sized(4000, 200_000)), 8000
        some = keys[::sized(7, 31)]
        backup = self.enterContext(tempfile.TemporaryDirectory()) + "/backup"
        with contextlib.ExitStack() as first:
            self.cluster, self.nodes = Launched(PROGRAM, 3, *PATIENT, *ON_DISK, http=False), 3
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
            self.cli("hash", "--timeout", sized(100_000, 250_000))
            self.cli("snapshot save", backup)
            self.assertRegex(self.cli("metrics"), r'bulwark_storage_file_bytes\{.*group="root".*\} [1-9]')
            peaks.append(self.peak_memory())

        self.launch(1, "--restore", backup, "--storage-memory-mib", 32)
        self.ask(f"P {{}} 3 {size}", some[:50])
        self.ask(f"O {{}} 2 {size}", some[:50])
        self.expect(3, some[:50])  # The idempotency keys were restored, too.
        self.expect(2, some[50:])
        self.assertEqual(count_intact(self.cluster), len(keys))
        peaks.append(self.peak_memory())
        print("peak memory in MiB:", [peak >> 20 for peak in peaks])
        self.assertLess(max(peaks), max(len(keys) * size / 5, 300 << 20))

    def test_a_serving_cluster_moves_and_is_partitioned(self):
        keys = range(sized(3000, 50_000))
        self.launch(3)
        self.ask("P {} 1 2000", keys)
        self.cli("down")
        self.cli("up", *self.cluster.up, *ON_DISK)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            writing = pool.submit(lambda: [self.ask(f"O {{}} {version} 2000", keys[::3]) for version in range(2, 6)])
            self.wait_for_move()
            self.cli("partition", "--partitions", 2, "--wait", 110)
            writing.result()
        self.expect(5, keys[::3])
        self.expect(1, keys[1::3])
        self.cli("hash", "--timeout", 100_000)
        backup = self.path("..", "backup")
        self.cli("snapshot save", backup)
        self.cli("down")
        self.launch(1, "--restore", backup)
        self.expect(5, keys[::3])
        self.assertEqual(count_intact(self.cluster), len(keys))
        self.assertTrue(self.path("n1", "log", "rows", "current").exists())

    def test_a_damaged_file_stops_its_node_until_it_is_rebuilt(self):
        keys = range(1000)
        self.launch(3, *ON_DISK)
        self.wait_for_move()
        self.ask("P {} 1 8000", keys)
        self.cli("hash", "--timeout", 20_000)  # This fills the caches.
        largest = max(self.path("n2", "log", "rows").glob("*/*.sst"), key=lambda file: file.stat().st_size)
        with largest.open("r+b") as file:
            file.seek(largest.stat().st_size // 2)
            file.write(b"damage")
        self.cli("hash", "--timeout", 3000, code=None)
        until(lambda: self.path("n2", "log", "rows", "damaged").exists(), "the damage is found")
        self.assertEqual(set(ask_all(self.cluster, [f"G k{key}" for key in keys], 1)), {"1"})
        self.assertIn(largest.name, self.cli("logs", "n2"))
        self.assertIn("damaged:", self.cli("rebuild", "n2"))
        self.cli("hash", "--timeout", 20_000)

    def test_status_names_the_missing_file_of_a_partition(self):
        self.launch(3, "--partitions", 1, *ON_DISK)
        self.wait_for_move()
        self.ask("P {} 1 8000", range(2000))
        self.cli("drain", "n3")
        until(lambda: "down" in self.cli("ps", code=None), "n3 has stopped")
        for file in self.path("n3", "log", "partitions").glob("rows-*/*/*.sst"):
            file.unlink()
        self.cli("restart", "n3", code=None)
        until(lambda: "keys on disk are damaged" in self.cli("status", code=None), "the damage is shown")
        self.assertIn("damaged:", self.cli("rebuild", "n3"))
        self.expect(1, range(2000))

    def test_a_full_disk_refuses_growth_and_takes_deletions(self):
        self.cluster, self.nodes = Launched(PROGRAM, 1, *PATIENT, *ON_DISK, http=False), 1
        disk = self.path()
        disk.mkdir()
        if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m,mode=700", "tmpfs", disk], capture_output=True, check=False).returncode != 0:
            self.skipTest("a small file system cannot be mounted")
        self.addCleanup(self.cluster.folder.cleanup)
        self.addCleanup(subprocess.run, ["umount", "--lazy", disk], check=True)
        self.addCleanup(self.cluster.run, "down")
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

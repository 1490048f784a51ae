# SPDX-License-Identifier: BSD-3-Clause
"""Goal: an archive gives back any of its times, hides its content, reports its failures, and never yields a part of a cluster."""
import json
import os
import shutil
import signal
import subprocess
import time
import unittest

from backup_case import BackupCase, files_in, seconds_of
from nodes import sized, until
from notes import ask_all

SECRET = "Zoe's-confidential-address"


class Archives(BackupCase):
    def test_the_store_comes_back_at_any_time(self):
        self.launch()
        self.assertIn("are off", self.cli("backups"))
        store = self.store()
        store.set("before", SECRET)
        self.assertIn("created the key", self.turn_on())
        self.assertEqual(self.key.stat().st_mode & 0o777, 0o600)
        store.rpush("list", "a", "b")
        store.eval("return redis.call('incrby', KEYS[1], math.random(1000))", 1, "random")
        store.set("expiring", 1, ex=3600)
        self.store(db=3).hset("hash", "field", SECRET)
        random_number, good = store.get("random"), self.next_point()
        self.cli("kill", self.cli_json("status")["leader"])
        until(lambda: self.cluster.run("status").returncode == 0, "the leader is back")
        store = self.store()
        store.flushall()
        store.set("after", 1)
        revision = store.execute_command("REVISION", "after")[0]
        self.next_point()

        self.assertRegex(self.cli("backups verify", "--to-time", good, "--all"), r"store +key-value store +5")
        self.assertEqual(self.cli_json("status")["backups"]["verified"], good)
        self.assertIn("bulwark_backup_lag_seconds", self.cli("metrics"))
        self.assertIn("the newest restore point is", self.cli("status"))
        self.cli("down")
        original = files_in(self.archive)
        self.assertEqual([name for name, content in original.items() if SECRET.encode() in content or b"owner" in content], [])
        self.assertNotIn(self.key.read_bytes().strip(), self.all_files_of_cluster())

        with self.restored("--to-time", good, nodes=3) as restored:
            store = self.store(restored)
            self.assertEqual((store.get("before"), store.lrange("list", 0, -1), store.get("random"), store.get("after")),
                             (SECRET, ["a", "b"], random_number, None))
            self.assertEqual(self.store(restored, db=3).hget("hash", "field"), SECRET)
            self.assertGreater(store.ttl("expiring"), 3000)
            store.set("new", 1)
            self.assertGreater(store.execute_command("REVISION", "new")[0], revision + 10**9)
            self.assertIn("are off", self.cli("backups", on=restored))
            self.assertIn("another cluster", self.cli("backups on", self.archive, "--key-file", self.key, code=1, on=restored))
            self.cli("backups on", self.folder / "second", "--key-file", self.key, on=restored)
            self.cli("backups verify", on=restored)
            self.cli("hash", on=restored)
        with self.restored() as restored:
            self.assertEqual(self.store(restored).keys(), ["after"])
        self.assertEqual(files_in(self.archive), original)

    def test_each_kind_of_damage_is_named_with_the_newest_usable_time(self):
        self.launch(nodes=1)
        self.turn_on()
        for number in range(3):
            self.store().set("number", number)
            self.next_point()
        self.cli("backups off")
        time.sleep(1)
        points, intact = self.points(), files_in(self.archive)
        pieces, manifests, bases = (sorted(name for name in intact if name.startswith(folder)) for folder in ("log/", "points/", "bases/"))
        pieces = pieces[:len(points)]
        for name, other, usable in ((pieces[-2], pieces[0], points[-3]), (pieces[-1], pieces[0], points[-2]), (manifests[-1], manifests[0], points[-2]),
                                    ("head", manifests[0], points[-1]), (bases[0], pieces[0], None)):
            content = intact[name]
            for damaged in (None, b"", content[:-1], content[:60] + bytes([content[60] ^ 1]) + content[61:], intact[other]):
                with self.subTest(name=name, size=damaged and len(damaged)):
                    (self.archive / name).unlink()
                    if damaged is not None:
                        (self.archive / name).write_bytes(damaged)
                    error = self.failed_restore("--key-file", self.key)
                    self.assertIn(name, error)
                    self.assertIn(f"the newest usable time is {usable}" if usable else "no restore point is usable", error)
                    self.assertIn(name, self.cli("backups verify", code=1))
                (self.archive / name).write_bytes(content)
        (self.archive / pieces[-1]).unlink()
        with self.restored("--to-time", points[-2]) as restored:
            self.assertIn(self.store(restored).get("number"), "12")

        self.cli("backups key", self.folder / "other")
        self.assertIn("exists", self.cli("backups key", self.key, code=1))
        self.assertIn("the key is wrong", self.failed_restore("--key-file", self.folder / "other"))
        self.assertIn("--key-file", self.failed_restore())
        self.assertIn(f"its oldest is {points[0]}", self.failed_restore("--key-file", self.key, "--to-time", "2020-01-01T00:00:00+02:00"))
        self.assertIn("and its zone", self.failed_restore("--key-file", self.key, "--to-time", "14:05"))

    def test_damage_that_a_verification_finds_is_repaired(self):
        self.launch(nodes=1)
        self.turn_on()
        for folder in ("bases/root", "log/root"):
            self.next_point()
            for damaged in list((self.archive / folder).iterdir()):
                damaged.write_bytes(b"")
            self.assertIn("the cluster takes a new base", self.cli("backups verify", code=1))
            until(lambda: self.cluster.run("backups verify").returncode == 0, "new restore points are usable")

    def test_a_key_is_rotated_and_the_retention_lets_the_old_one_go(self):
        self.launch(nodes=1)
        self.turn_on()
        self.store().set("number", 1)
        early, old_key, self.key = self.next_point(), self.key, self.folder / "new key"
        self.assertIn(f"the present key is in {old_key}", self.cli("backups on", self.archive, "--key-file", self.key, code=2))
        self.cli("backups key", self.key)
        self.assertIn("the key has changed", self.turn_on())
        self.cli("backups verify", self.archive, "--key-file", self.key)
        self.store().set("number", 2)
        self.assertIn("the newest usable time is", self.failed_restore("--key-file", self.key, "--to-time", early))
        with self.restored("--key-file", old_key, "--to-time", early) as restored:
            self.assertEqual(self.store(restored).get("number"), "1")
        old_key.unlink()
        self.turn_on("--retention", "4s")
        until(lambda: seconds_of(self.points()[0]) > seconds_of(early) + 4, "the old points are pruned")
        self.cli("backups off")
        self.cli("backups verify", "--all")

    def test_an_archive_that_disappears_is_reported_and_stops_nothing(self):
        self.launch()
        self.turn_on()
        self.archive.rename(self.folder / "unmounted")
        store = self.store()
        for number in range(160):  # This is enough for two snapshots, after which a log is usually truncated.
            store.set("large", "x" * 1_000_000)
            store.set("number", number)
        until(lambda: "there is no directory" in self.cli("status", code=None), "status names the cause")
        until(lambda: "no restore point for" in self.cli("status", code=None), "the lag is a problem")
        self.cli("status", code=1)
        self.assertRegex(self.cli("metrics"), r"bulwark_backup_failing\{.*\} 1")
        self.cli("rolling-restart")
        self.assertFalse(self.archive.exists())
        (self.folder / "unmounted").rename(self.archive)
        self.next_point()
        until(lambda: self.cluster.run("status").returncode == 0, "the cluster is healthy")
        self.assertEqual(len(os.listdir(self.archive / "bases/root")), 1, "The logs have waited for the archive.")
        with self.restored() as restored:
            self.assertEqual(self.store(restored).get("number"), "159")

        shutil.rmtree(self.archive)
        self.archive.mkdir()
        until(lambda: "head is missing" in self.cli("backups"), "the loss is noticed")
        self.assertNotIn("head", files_in(self.archive))
        self.turn_on()
        self.cli("backups verify")

    def test_memory_does_not_depend_on_the_size_of_the_data(self):
        self.launch("NOTES", 1, "--storage-memory-mib", 32)
        # The first keys of a service stay in memory for a moment.
        ask_all(self.cluster, ["P k0 1 1"], 1)
        until(lambda: "keyed.note of the group root has moved to disk" in self.cli("logs"), "the keys are on disk")
        self.turn_on("--base-interval", "1h")
        peaks, keys = [], 0
        for goal in sized((3000, 9000), (5000, 40_000)):
            self.assertEqual(set(ask_all(self.cluster, [f"P k{key} 1 20000" for key in range(keys, goal)], 1)), {"1"})
            keys = goal
            self.next_point()
            with open(self.folder / "report", "w+") as report:
                line = [self.cluster.program, "backups", "verify", self.archive, "--key-file", self.key, "--work-dir", self.folder, "-o", "json"]
                _, status, usage = os.wait4(os.posix_spawn(line[0], line, os.environ, file_actions=[(os.POSIX_SPAWN_DUP2, report.fileno(), 1)]), 0)
                report.seek(0)
                self.assertEqual(status, 0)
                self.assertIn(keys, [row.get("count") for row in json.load(report)["contents"]])
            peaks.append(usage.ru_maxrss >> 10)
        with subprocess.Popen(line, stdout=subprocess.DEVNULL) as interrupted:
            while not list(self.folder.glob("bulwark-restore-*/*")) and interrupted.poll() is None:
                time.sleep(0.002)
            interrupted.terminate()
        self.assertEqual((interrupted.returncode, list(self.folder.glob("bulwark-restore-*"))), (-signal.SIGTERM, []))
        print("The peaks in MiB:", peaks)
        self.assertLess(peaks[1], peaks[0] + sized(100, 250))


if __name__ == "__main__":
    unittest.main()

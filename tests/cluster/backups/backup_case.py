# SPDX-License-Identifier: BSD-3-Clause
"""The base class of the tests that back up local clusters."""
import contextlib
import datetime
import itertools
import json
import os
import pathlib
import random
import tempfile
import time
import unittest

import redis

from nodes import CLIENTS, Launched, say, until
from under_faults import clients

PATIENT = ["--election-timeout-ms", 1500, "--timeout-ms", 2000]
ACCOUNTS = "abcdefgh"


def seconds_of(text):
    return datetime.datetime.fromisoformat(text).timestamp()


def files_in(folder):
    return {str(path.relative_to(folder)): path.read_bytes() for path in pathlib.Path(folder).rglob("*") if path.is_file()}


def numbers_in(port, line):
    replies = until(lambda: [reply for reply in say(port, [line])[0] if not reply.startswith("ERROR")], line)
    return list(map(int, replies[0].split()))


class Transfers:
    """Moves money in the bank, and remembers when each transfer was sent and acknowledged."""

    def __init__(self, port_of_client):
        self.port_of_client, self.numbers, self.sent, self.acknowledged = port_of_client, itertools.count(1), {}, {}

    def transfer(self, client):
        number = next(self.numbers)
        self.sent[number] = time.time()
        replies = say(self.port_of_client(client), [f"transfer {''.join(random.sample(ACCOUNTS, 2))} {number} {random.randrange(9)}"], 5)[0]
        if replies and not replies[0].startswith("ERROR"):
            self.acknowledged[number] = time.time()
        time.sleep(0.05)

    def running(self):
        return clients(self.transfer, 3)

    def await_progress(self):
        goal = len(self.acknowledged) + 20
        until(lambda: len(self.acknowledged) > goal, "transfers commit")

    def check(self, case, port, point):
        """The cluster at the port has been restored from this point."""
        case.assertEqual(numbers_in(port, f"audit {ACCOUNTS}"), [800])
        committed = sorted(number for key in ACCOUNTS for number in numbers_in(port, f"look {key}")[1:])
        case.assertEqual([number for number, moment in self.acknowledged.items() if moment < seconds_of(point) and number not in committed], [])
        case.assertEqual([number for number in committed if self.sent[number] > seconds_of(point) + 2], [])
        until(lambda: sorted(numbers_in(port, "look journal")[1:]) == committed, "the journal has each transfer once")


class BackupCase(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulwark-backups-")))
        self.archive, self.key = self.folder / "archive", self.folder / "key"

    def launched(self, program, nodes, *options, extra=()):
        cluster = Launched(os.environ[program], nodes, *PATIENT, *extra, http=program in ("LEDGER", "DEPLOY_APP"), lines=program in ("BANK", "NOTES"))
        cluster.up[:0] = options
        return cluster

    def launch(self, program="BULWARK", nodes=3, *options, extra=()):
        self.program, self.cluster = program, self.enterContext(self.launched(program, nodes, *options, extra=extra))

    def restored(self, *options, nodes=1, extra=()):
        return self.launched(self.program, nodes, "--restore", self.archive, "--key-file", self.key, *options, extra=extra)

    def failed_restore(self, *options):
        """Returns the error, after checking that no cluster was left."""
        cluster = self.launched(self.program, 1, "--restore", self.archive, *options)
        with contextlib.ExitStack() as stack:
            stack.push(cluster)
            result = cluster.run("up", *cluster.up)
            self.assertNotEqual(result.returncode, 0, result.stdout + result.stderr)
            self.assertLessEqual(set(files_in(cluster.folder.name)), {"c/up.lock"})
        return result.stderr

    def cli(self, command, *words, code=0, on=None):
        result = (on or self.cluster).run(command, *words, seconds=300)
        self.assertIn(code, (None, result.returncode), result.stdout + result.stderr)
        return result.stdout + result.stderr

    def cli_json(self, command, *words, on=None):
        result = (on or self.cluster).run(command, *words, "-o", "json")
        return json.loads(result.stdout or "{}")

    def turn_on(self, *options):
        return self.cli("backups on", self.archive, "--key-file", self.key, *(() if "--interval" in options else ("--interval", "1s")), *options)

    def next_point(self, seconds=60):
        """Returns the time of a restore point that has everything so far."""
        began = time.time()

        def newer():
            newest = self.cli_json("backups").get("newest")
            return newest and seconds_of(newest) > began and newest

        return until(newer, "there is a new restore point", seconds)

    def points(self):
        return [point["time"] for point in self.cli_json("backups list")["points"]]

    def store(self, cluster=None, **options):
        return self.enterContext(redis.Redis(port=(cluster or self.cluster).base + CLIENTS + 1, decode_responses=True, **options))

    def all_files_of_cluster(self):
        """Call this only after the cluster has stopped."""
        return b"".join(files_in(self.cluster.folder.name).values())

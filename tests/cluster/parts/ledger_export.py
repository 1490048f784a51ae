# SPDX-License-Identifier: BSD-3-Clause
"""Goal: an export is the data of one moment, an import takes files as people save them, and a PostgreSQL table follows the change feed."""
import contextlib
import glob
import json
import os
import pathlib
import random
import shutil
import signal
import subprocess
import time
import unittest

import psycopg2
from ledger_case import LedgerCase
from nodes import sized, until
from under_faults import clients

FOLLOWER = pathlib.Path(__file__).parents[3] / "apps/examples/ledger/to_postgres.py"


def line_for(key, **fields):
    state = {"owner": "ann", "email": "", "status": "open", "cents": 0, "tags": [], **fields}
    return json.dumps({"key": key, "state": state}, ensure_ascii=False, separators=(",", ":"))


class Postgres(contextlib.AbstractContextManager):
    """Runs a server that listens only on a socket in its folder."""

    def __init__(self, folder):
        self.folder, self.programs = folder, max(glob.glob("/usr/lib/postgresql/*/bin"))
        self.options = {"user": "nobody" if os.getuid() == 0 else None, "cwd": "/", "stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        self.address = f"host={folder} user=test dbname=postgres"
        if self.options["user"]:
            shutil.chown(folder, self.options["user"])
        subprocess.run([f"{self.programs}/initdb", "--no-sync", "-U", "test", "-E", "UTF8", "--no-locale", folder / "data"], check=True, **self.options)
        self.server = None
        until(self.is_up, "PostgreSQL starts")

    def __exit__(self, *_):
        self.crash()

    def crash(self):
        """SIGQUIT ends all processes of the server without a checkpoint."""
        self.server.send_signal(signal.SIGQUIT)
        self.server.wait()

    def is_up(self):
        if not self.server or self.server.poll() is not None:
            self.server = subprocess.Popen([f"{self.programs}/postgres", "-D", self.folder / "data", "-k", self.folder, "-h", ""], **self.options)
        return self.rows("SELECT 1")

    def rows(self, query):
        with contextlib.suppress(psycopg2.Error), contextlib.closing(psycopg2.connect(self.address)) as connection, connection.cursor() as cursor:
            cursor.execute(query)
            return cursor.fetchall()
        return []

    def accounts(self):
        return dict(self.rows("SELECT key, to_jsonb(accounts) - 'key' FROM accounts"))


class Transfers(LedgerCase):
    def export(self, *options):
        self.cli("keys export", "account", self.folder / "export", *options)
        return (self.folder / "export").read_bytes()

    def load(self, content, *options, code=0):
        (self.folder / "import").write_bytes(content if isinstance(content, bytes) else content.encode())
        return self.cli("keys import", "account", self.folder / "import", *options, code=code)

    def test_files_are_imported_as_people_save_them(self):
        self.launch(nodes=1)
        lines = [line_for("a", cents=-2**63, tags=["Zoë", " \r\n\u2028\0"]), line_for("b/ü", email="b@example.com", cents=2**63 - 1),
                 line_for({"base64": "/w=="})]
        plain = "\n".join(lines) + "\n"
        for variant in (plain, "\ufeff" + plain, "\r\n".join(lines) + "\r\n", "\n\n \r\n".join(["", *lines, ""]), "\ufeff" + "\r\n".join(lines)):
            self.load("\n".join(json.dumps({"key": json.loads(line)["key"], "state": {}}) for line in lines))
            self.assertEqual(self.export(), b"")
            self.assertEqual(self.load(variant), "imported 3 keys\n")
            self.assertEqual(self.export().decode(), plain)

        first = line_for("new", email="new@example.com") + "\r\n\n"
        for bad, problem in (("{", "line 3: "), ("[]", "line 3: expected an object"), (line_for("x", cents="many"), "line 3: state.cents"),
                             (line_for("x", cent=1), "line 3: state.cent"), (line_for("x", status="shut"), "line 3: state.status"),
                             (line_for("x" * 256), "line 3: key"), (line_for("new"), "line 3: line 1 has the same key"),
                             (line_for("x", email="new@example.com"), "line 3: line 1 has the same email"),
                             (line_for("x", email="x" * 2000), "line 3: state"),
                             (line_for("x", email="b@example.com"), 'line 3: the key "b/ü" already has this email')):
            with self.subTest(bad[:99]):
                self.assertIn(problem, self.load(first + bad, code=1))
                self.assertEqual(self.export().decode(), plain)
        (self.folder / "export.unfinished-export").mkdir(0o700)
        (self.folder / "export.unfinished-export/backup").write_text("An interrupted export has left this.")
        self.assertIn("UTF-16", self.load(plain.encode("utf-16"), code=1))
        self.assertEqual(self.load(first, "--check"), "checked 1 key\n")
        self.assertEqual(self.export().decode(), plain)
        self.assertEqual(sorted(path.name for path in self.folder.iterdir()), ["export", "import"])

    def test_an_export_of_partitions_is_one_moment(self):
        self.launch(partitions=2)
        self.load("\n".join(line_for(f"ann/{number:04}", email=f"{number}@example.com") for number in range(sized(500, 9000))))
        booked = 0

        def book_in_turn(_):
            nonlocal booked
            reply = self.call("POST", f"/accounts/{booked % 20:04}/bookings", {"cents": 1}, headers={"Idempotency-Key": str(booked)})
            booked += reply.status == 200

        with clients(book_in_turn, 1):
            for _ in range(sized(2, 20)):
                until(lambda goal=booked + 25: booked > goal, "more is booked")
                before = booked
                cents = [json.loads(line)["state"]["cents"] for line in self.export().splitlines()][:20]
                self.assertGreaterEqual(sum(cents), before)
                self.assertEqual(cents, [(sum(cents) + 19 - number) // 20 for number in range(20)])
        self.must("PUT", "/accounts/0001/receipts/f", b"receipt")
        expected, history = self.export(), self.must("GET", "/accounts/0001/history").body
        self.cli("snapshot save", self.folder / "backup")
        self.cli("down")
        self.assertEqual(self.export("--from", self.folder / "backup"), expected)
        self.launch("--restore", self.folder / "backup")
        self.assertEqual((self.export(), self.must("GET", "/accounts/0001/history").body), (expected, history))
        self.assertEqual(self.must("GET", "/accounts/0001/receipts/f").body, b"receipt")
        self.must("PUT", "/accounts/other", {"email": "7@example.com"}, status=409)
        self.cli("keys verify", "account")

    def test_postgres_equals_the_cluster_after_kills_of_either_side(self):
        self.launch()
        database, followers = self.enterContext(Postgres(self.folder)), []

        def stop_follower():
            while followers:
                followers[0].kill()
                followers.pop().wait()

        def restart_follower():
            stop_follower()
            urls = [f"http://127.0.0.1:{self.cluster.http(node)}" for node in (1, 2, 3)]
            followers.append(subprocess.Popen(["/usr/bin/python3", FOLLOWER, database.address, *urls], stderr=log))

        def expect_equal():
            until(lambda: database.is_up() and database.accounts() == self.accounts() != {}, "PostgreSQL equals the cluster")

        self.addCleanup(stop_follower)
        log = self.enterContext(open(self.folder / "log", "w"))
        faults = [database.crash, lambda: self.kill(1), restart_follower, lambda: [self.kill(node) for node in (1, 2, 3)],
                  lambda: until(lambda: self.cluster.run("partition", "--partitions", 2).returncode == 0, "the keys are split"),
                  database.crash, lambda: self.kill(2)]
        with clients(self.change_at_random, 3):
            restart_follower()
            until(database.accounts, "the first rows arrive")
            for fault in faults * sized(1, 5):
                fault()
                time.sleep(random.uniform(0.5, 1.5))
                until(database.is_up, "PostgreSQL recovers")
        expect_equal()
        self.assertEqual((self.folder / "log").read_text().count("copying all accounts"), 1)
        until(lambda: self.cluster.run("status").returncode == 0, "the cluster is healthy")
        self.cli("keys verify", "account")

        self.cli("snapshot save", self.folder / "backup")
        self.must("PUT", "/accounts/lost", {"email": "lost@example.com"})
        expect_equal()
        self.cli("down")
        self.launch("--restore", self.folder / "backup")
        restart_follower()
        expect_equal()
        self.assertNotIn("ann/lost", database.accounts())


if __name__ == "__main__":
    unittest.main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a trial restore does no work, single keys come back whole, and the audit log says who changed what."""
import json
import os
import time
import unittest

from backup_case import ACCOUNTS, BackupCase, numbers_in
from deployed import call_any
from ledger_case import LedgerCase
from nodes import say, until


class Restores(BackupCase):
    call, must = LedgerCase.call, LedgerCase.must

    def workflow_counts(self, cluster):
        rows = until(lambda: self.cli_json("workflows", on=cluster).get("states"), "the workflows are counted")
        return {row["state"]: row["workflows"] for row in rows if row["workflows"]}

    def test_a_paused_cluster_serves_requests_but_does_no_work_until_it_is_told(self):
        self.launch("BANK", 3, "--partitions", 2)
        self.turn_on()
        self.cli("snapshot save", self.folder / "file")
        self.next_point()
        self.cli("down")
        from_file = self.launched("BANK", 1, "--restore", self.folder / "file", "--paused", extra=("--effects", self.folder / "effects"))
        for restored in (self.restored("--paused", "--partitions", 2, nodes=3, extra=("--effects", self.folder / "effects")), from_file):
            (self.folder / "effects").write_text("")
            with restored:
                numbers_in(restored.lines(1), "start w1 1")
                numbers_in(restored.lines(1), "transfer ab 7 5")
                self.assertEqual(numbers_in(restored.lines(1), f"audit {ACCOUNTS}"), [800])
                self.cli("down", on=restored)
                self.cli("up", *restored.up[restored.up.index("--nodes"):], on=restored)
                until(lambda: "resume-work" in self.cli("status", code=None, on=restored), "status mentions the pause")
                time.sleep(3)
                self.assertEqual(((self.folder / "effects").read_text(), numbers_in(restored.lines(1), "look journal")[1:]), ("", []))
                self.assertEqual(self.cli_json("jobs list", on=restored).get("jobs", []), [])
                self.cli("backups resume-work", on=restored)
                until(lambda: self.workflow_counts(restored) == {"completed": 1}, "the workflow runs")
                until(lambda: numbers_in(restored.lines(1), "look journal")[1:] == [7], "the outbox is sent")
                self.assertEqual((self.folder / "effects").read_text().count("charge"), 1)

    def test_the_tokens_of_names_continue_above_the_originals(self):
        self.launch("BANK", 1)
        self.turn_on()

        def tokens(cluster):
            return until(lambda: [service["token"] for service in self.cli_json("services", on=cluster)], "names are registered")

        self.cli("backups off")
        self.cli("restart", "n1")
        highest = max(tokens(self.cluster))
        for _ in range(2):
            with self.restored() as restored:
                self.assertGreater(min(tokens(restored)), highest)
                highest = max(tokens(restored))

    def test_the_tokens_of_jobs_continue_above_those_after_the_restore_point(self):
        home, trace = ("--home", self.folder), self.folder / "trace"

        def token_of_new_job(cluster, job):
            call_any([cluster.http(1)], 0, "/jobs/task", {"milliseconds": 0}, job, (0, 503, 504))
            return until(lambda: [int(line.split()[1]) for line in trace.read_text().splitlines() if job in line], "the job runs")[0]

        trace.touch()
        self.launch("DEPLOY_APP", 1, extra=home)
        token_of_new_job(self.cluster, "early")
        self.turn_on()
        self.cli("backups off")
        highest = max(token_of_new_job(self.cluster, f"late{number}") for number in range(3))
        with self.restored(extra=home) as restored:
            self.assertGreater(token_of_new_job(restored, "restored"), highest)

    def test_a_deleted_key_comes_back_with_its_collections_and_files(self):
        self.launch("LEDGER", 3, "--partitions", 2)
        until(lambda: self.call("GET", "/accounts").status == 200, "the indexes are ready")
        self.turn_on()
        files = {"empty": b"", "whole-chunks": os.urandom(256 << 10), "photo": os.urandom(300_001)}
        for user, name in (("ann", "a"), ("ann", "b"), ("bob", "a"), ("bob", "%FF")):
            self.must("PUT", f"/accounts/{name}", {"email": f"{user}-{name}@example.com"}, user=user)
        for cents in range(1, 301):
            self.must("POST", "/accounts/a/bookings", {"cents": cents})
        for name, content in files.items():
            self.must("PUT", f"/accounts/a/receipts/{name}", content)

        def contents():
            history = self.must("GET", "/accounts/a/history?limit=1000").json()["items"]
            bodies = {name: self.must("GET", f"/accounts/a/receipts/{name}").body for name in files}
            times = [entry["written"] for entry in self.must("GET", "/accounts/a/receipts").json()]
            return history, self.must("GET", "/accounts").json(), times, bodies

        expected, good = contents(), self.next_point()
        self.cli("keys delete", "account", "ann/a")
        self.must("POST", "/accounts/b/bookings", {"cents": 5})
        self.must("POST", "/accounts/a/bookings", {"cents": 9}, user="bob")
        self.next_point()
        self.assertRegex(self.cli("backups verify", "--to-time", good), r"account +keyed service +4 +30\d +3 ")
        self.assertIn("has no such key", self.cli("backups restore-keys", "account", "ann/a", code=1))
        self.assertIn("ann/a\nann/b\nwould restore 2 keys", self.cli("backups restore-keys", "account", "--prefix", "ann/", "--to-time", good, "--check"))

        self.must("PUT", "/accounts/thief", {"email": "ann-a@example.com"}, user="zoe")
        self.assertIn("this email is already taken", self.cli("backups restore-keys", "account", "ann/a", "--to-time", good, code=1))
        self.cli("keys delete", "account", "zoe/thief")
        for selection in (["ann/a"], ["--prefix", "ann/"]):
            self.cli("backups restore-keys", "account", *selection, "--to-time", good)
        self.assertEqual(contents(), expected)
        # The first key can have its address back only after the second has been restored.
        self.must("PUT", "/accounts/a", {"email": "other@example.com"})
        self.must("PUT", "/accounts/b", {"email": "ann-a@example.com"})
        self.cli("backups restore-keys", "account", "--prefix", "ann/", "--to-time", good)
        self.assertEqual(contents(), expected)
        self.assertIn("restored 1 key", self.cli("backups restore-keys", "account", os.fsdecode(b"bob/\xff")))
        self.assertEqual(self.cli_json("keys show", "account", "bob/a")["state"]["cents"], 9)
        self.must("POST", "/accounts/a/bookings", {"cents": 1})
        self.assertEqual(len(contents()[0]), len(expected[0]) + 1)
        self.cli("keys verify", "account")

        self.cli("keys list", "account")
        self.cli("keys delete", "account", "nobody", code=1)
        changes = [(entry["action"], entry["object"].get("key"), entry["outcome"]) for entry in self.cli_json("audit")["entries"]]
        self.assertEqual([change for change in changes if change[0] in ("keys delete", "keys list")],
                         [("keys delete", "ann/a", "done"), ("keys delete", "zoe/thief", "done"), ("keys delete", "nobody", "failed")])
        self.assertIn(("keys restore", "ann/a", "done"), changes)
        self.next_point()
        self.cli("audit export", self.folder / "audit")
        self.cli("down")
        self.cli("audit export", self.folder / "archived", "--from", self.archive, "--key-file", self.key)
        self.assertEqual((self.folder / "archived").read_text(), (self.folder / "audit").read_text())
        self.assertEqual([json.loads(line)["action"] for line in (self.folder / "audit").read_text().splitlines()], [change[0] for change in changes])

    def test_a_change_without_a_quorum_reaches_the_audit_log_later(self):
        self.launch("BANK", 3)
        numbers_in(self.cluster.lines(1), "look a")
        for node in ("n2", "n3"):
            self.cli("pause", node)
        self.cli("kill", "n1/speaker")
        self.cli("kill", "n1")
        until(lambda: say(self.cluster.lines(1), [])[1] == "closed", "n1 runs again")
        for node in ("n2", "n3"):
            self.cli("resume", node)
        entries = until(lambda: self.cli_json("audit").get("entries"), "the entry arrives")
        self.assertEqual([(entry["action"], entry["object"], entry["via"], entry["node"]) for entry in entries],
                         [("kill", {"actor": "speaker"}, "socket", "n1")])
        self.cli("audit retention", "1s")
        until(lambda: self.cli_json("audit").get("entries") == [], "the entries expire")


if __name__ == "__main__":
    unittest.main()

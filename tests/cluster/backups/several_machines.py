# SPDX-License-Identifier: BSD-3-Clause
"""Goal: backups, roles and the audit log work in a cluster of several machines, through network partitions and a split.
Method: each machine is a network namespace."""
import contextlib
import http.client
import json
import os
import time
import unittest

from backup_case import Transfers, numbers_in, seconds_of
from islands import NamespacePort, ip, within
from machines import Machines
from nodes import Launched, sized, until

OPTIONS = ("--lines-port", 7500, "--election-timeout-ms", 1500, "--timeout-ms", 1500)
EVA, MAX, ROBOT = 50, 51, 52


class SeveralMachines(Machines):
    program = os.environ["BANK"]

    def data(self, machine):
        return self.home(machine) / ".local/state/bank/node"

    def lines(self, machine):
        return NamespacePort(self.network.namespaces[machine], 7500)

    def await_point(self):
        began = time.time()
        until(lambda: seconds_of(self.cli_json(1, "backups").get("newest") or "1970-01-01T00:00:00Z") > began, "there is a new restore point")

    def test_every_point_is_right_through_kills_network_partitions_and_a_split(self):
        self.create_cluster(1, *OPTIONS)
        archive = [self.folder / "archive", "--key-file", self.folder / "key"]
        self.assertIn("cannot read", self.cli(1, "backups", "on", *archive, code=1))
        self.cli(1, "backups", "key", self.folder / "key")
        self.cli(1, "backups", "on", *archive, "--interval", "2s", "--base-interval", "20s", "--retention", "1h")
        for machine in (2, 3):  # The archived log then has changes of the voters.
            self.join(machine, 1, *OPTIONS)
        self.await_voters(1, 3)
        self.await_point()
        self.cli(1, "backups", "verify")
        load = Transfers(lambda client: self.lines(client + 1))

        def kill(machine):
            self.stop(machine)
            time.sleep(3)
            self.start(machine)

        def cut_off(machine):
            ip(self.network.switch, f"link set port{machine} nomaster")
            time.sleep(6)
            ip(self.network.switch, f"link set port{machine} master switch")

        def split(count):
            return lambda _: until(lambda: "error" not in self.cli(1, "partition", "--partitions", count, code=None), "the partitions exist")

        with load.running():
            for fault in sized([kill, split(1), cut_off, split(2)], [kill, cut_off, split(1), kill, cut_off, split(2), cut_off, kill]):
                fault(self.leader(1))
                load.await_progress()
                self.await_point()
        self.cli(1, "backups", "off")
        points = [point["time"] for point in self.cli_json(1, "backups", "list")["points"]]
        for machine in (1, 2, 3):
            self.stop(machine)

        self.start(4, "create", "again", "--restore", *archive, "--to-time", points[-2], "--paused", *OPTIONS)
        self.await_ready(4)
        self.join(5, 4, *OPTIONS)
        self.assertTrue(self.cli_json(5, "backups")["work_paused"])
        self.assertNotIn("key-file", (self.data(4) / "options.toml").read_text())
        self.cli(5, "backups", "resume-work")
        load.check(self, self.lines(5), points[-2])
        for point in points[::-1][::sized(len(points) // 3, 1)]:
            restored = Launched(self.program, 1, http=False)
            restored.up[:0] = ["--restore", *archive, "--to-time", point]
            with self.subTest(point), restored:
                load.check(self, restored.lines(1), point)

    def test_roles_limit_users_and_the_audit_log_names_them(self):
        self.create_cluster(1, *OPTIONS)
        numbers_in(self.lines(1), "transfer ab 1 1")
        self.assertIn("eva may manage", self.cli(EVA, *self.invitation(1, "--person", "eva", "--may", "manage")))
        self.assertIn("robot may back up", self.cli(ROBOT, *self.invitation(1, "--person", "robot", "--may", "backup")))
        self.cli(MAX, *self.invitation(1, "--person", "max", "--may", "operate"))
        save, delete = ["snapshot", "save", self.folder / "file"], ["keys", "delete", "account", "a"]
        for words in (["invite"], ["kill", "n1/speaker"], ["backups", "off"], ["audit", "retention", "1s"], ["ask", "other"], ["page", "--operate"]):
            for user in (EVA, ROBOT):
                self.assertIn("may only read", self.cli(user, *words, code=1))
        self.assertIn("robot may only read and take backups", self.cli(ROBOT, *delete, code=1))
        self.assertIn("eva may only read, and manage", self.cli(EVA, *save, code=1))
        self.cli(ROBOT, *save)
        self.cli(ROBOT, "keys", "export", "account", self.folder / "keys")
        self.cli(EVA, "backups", "on", self.folder / "archive", "--key-file", self.folder / "file", code=1)
        for words in (delete, ["jobs"], ["workflows"], ["status"], ["backups"]):
            self.cli(EVA, *words)

        token = self.cli(MAX, "page", "--operate").split("token=")[1].strip()
        with within(self.network.namespaces[1]), contextlib.closing(http.client.HTTPConnection("127.0.0.1", 7300, timeout=30)) as connection:
            for change in ({"do": "cancel_job", "job": "none", "caller": "forged"}, {"do": "kill", "node": "n1", "actor": "speaker"}):
                connection.request("POST", "/change", json.dumps(change), {"Authorization": "Bearer " + token})
                connection.getresponse().read()

        def all_entries():
            entries = self.cli_json(EVA, "audit")["entries"]
            return entries[-1]["outcome"] != "unknown" and entries

        entries = until(all_entries, "the last outcome is recorded")
        found = [(entry["who"], entry["via"], entry["action"], entry["outcome"]) for entry in entries]
        for expected in (("eva", "admin port", "login", "done"), ("eva", "admin port", "invite", "denied"), ("robot", "admin port", "keys delete", "denied"),
                         ("eva", "admin port", "backups on", "denied"), ("eva", "admin port", "keys delete", "done"),
                         ("max", "dashboard", "cancel_job", "failed"), ("max", "dashboard", "kill", "done")):
            self.assertEqual(found.count(expected), 1, f"{expected} in {found}")
        self.assertEqual([entry[0] for entry in found if entry[2:] == ("snapshot save", "done")], ["robot", "robot"])
        self.assertIn({"person": "eva", "may": "manage"}.items(), [{key: entry["object"].get(key) for key in ("person", "may")}.items() for entry in entries])
        self.assertNotIn(token, json.dumps(entries))


if __name__ == "__main__":
    unittest.main()

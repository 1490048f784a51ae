# SPDX-License-Identifier: BSD-3-Clause
"""The base class of the tests that run the ledger example."""
import collections
import http.client
import json
import os
import pathlib
import random
import signal
import tempfile
import time
import unittest

from nodes import Launched, until

PROGRAM = os.environ["LEDGER"]
PATIENT = ["--election-timeout-ms", 1000, "--timeout-ms", 2000]


class Reply(collections.namedtuple("Reply", "status headers body")):
    def json(self):
        return json.loads(self.body)


class LedgerCase(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def launch(self, *options, nodes=3, partitions=0):
        self.cluster, self.nodes = Launched(PROGRAM, nodes, *PATIENT, lines=False), nodes
        self.cluster.up[:0] = options
        self.enterContext(self.cluster)
        if partitions:
            self.cli("partition", "--partitions", partitions)
        until(lambda: self.call("GET", "/accounts").status == 200, "the indexes are ready")

    def cli(self, command, *words, code=0):
        result = self.cluster.run(command, *words)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def cli_json(self, command, *words):
        return json.loads(self.cli(command, *words, "-o", "json"))

    def pids(self):
        return [node["pid"] for node in json.loads(self.cluster.run("ps", "-o", "json").stdout)]

    def kill(self, node):
        """The launcher starts the node again."""
        os.kill(until(lambda: self.pids()[node - 1], "the node runs"), signal.SIGKILL)

    def call(self, method, path, body=None, user="ann", node=1, headers=None):
        """A broken connection gives the status 0."""
        connection = http.client.HTTPConnection("127.0.0.1", self.cluster.http(node), timeout=30)
        try:
            connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, {"Authorization": f"Bearer {user}", **(headers or {})})
            response = connection.getresponse()
            return Reply(response.status, response.headers, response.read())
        except (OSError, http.client.HTTPException):
            return Reply(0, {}, b"")
        finally:
            connection.close()

    def must(self, *request, status=200, **options):
        reply = self.call(*request, **options)
        self.assertEqual(reply.status, status, reply.body[:300])
        return reply

    def change_at_random(self, _client):
        """Opens, changes or erases one of 60 accounts, which compete for 80 addresses."""
        path = f"/accounts/a{random.randrange(20)}"
        request = random.choice([("PUT", path, {"email": f"{random.randrange(80)}@example.com", "tags": random.sample("abcd", 2)})] * 3 +
                                [("POST", path + "/bookings", {"cents": random.randrange(-99, 99)})] * 4 + [("DELETE", path)])
        self.call(*request, user=random.choice(["ann", "bob", "zoe"]), node=random.randint(1, self.nodes))
        time.sleep(0.01)

    def accounts(self):
        def scan():
            reply = self.call("GET", "/audit/accounts?limit=1000", user="auditor")
            return reply.status == 200 and reply.json()

        page = until(scan, "the accounts can be read")
        self.assertEqual(page["next"], "")
        return {entry["key"]: entry["state"] for entry in page["entries"]}

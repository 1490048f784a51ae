# SPDX-License-Identifier: BSD-3-Clause
"""Goal: between two releases, every path gives the right value or an error that names the type and the field.
Method: seeded pairs of schemas are compiled into two programs. Node 2 of a real cluster changes its release, and gets all requests."""
import json
import os
import unittest

from deployed import Deployed, call
from nodes import until
from schema_pairs import generate

KEYS = 24


class Schemas(unittest.TestCase):
    def cause_of(self, body):
        """Looks up what the frontend has withheld from its client, as an operator would."""
        if "trace_id" in body:
            logged = [line for line in self.cluster.logs().splitlines() if f"{body['trace_id']} a client's request" in line]
            return "".join(logged) or self.cluster.must("trace", body["trace_id"], "-o", "json")
        if "problem" in body:
            return self.cluster.must("jobs show", body["id"], "-o", "json")
        return str(body)

    def expect(self, pair, response, values, writer=None, reader=None):
        """The answer names the writer or the reader, whichever is not given. Returns whether the value went between the releases."""
        status, body = response
        if status != 200:
            self.assertIsNotNone(pair.culprit, body)
            self.assertIn(pair.culprit, self.cause_of(body))
            return True
        report = json.loads(body) if isinstance(body, str) else body
        writer, reader = writer or report["release"], reader or report["release"]
        self.assertTrue(writer == reader or not pair.culprit, "an incompatible change was not detected")
        self.assertEqual(report["item"], pair.as_seen_by(reader, values[writer]))
        return writer != reader

    def ask(self, path, body=None, key=None):
        return call(self.cluster.http(2), path, body, key)

    def run_job(self, kind, body):
        job_id = self.cluster.post(f"/jobs/{kind}", body, node=2)["id"]
        status, job = call(self.cluster.http(2), f"/jobs/{kind}/{job_id}?wait_ms=5000", method="GET")
        return (status, job["result"]) if "result" in job else (0, job)

    def check_messages(self, pair, own):
        values = {release: pair.any_value(release) for release in (1, 2)}
        texts = {"texts": [json.dumps(value) for value in values.values()]}
        for message, body, role in (("put", {"item": values[own]}, {"writer": own}), ("get", texts, {"reader": own})):
            paths = {"service": [self.ask(f"/n1/{pair.name}/{message}", body)],
                     "job": [self.run_job(f"{pair.name}-{message}", body)],
                     "keyed": [self.ask(f"/keyed/{pair.name}/new{key}/{message}", body) for key in range(KEYS)],
                     "ask_once": [self.ask(f"/keyed/{pair.name}/new{key}/{message}", body, message) for key in range(KEYS)]}
            for path, responses in paths.items():
                with self.subTest(path=path, message=message):
                    self.assertIn(True, [self.expect(pair, response, values, **role) for response in responses])

    def store_everywhere(self, pair, release):
        value = pair.any_value(release)
        texts = {"texts": [json.dumps(value)] * 2}
        self.cluster.post(f"/states/{pair.name}/put", {"item": value})
        self.cluster.post(f"/n2/{pair.name}/store", texts)
        for key in range(KEYS):
            self.cluster.post(f"/keyed/{pair.name}/old{key}/store", texts)
            self.cluster.post(f"/keyed/{pair.name}/old{key}/get", texts, "remembered")
        return {release: value}

    def check_stored(self, pair, values, writer, reader):
        def read_keys():
            return any([self.expect(pair, self.ask(f"/keyed/{pair.name}/old{key}/store"), values, writer) for key in range(KEYS)])

        until(read_keys, "a key has moved to the other release")
        for key in range(KEYS):
            self.expect(pair, self.ask(f"/keyed/{pair.name}/old{key}/get", key="remembered"), values, writer, reader)
        self.expect(pair, self.ask(f"/states/{pair.name}/get"), values, writer, reader)
        command = {reader: pair.any_value(reader) if pair.culprit else pair.as_seen_by(reader, pair.any_value(1))}
        response = self.ask(f"/states/{pair.name}/put", {"item": command[reader]})
        if response[0] == 200:
            response = 200, self.cluster.post(f"/states/{pair.name}/get")
        self.expect(pair, response, command, reader, writer)
        if pair.culprit:
            self.assertRegex(self.cluster.logs(), f"app/{pair.name}.*not understood.*{pair.culprit}")
            self.assertIn(pair.culprit, self.cluster.status())
        else:
            self.expect(pair, self.ask(f"/n2/{pair.name}/store"), values, writer)

    def check_all(self, first, second):
        pairs = generate(int(os.environ["SEED"]))
        self.cluster = self.enterContext(Deployed(os.environ[f"RELEASE_{first}"], 3, "--points", "{home}/points"))
        stored = [self.store_everywhere(pair, first) for pair in pairs]
        self.cluster.must("drain", "n2")
        self.cluster.install(os.environ[f"RELEASE_{second}"])
        self.cluster.run("restart", "n2")
        until(lambda: self.ask("/keyed/pair0/first/store")[0] == 200, "n2 serves")
        for pair, values in zip(pairs, stored):
            with self.subTest(pair=pair.name, change=pair.change):
                self.check_stored(pair, values, first, second)
                self.check_messages(pair, second)

    def test_upgrade(self):
        self.check_all(1, 2)

    def test_rollback(self):
        self.check_all(2, 1)


if __name__ == "__main__":
    unittest.main()

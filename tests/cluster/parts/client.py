# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a cluster_client fails over, and each call takes effect once. `ps` follows an application's version through an upgrade.
Method: client_calls.cpp calls real nodes, while this script kills, pauses and restarts them."""
import json
import os
import pathlib
import signal
import subprocess
import tempfile
import time
import unittest

from nodes import Launched, sized, until


class Client(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        os.environ["VERSION_FILE"] = str(self.folder / "version")
        self.cluster = Launched(os.environ["NODES"], 3, "--limit", 1000000, "--election-timeout-ms", 1000, lines=False)

    def start(self, case):
        urls = [f"http://127.0.0.1:{self.cluster.http(node)}/" for node in (1, 2, 3)]
        client = subprocess.Popen([os.environ["CALLS"], f"--gtest_filter=client.{case}", *urls], cwd=self.folder, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(client.kill)
        return client

    def finish(self, client):
        self.assertIn("[  PASSED  ] 1 test", client.communicate(timeout=180)[0])

    def column(self, name):
        return [node.get(name) for node in json.loads(self.cluster.run("ps", "-o", "json").stdout)]

    def test_calls_return_answers_and_explain_errors(self):
        self.finish(self.start("without_nodes"))
        with self.cluster:
            self.finish(self.start("answers_and_errors"))
            self.assertNotIn("VERSION", self.cluster.run("ps").stdout)

    def test_the_program_tells_its_own_version_and_that_of_bulwark(self):
        def output(*words):
            return subprocess.check_output([os.environ["NODES"], *words], text=True)

        library = json.loads(output("version", "-o", "json"))
        self.assertEqual(list(library), ["name", "version"])
        self.assertEqual(output("--version"), f"bulwark {library['version']}\n")
        (self.folder / "version").write_text('2.0 "beta"')
        self.assertEqual(json.loads(output("version", "-o", "json")), library | {"app_version": '2.0 "beta"'})
        self.assertEqual(output("--version"), f"tally 2.0 \"beta\" (bulwark {library['version']})\n")

    def test_each_call_takes_effect_once_through_kills_pauses_and_an_upgrade(self):
        (self.folder / "version").write_text("1.4.0")
        with self.cluster:
            client = self.start("counts_until_it_is_stopped")
            for node in [0, 1, 2] * sized(1, 4):
                until(lambda: self.column("state") == ["up"] * 3, "all nodes are up")
                time.sleep(0.5)
                os.kill(self.column("pid")[node], signal.SIGKILL)
            until(lambda: self.column("state") == ["up"] * 3, "all nodes are up")
            paused = self.column("pid")[0]
            os.kill(paused, signal.SIGSTOP)
            time.sleep(2)
            (self.folder / "version").write_text("2.0 beta")
            os.kill(paused, signal.SIGKILL)
            until(lambda: self.column("app_version") == ["2.0 beta", "1.4.0", "1.4.0"], "one node has the new version")
            self.assertRegex(self.cluster.run("ps").stdout, r"(?s)VERSION.*2\.0 beta.*1\.4\.0")
            self.assertIn('bulwark_app_info{node="n1",version="2.0 beta"} 1', self.cluster.run("metrics").stdout)
            until(lambda: self.cluster.run("rolling-restart").returncode == 0, "a rolling restart succeeds")
            self.assertEqual(self.column("app_version"), ["2.0 beta"] * 3)
            (self.folder / "stop").touch()
            self.finish(client)


if __name__ == "__main__":
    unittest.main()

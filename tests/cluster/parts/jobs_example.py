# SPDX-License-Identifier: BSD-3-Clause
"""Goal: the example does what it says in at most 75 lines, and its jobs are listed, paused and retried by commands.
Method: a real cluster of it."""
import json
import os
import pathlib
import unittest

from nodes import Launched, say, sized, until

SOURCE = pathlib.Path(__file__).resolve().parents[3] / "apps/examples/src/jobs.cpp"


class Example(unittest.TestCase):
    def test_is_short(self):
        lines = [line.strip() for line in SOURCE.read_text(encoding="utf-8").splitlines()]
        self.assertLessEqual(sum(bool(line) and not line.startswith("//") for line in lines), 75)

    def test_does_its_jobs_and_obeys_commands(self):
        with Launched(os.environ["EXAMPLE_JOBS"], 3, http=False) as cluster:
            def send(*lines):
                return say(cluster.lines(1), lines)[0]

            def jobs(*words):
                result = cluster.run("jobs", *words, "-o", "json")
                self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
                return json.loads(result.stdout)

            def await_counts(text):
                until(lambda: text in send("COUNTS")[0], text)

            self.assertEqual(send("SUBMIT a plain two words", "SUBMIT a plain again", "SUBMIT b flaky x", "SUBMIT c poison x",
                                  "SUBMIT d hang x", "AFTER 3600000 e plain x", "SUBMIT f"),
                             ["OK a", "KNOWN a", "OK b", "OK c", "OK d", "OK e", "ERROR expected SUBMIT ID KIND PAYLOAD"])
            await_counts("queued=1 running=0 done=3 dead=1 retries=7")
            self.assertRegex(cluster.run("ask", "child/scheduler").stdout, r"^the scheduler is on n[123]\n$")
            self.assertIn("done=3", cluster.run("ask", "counts").stdout)
            self.assertEqual(jobs("show", "a")["job"]["result"], "done:two words")
            self.assertRegex(cluster.run("events").stdout, r"task-\d.*cannot digest b")
            self.assertNotRegex(cluster.run("events").stdout, r"blocked +\S*task-")
            self.assertIn("hung", jobs("show", "d")["job"]["problem"])
            self.assertRegex(cluster.run("jobs", "list", "--state", "put_aside").stdout, r"\nc +task +put_aside +5 .*cannot digest c\n$")

            jobs("pause", "task")
            jobs("retry", "e")
            self.assertEqual(jobs("retry", "--all", "task")["changed"], 1)
            self.assertEqual(cluster.run("rolling-restart").returncode, 0)
            self.assertRegex(cluster.run("jobs").stdout, r"\ntask +true +0 +2 +0 +0 +3 ")
            jobs("cancel", "c")
            jobs("resume", "task")
            await_counts("queued=0 running=0 done=4 dead=0")

            for words, code, expected in ((["show", "c"], 1, 'there is no job "c"'), (["retry", "a"], 1, "that is waiting or dead-lettered"),
                                          (["pause", "tusk"], 1, "expected one of: task"), (["list", "--state", "dead"], 2, "put_aside")):
                result = cluster.run("jobs", *words)
                self.assertEqual(result.returncode, code)
                self.assertIn(expected, result.stderr)

    def test_jobs_are_retried_and_cancelled_by_kind_and_state(self):
        count = sized(1200, 12_000)
        with Launched(os.environ["EXAMPLE_JOBS"], 3, http=False) as cluster:
            def submit_for_later(ids):
                self.assertEqual(say(cluster.lines(1), [f"AFTER 3600000 {name} plain x" for name in ids])[0], [f"OK {name}" for name in ids])

            def jobs(*words):
                result = cluster.run("jobs", *words)
                return result.stdout + result.stderr

            self.assertEqual(jobs("pause", "task"), "1 changed\n")
            submit_for_later(range(count))
            self.assertEqual(jobs("retry", "--all", "task"), "0 changed\n")
            self.assertEqual(jobs("retry", "--state", "waiting", "--all", "task"), f"{count} changed\n")
            submit_for_later(["last"])
            self.assertEqual(jobs("cancel", "--all", "other"), "0 changed\n")
            self.assertIn("is empty", jobs("cancel", "--all", ""))
            self.assertIn("requires --all", jobs("cancel", "last", "--state", "ready"))
            self.assertEqual(jobs("cancel", "--all", "--state", "done", "--state", "ready", "task"), f"{count} changed\n")
            self.assertEqual(jobs("cancel", "--all", "task"), "1 changed\n")

    def test_its_scheduler_moves_when_its_node_is_lost(self):
        with Launched(os.environ["EXAMPLE_JOBS"], 3, http=False) as cluster:
            def scheduler_node():
                return cluster.run("ask", "child/scheduler").stdout.rpartition(" ")[2].strip()

            first = until(scheduler_node, "it runs")
            self.assertEqual(cluster.run("pause", first).returncode, 0)
            other = "n2" if first == "n1" else "n1"
            until(lambda: cluster.run("ask", "child/scheduler", "--at", other).stdout.strip()[-2:] not in ("", first), "it has moved")
            cluster.run("resume", first)


if __name__ == "__main__":
    unittest.main()

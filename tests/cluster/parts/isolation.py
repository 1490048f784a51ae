# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a native fault costs one request, explains itself, and leaves nothing behind. Method: real nodes of isolated_nodes.cpp."""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import random
import re
import signal
import unittest
import unittest.mock

from deployed import Deployed, call, load
from nodes import sized, until

HERE = pathlib.Path(__file__).parent
WORDS, UNRULY = HERE / "../../../apps/examples/src/words.py", HERE / "unruly_program.py"
CAUSES = {"null": "SIGSEGV", "abort": "SIGABRT", "overflow": "stack overflow", "memory": "memory limit", "loop": "time limit", "kill": "SIGKILL",
          "exit": "exited with code 0", "garbage": "broke the protocol"}


def status_of(pid):
    with contextlib.suppress(OSError):
        return {line.split(":")[0]: line.split()[1:] for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines()}
    return {}


def children_of(pid):
    return [int(entry) for entry in os.listdir("/proc") if entry.isdigit() and status_of(entry).get("PPid") == [str(pid)]]


def is_running(pid):
    return status_of(pid).get("State", "Z")[0] != "Z"


class Isolation(unittest.TestCase):
    def start(self, nodes=1, script=WORDS, time_limit_ms=60000):
        os.environ.update(SCRIPT=str(script), TIME_LIMIT_MS=str(time_limit_ms))
        self.cluster = self.enterContext(Deployed(os.environ["APP"], nodes, "--greeting", "hello", "--election-timeout-ms", "3000", "--timeout-ms", "3000"))
        self.port = self.cluster.ports[0]
        until(lambda: self.work("") == "hello", "the processes have the value of the option")
        return self.cluster

    def work(self, fault):
        return call(self.port, "/work", {"fault": fault, "secret": "confidential"}, seconds=70)[1]

    def pids(self):
        return [node["pid"] for node in json.loads(self.cluster.must("ps", "-o", "json"))]

    def job(self, kind, name, message, state):
        self.assertEqual(call(self.port, f"/jobs/{kind}", message, name)[0], 200)
        return until(lambda: f"state: {state}" in (shown := self.cluster.must("jobs show", name)) and shown, f"{name} is {state}")

    def test_mixed_faults_restart_no_node_fail_no_other_request_and_leak_nothing(self):
        self.start(3, time_limit_ms=2000)
        nodes, choice = self.pids(), random.Random(1)

        def inject(count):
            faults = choice.choices(list(CAUSES), [1 if fault == "loop" else 6 for fault in CAUSES], k=count)
            with load(lambda *_: self.assertEqual(self.work(""), "hello"), 2) as served, concurrent.futures.ThreadPoolExecutor(2) as pool:
                for fault, report in zip(faults, pool.map(self.work, faults)):
                    self.assertIn(CAUSES[fault], report)
            self.assertGreater(sum(served), 0)

        def usage():
            return [(len(children_of(pid)), len(os.listdir(f"/proc/{pid}/fd"))) for pid in nodes]

        def memory_kib():
            return sum(int(status_of(pid)["RssAnon"][0]) for pid in nodes)

        def has_each_stack(log):
            """A node reads the debug information of a source file when a stack first passes through it."""
            return all(re.search(f"{CAUSES[fault]}.*; stack: ", log.read_text()) for fault in ("null", "abort", "overflow", "memory"))

        until(lambda: all(children == 12 for children, _ in usage()), "each node has eight workers and four spares")
        before = usage()
        until(lambda: inject(40) or all(map(has_each_stack, self.cluster.home.glob("c/n*.log"))),
              "each node has read the debug information, which it keeps", 300)
        warm_kib = memory_kib()
        inject(sized(80, 1000))
        self.assertEqual(self.pids(), nodes)
        until(lambda: all(now[0] == then[0] and now[1] <= then[1] + 2 for now, then in zip(usage(), before)), "nothing has leaked")
        print(f"the nodes had {warm_kib} KiB, and now have {memory_kib()} KiB")
        self.assertLess(memory_kib(), warm_kib + 20_000)

    def test_a_crash_is_reported_everywhere_but_to_the_client(self):
        cluster = self.start(time_limit_ms=2000)
        report = r'SIGSEGV.* in "risky-\d" while handling lab::work, trace \w{32}; stack: native_faults::write_to_null \(native_faults.hpp:\d+\)'
        self.assertRegex(self.work("null"), report)
        self.assertNotIn("SIGSEGV", str(call(self.port, "/services/risky/work", {"fault": "null"})))
        for text in (cluster.logs(), cluster.must("events", "n1")):
            self.assertRegex(text, report)
            self.assertNotIn("confidential", text)
        for fault, cause in {**CAUSES, "null": "handling work.*write_to_null", "throw": "out_of_range"}.items():
            self.assertRegex(self.job("work", fault, {"fault": fault}, "put_aside"), cause)
        self.assertIn("hello", self.job("work", "sound", {}, "done"))

    def test_the_crash_of_a_node_is_reported_after_its_restart(self):
        cluster = self.start()
        for fault, function in (("null", "write_to_null"), ("overflow", "recurse")):
            until(lambda: call(self.port, "/services/plain/work")[0] == 200, "the node serves")
            call(self.port, "/services/plain/work", {"fault": fault})
            until(lambda: function in cluster.run("events", "n1").stdout, "the events have the report")
            for text in (cluster.logs(), next(cluster.home.glob("c/**/last-crash.txt")).read_text()):
                self.assertRegex(text, rf'{CAUSES[fault]}.*"plain" while handling lab::work, trace \w+; stack: .*{function} \(native_faults')
        self.assertIn("previous process crashed", cluster.status())

    def test_isolated_code_reaches_the_cluster_with_its_deadline_and_trace(self):
        cluster = self.start(3)
        until(lambda: call(self.port, "/keyed/tally/a/add", key="first")[0] == 200, "the key is served")
        trace, seconds_left = cluster.post("/services/risky/reach_out").split()
        self.assertLess(int(seconds_left), 60)
        self.assertEqual(cluster.post("/keyed/tally/a/add"), 4)
        self.assertRegex(cluster.logs(), rf"warn.* trace={trace} risky-\d: a logged line")
        self.assertRegex(cluster.logs(), r"risky-\d: a printed line")
        until(lambda: "hello" in cluster.must("jobs show", "from a process"), "the job is done")
        cluster.post("/workflows/work/w")
        until(lambda: "hello" in cluster.must("workflows show", "w"), "the workflow is done")
        self.job("work", "long", {"fault": "await stop"}, "running")
        cluster.must("jobs cancel", "long")
        until(lambda: "long" in cluster.must("keys list", "tally"), "the worker has seen its stop token", 30)

    def test_kill_ends_a_busy_process_whose_successor_needs_no_file(self):
        cluster = self.start()
        self.job("work", "endless", {"fault": "loop"}, "running")
        cluster.install(os.environ["APP"])
        for _ in range(2):
            for worker in ("work-1", "work-2"):
                until(lambda: cluster.run("kill", f"n1/app/jobs/{worker}").returncode == 0, "the worker is killed")
        self.job("work", "endless", {}, "put_aside")
        self.job("work", "next", {}, "done")

    def test_no_child_outlives_its_node(self):
        cluster = self.start(script=UNRULY)
        self.job("work", "endless", {"fault": "loop"}, "running")
        node = self.pids()[0]
        processes = [*children_of(node), cluster.post("/services/words/count_words", {"text": "start"})]
        self.assertGreater(len(processes), 10)
        for pid in processes:
            self.assertNotIn(str(cluster.home / "c"), " ".join(map(os.path.realpath, pathlib.Path(f"/proc/{pid}/fd").iterdir())))
        os.kill(processes[0], signal.SIGSTOP)
        os.kill(node, signal.SIGKILL)
        until(lambda: not any(map(is_running, processes)), "all have exited", 10)

    def test_the_python_example_serves_requests_and_jobs(self):
        os.environ["APP"] = os.path.abspath(os.environ["APP"])
        with contextlib.chdir(WORDS.parent):
            cluster = self.start(script=WORDS.name)
        self.assertEqual(cluster.post("/services/words/count_words", {"text": "a\nb ü \U0001f600"}), 4)
        self.assertEqual(call(self.port, "/services/words/count_words")[0], 400)
        self.assertIn("result: 2", self.job("count_words", "two", {"text": "a b"}, "done"))
        self.assertIn("there is no text", self.job("count_words", "none", {}, "put_aside"))
        self.assertIn("counting the words in 3 characters", cluster.logs())

    def test_an_unruly_program_fails_only_its_own_request(self):
        cluster = self.start(script=UNRULY, time_limit_ms=2000)
        grandchild = cluster.post("/services/words/count_words", {"text": "start"})
        for text, cause in {"exit": "exited with code 3", "print": "is not JSON", "sleep": "time limit", "wrong id": "does not have the id",
                            "wrong type": "does not match its type", "error": "the disk is full", "misspelt": "a field other than",
                            "x" * 500_000: "exited with code 1"}.items():
            self.assertEqual(call(self.port, "/services/words/count_words", {"text": text})[0], 504)
            self.assertIn(cause, cluster.logs())
            self.assertEqual(call(self.port, "/services/words/count_words"), (200, 1))
        self.assertFalse(is_running(grandchild))

    def test_a_node_says_which_slow_process_it_waits_for(self):
        with unittest.mock.patch.dict(os.environ, START_SECONDS="8"):
            cluster = self.start(script=UNRULY)
        self.assertIn('waits: the process "words-1" is not ready yet', cluster.logs())
        self.assertNotIn("not ready yet", cluster.status())

    def test_a_program_that_cannot_start_is_reported_and_gets_no_jobs(self):
        cluster = self.start(script="missing.py")
        until(lambda: "missing.py" in cluster.status(), "status names the cause")
        self.job("count_words", "waits", {}, "ready")
        self.job("work", "runs", {}, "done")
        self.assertIn("tries: 0", cluster.must("jobs show", "waits"))


if __name__ == "__main__":
    unittest.main()

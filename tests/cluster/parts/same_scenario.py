# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a test cluster and real processes give the same outcomes.
Method: one scenario drives the tutorial's shop over HTTP, as three processes (REAL) and in simulated_shop.cpp (SIMULATED)."""
import json
import os
import signal
import subprocess
import tempfile
import time
import unittest

from deployed import call
from nodes import HTTP, free_base, until

NODES = (1, 2, 3)
ADD = "/keyed/cart/ada/add"


class RealCluster:
    def __init__(self, test):
        self.folder = test.enterContext(tempfile.TemporaryDirectory())
        self.base = free_base()
        self.processes = {}
        for node in NODES:
            self.do("start", node)
            test.addCleanup(self.do, "kill", node)

    def request(self, method, node, path, body, key):
        return call(self.base + HTTP + node, path, body, key, method)

    def do(self, action, node):
        if action == "wait":
            time.sleep(0.1)
        elif action == "start":
            peers = ",".join(f"{peer}=127.0.0.1:{self.base + peer}" for peer in NODES if peer != node)
            options = ["--id", node, "--data", f"{self.folder}/{node}", "--listen", f"127.0.0.1:{self.base + node}", "--peers", peers,
                       "--monitor", "off", "--http-base-port", self.base + HTTP]
            self.processes[node] = subprocess.Popen([os.environ["REAL"], "node", *map(str, options)])
            until(lambda: self.request("GET", node, "/openapi.json", None, None)[0] == 200, "the node serves")
        else:
            signals = {"kill": signal.SIGKILL, "drain": signal.SIGTERM, "pause": signal.SIGSTOP, "resume": signal.SIGCONT}
            self.processes[node].send_signal(signals[action])
            if action in ("kill", "drain"):
                self.processes[node].wait(60)


class SimulatedCluster:
    def __init__(self, test):
        self.process = test.enterContext(subprocess.Popen([os.environ["SIMULATED"]], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))

    def request(self, method, node, path, body, key):
        status, text = self.do(method, node, path, json.dumps(body or {}, separators=(",", ":")), key or "").split(" ", 1)
        return int(status), text if status == "0" else json.loads(text)

    def do(self, *words):
        print(*words, file=self.process.stdin, flush=True)
        return self.process.stdout.readline()


def scenario(cluster):
    """Yields what a client sees that retries for as long as the cluster is unavailable."""

    def retry(node, path, body=None, key=None, method="POST"):
        for _ in range(300):
            status, answer = cluster.request(method, node, path, body, key)
            if status not in (503, 504):
                return status, answer if status else "no connection"
            cluster.do("wait", node)
        raise AssertionError(f"{path} stays unavailable")

    yield retry(1, "/services/pricer/quote", {"pieces": 4})
    yield retry(1, ADD, {"pieces": 2}, "first")
    yield retry(2, ADD, {"pieces": "two"})
    yield retry(3, "/jobs/parcel", {"order": "o-17"}, "o-17")[1]["id"]
    yield until(lambda: retry(2, "/jobs/parcel/o-17?wait_ms=5000", method="GET")[1].get("result"), "the job is done")
    cluster.do("kill", 1)
    yield retry(1, ADD)
    yield retry(2, ADD, {"pieces": 2}, "first")
    cluster.do("start", 1)
    cluster.do("pause", 2)
    yield retry(1, ADD, {"pieces": 3}, "second")
    cluster.do("resume", 2)
    yield retry(2, ADD, {"pieces": 3}, "second")
    cluster.do("drain", 3)
    yield retry(2, ADD, {"pieces": 4}, "third")
    for node in NODES:
        cluster.do("kill", node)
    for node in NODES:
        cluster.do("start", node)
    yield retry(3, "/jobs/parcel", {"order": "o-17"}, "o-17")
    yield retry(3, ADD, {"pieces": 1}, "fourth")


class SameScenario(unittest.TestCase):
    def test_real_and_simulated_nodes_agree(self):
        simulated = list(scenario(SimulatedCluster(self)))
        self.assertEqual(simulated[-1], (200, {"pieces": 10}))
        self.assertEqual(list(scenario(RealCluster(self))), simulated)


if __name__ == "__main__":
    unittest.main()

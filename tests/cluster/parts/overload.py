# SPDX-License-Identifier: BSD-3-Clause
"""Goal: ten times the load that real nodes can carry causes no election, no exit and no unbounded memory, and idle clients block nobody."""
import concurrent.futures
import contextlib
import json
import os
import pathlib
import re
import resource
import socket
import threading
import time
import unittest

from nodes import CLIENTS, Launched, say, sized, until
from notes import ask_all
from open_loop import Loaded

PROGRAMS = pathlib.Path(os.environ["OPEN_LOOP"]).parent
PARTS = PROGRAMS / "bulwark-parts"


def memory_of(pid, field):
    return int(re.findall(field + r":\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) * 1024


def status_line(port, request):
    return say(port, [request + " HTTP/1.1\r\nHost: localhost\r\n\r"], 5)[0]


class Overload(unittest.TestCase):
    @contextlib.contextmanager
    def compactions(self, cluster):
        """Runs one compaction after the other. The last one begins under the load, and must succeed after it."""
        ask_all(cluster, [f"P cold{key} 1 8000" for key in range(sized(500, 20_000))])
        has_ended, results = threading.Event(), []

        def compact():
            while not has_ended.is_set():
                results.append(cluster.run("compact", seconds=300))
                has_ended.wait(0.5)

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            compacting = pool.submit(compact)
            try:
                yield
            finally:
                has_ended.set()
            compacting.result()
        print("compactions:", [result.stdout.splitlines()[-3:] + [result.stderr] for result in results])
        self.assertEqual(results[-1].returncode, 0)

    def overload(self, name, *options, meanwhile=contextlib.nullcontext):
        # In the quick tier, other tests take the processors away for longer than a leader may be silent.
        cluster = self.enterContext(Loaded(PROGRAMS, name, *options, *sized(("--election-timeout-ms", 3000, "--timeout-ms", 3000), ())))
        capacity = cluster.capacity(1)

        def lives():
            return [(node["pid"], node["ballot"]) for node in cluster.nodes()]

        before = lives()
        with meanwhile(cluster):
            result = cluster.offer(10 * capacity, sized(4, 60))
        peak = max(memory_of(pid, "VmHWM") for pid, _ in before)
        print(f"{name}: capacity {capacity:.0f}, peak memory {peak >> 20} MiB, {result}")
        self.assertEqual(lives(), before)
        self.assertGreater(result["completed"], 0)
        self.assertLess(peak, 1500 << 20)
        until(cluster.serves, "the cluster serves again", sized(30, 10))

    def test_puts(self):
        self.overload("puts")

    def test_keyed_writes(self):
        self.overload("keyed writes")

    def test_keys_on_disk_during_compactions(self):
        self.overload("notes", "--keys-on-disk", "--storage-memory-mib", 100, meanwhile=self.compactions)

    def test_transfers(self):
        self.overload("transfers")

    def test_jobs(self):
        self.overload("jobs")

    def test_workflows(self):
        self.overload("workflows")

    def test_near_its_memory_limit_a_node_refuses_growth_until_data_is_deleted(self):
        cluster = self.enterContext(Launched(PARTS, 1))
        store, pid = cluster.base + CLIENTS + 1, json.loads(cluster.run("ps", "-o", "json").stdout)[0]["pid"]
        until(lambda: say(cluster.lines(1), ["K old"])[0] == ["1"], "the node serves")
        resource.prlimit(pid, resource.RLIMIT_DATA, (memory_of(pid, "VmData") + (400 << 20), resource.RLIM_INFINITY))
        keys = []
        while not (reply := say(store, [f"SETRANGE large{len(keys)} 900000 x"])[0][0]).startswith("-"):
            keys.append(f"large{len(keys)}")
        self.assertIn("near its memory limit", reply)
        self.assertGreater(len(keys), 100)
        for reply in say(cluster.lines(1), ["K new", "J job 1"])[0]:
            self.assertIn("near its memory limit", reply)
        with contextlib.ExitStack() as half_sent:
            for _ in range(200):
                with contextlib.suppress(ConnectionError):
                    half_sent.enter_context(socket.create_connection(("127.0.0.1", store))).sendall(b"*2\r\n$4\r\nECHO\r\n$1000000\r\n" + b"x" * 990_000)
            self.assertEqual(say(cluster.lines(1), ["G old"])[0], ["1"])
        self.assertNotIn("bad_alloc", cluster.run("logs", "n1").stdout)
        until(lambda: (status := cluster.run("status")).returncode == 1 and "refuses writes that add data" in status.stdout, "status says so")
        self.assertEqual(say(store, ["DEL " + " ".join(keys)])[0], [f":{len(keys)}\r"])
        until(lambda: say(cluster.lines(1), ["K new"])[0] == ["1"], "the node takes data again")
        until(lambda: cluster.run("status").returncode == 0, "the node is healthy")
        self.assertEqual(json.loads(cluster.run("ps", "-o", "json").stdout)[0]["pid"], pid)

    def test_idle_connections_block_neither_probes_nor_a_frontend(self):
        cluster = self.enterContext(Launched(PARTS, 1))
        monitor = int(pathlib.Path(cluster.folder.name, "c/n1/monitor.port").read_text())

        def connect(port, data=b""):
            connection = self.enterContext(socket.create_connection(("127.0.0.1", port)))
            with contextlib.suppress(ConnectionError):
                connection.sendall(data)

        for _ in range(100):
            connect(monitor)
        self.assertEqual(status_line(monitor, "GET /livez"), ["HTTP/1.1 200 OK\r"])
        for size in [1 << 20] * 256 + [1 << bits for bits in range(19, 5, -1)] * 2:
            connect(cluster.http(1), b"POST /services/echo/add HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n{" % size)
        self.assertEqual(status_line(cluster.http(1), "GET /openapi.json"), ["HTTP/1.1 200 OK\r"])
        # These clients do fill the buffers, and then stall.
        for size in [1 << 20] * 270 + [1 << bits for bits in range(19, 5, -1)] * 2:
            connect(cluster.http(1), b"POST /services/echo/add HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n" % size + b" " * (size - 1))
        time.sleep(1.2)
        self.assertEqual(status_line(cluster.http(1), "GET /openapi.json"), ["HTTP/1.1 200 OK\r"])


if __name__ == "__main__":
    unittest.main()

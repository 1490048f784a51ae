# SPDX-License-Identifier: BSD-3-Clause
"""Machines with an address and a home each, on which commands are typed; and clients that check what they are told."""
import collections
import contextlib
import json
import os
import pathlib
import random
import signal
import subprocess
import tempfile
import threading
import time
import unittest

from islands import Door, Network, address, within
from nodes import sized, until

# For tests in which no node falls silent, so that a busy machine does not cause an election.
LONG_TIMEOUTS = ("--election-timeout-ms", 5000, "--timeout-ms", 5000)


class Machines(unittest.TestCase):
    program = os.environ["BULWARK"]

    def setUp(self):
        self.network = Network()
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulwark-growing-")))
        self.processes = {}
        self.addCleanup(self.network.close)
        self.addCleanup(self.end_all)

    def run(self, result=None):
        self.result = result
        self.troubles = len(result.errors + result.failures)
        return super().run(result)

    def end_all(self):
        for machine in list(self.processes):
            self.stop(machine)
        if len(self.result.errors + self.result.failures) > self.troubles:
            for machine in self.network.places:
                print(f"--- machine {machine}\n{self.log(machine)[-2500:]}")

    def home(self, machine):
        return self.folder / str(machine)

    def data(self, machine):
        return self.home(machine) / ".local/state" / pathlib.Path(self.program).name / "node"

    def log(self, machine):
        file = self.home(machine) / "output"
        return file.read_text(errors="replace") if file.exists() else ""

    def begin(self, machine, words, environment=None, **streams):
        if machine not in self.network.places:
            self.network.add(machine)
        self.home(machine).mkdir(exist_ok=True)
        with within(self.network.places[machine]):
            return subprocess.Popen([self.program, *map(str, words)], env={"HOME": str(self.home(machine)), **(environment or {})}, text=True, **streams)

    def start(self, machine, *words, environment=None):
        """Without words: the node that is there."""
        self.home(machine).mkdir(exist_ok=True)
        with open(self.home(machine) / "output", "ab") as log:
            self.processes[machine] = self.begin(machine, words or ("node", "--data", self.data(machine)), environment, stdout=log, stderr=log)

    def stop(self, machine, how=signal.SIGKILL):
        process = self.processes.pop(machine)
        process.send_signal(how)
        return process.wait(30)

    def typed(self, machine, *words, code=0):
        """What it prints. `code`: None for any."""
        with self.begin(machine, words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            try:
                said = process.communicate(timeout=90)[0]
            finally:
                process.kill()
        self.assertIn(code, (None, process.returncode), f"{words[:2]}: {said}")
        return said

    def told(self, machine, *words):
        with contextlib.suppress(ValueError):
            return json.loads(self.typed(machine, *words, "-o", "json", code=None))
        return {}

    def page(self, machine, path, port=7300):
        with contextlib.suppress(OSError), Door(self.network.places[machine], port).connect(5) as one, one.makefile("rb") as reply:
            one.sendall(f"GET {path} HTTP/1.1\r\nHost: a\r\n\r\n".encode())
            return reply.read().decode()
        return ""

    def await_ready(self, *machines):
        for one in machines:
            until(lambda: self.page(one, "/readyz").startswith("HTTP/1.1 200"), f"machine {one} is ready", 30)

    def invitation(self, machine, *words):
        """The words of the line, without the program."""
        return self.typed(machine, "invite", *words).split()[1:]

    def join(self, machine, by, *words):
        self.start(machine, *self.invitation(by), *words)
        self.await_ready(machine)

    def found(self, count, *extra):
        """Machine N has nN."""
        self.start(1, "create", "shop", *extra)
        self.await_ready(1)
        for machine in range(2, count + 1):
            self.join(machine, 1, *extra)
        self.await_voters(1, min(5, (count - 1) | 1))

    def await_voters(self, machine, count, nodes=None):
        def is_so():
            told = self.told(machine, "voters")
            all_in = all(one["standing"] == "in" for one in told.get("nodes", ()))
            return all_in and len(told.get("voters", ())) == count and nodes in (None, len(told["nodes"])) and told

        return until(is_so, f"{count} vote", 40)

    def await_healthy(self, machine):
        try:
            until(lambda: self.told(machine, "status").get("verdict") == "healthy", "the cluster is healthy", 40)
        except AssertionError:
            print(self.typed(machine, "status", code=None))
            raise

    def leader(self, machine):
        return int(until(lambda: self.told(machine, "status").get("leader"), "somebody leads")[1:])

    def redis(self, machine, line):
        with Door(self.network.places[machine], 7100).connect(15) as one, one.makefile("rb") as reply:
            one.sendall(line.encode() + b"\r\n")
            return reply.readline().decode().strip()

    @contextlib.contextmanager
    def checked_load(self, may_fail=False):
        """Each client raises a counter of its own, at any machine that is ready; it must be told the next number."""
        is_over, counts, failures, wrong = threading.Event(), collections.Counter(), [], []

        def client(key):
            least = most = 0
            while not is_over.wait(sized(0.05, 0.01)) or (most != least and not wrong):
                machine = random.choice([*self.processes, 1])
                if not self.page(machine, "/readyz").startswith("HTTP/1.1 200"):
                    continue
                try:
                    told = self.redis(machine, f"INCR {key}")
                except ConnectionRefusedError:
                    continue
                except OSError as problem:
                    told = str(problem)
                most += 1
                if not told.startswith(":"):
                    failures.append(told)
                    continue
                if not least < int(told[1:]) <= most:
                    wrong.append((key, least, told, most))
                least = most = int(told[1:])
                counts[key] += 1

        clients = [threading.Thread(target=client, args=(f"c{time.monotonic_ns()}",), daemon=True) for _ in range(4)]
        for one in clients:
            one.start()
        try:
            yield
            until(lambda: len(counts) == len(clients) and min(counts.values()) > 10, "each client is served")
        finally:
            is_over.set()
            for one in clients:
                one.join(20)
        print(f"{sum(counts.values())} acknowledged, {len(failures)} failed, {len(wrong)} wrong")
        self.assertEqual((wrong, [] if may_fail else failures, [one for one in clients if one.is_alive()]), ([], [], []))


def door(machine):
    return f"{address(machine)}:7200"

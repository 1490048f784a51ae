# SPDX-License-Identifier: BSD-3-Clause
"""Simulates machines, each with an address and a home directory, and provides clients that check their replies."""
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

from islands import NamespacePort, Network, address, within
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
        self.addCleanup(self.stop_all)

    def run(self, result=None):
        self.result = result
        self.earlier_failures = len(result.errors + result.failures)
        return super().run(result)

    def stop_all(self):
        for machine in list(self.processes):
            self.stop(machine)
        if len(self.result.errors + self.result.failures) > self.earlier_failures:
            for machine in self.network.namespaces:
                print(f"--- machine {machine}\n{self.log(machine)[-2500:]}")

    def home(self, machine):
        return self.folder / str(machine)

    def data(self, machine):
        return self.home(machine) / ".local/state" / pathlib.Path(self.program).name / "node"

    def log(self, machine):
        file = self.home(machine) / "output"
        return file.read_text(errors="replace") if file.exists() else ""

    def spawn(self, machine, words, environment=None, **streams):
        if machine not in self.network.namespaces:
            self.network.add(machine)
        self.home(machine).mkdir(exist_ok=True)
        with within(self.network.namespaces[machine]):
            return subprocess.Popen([self.program, *map(str, words)], env={"HOME": str(self.home(machine)), **(environment or {})}, text=True, **streams)

    def start(self, machine, *words, environment=None):
        """Starts a long-running command. Without arguments, it starts the machine's existing node."""
        self.home(machine).mkdir(exist_ok=True)
        with open(self.home(machine) / "output", "ab") as log:
            self.processes[machine] = self.spawn(machine, words or ("node", "--data", self.data(machine)), environment, stdout=log, stderr=log)

    def stop(self, machine, signal_number=signal.SIGKILL):
        process = self.processes.pop(machine)
        process.send_signal(signal_number)
        return process.wait(30)

    def cli(self, machine, *words, code=0):
        """Runs a command and returns its output. `code` is the expected exit code; None accepts any."""
        with self.spawn(machine, words, stdout=subprocess.PIPE, stderr=subprocess.STDOUT) as process:
            try:
                output = process.communicate(timeout=90)[0]
            finally:
                process.kill()
        self.assertIn(code, (None, process.returncode), f"{words[:2]}: {output}")
        return output

    def cli_json(self, machine, *words):
        with contextlib.suppress(ValueError):
            return json.loads(self.cli(machine, *words, "-o", "json", code=None))
        return {}

    def http_get(self, machine, path, port=7300):
        with contextlib.suppress(OSError), NamespacePort(self.network.namespaces[machine], port).connect(5) as connection, connection.makefile("rb") as reply:
            connection.sendall(f"GET {path} HTTP/1.1\r\nHost: a\r\n\r\n".encode())
            return reply.read().decode()
        return ""

    def await_ready(self, *machines):
        for machine in machines:
            until(lambda: self.http_get(machine, "/readyz").startswith("HTTP/1.1 200"), f"machine {machine} is ready", 30)

    def invitation(self, machine, *words):
        """Returns the arguments of the command that `invite` prints."""
        return self.cli(machine, "invite", *words).split()[1:]

    def join(self, machine, inviter, *words):
        self.start(machine, *self.invitation(inviter), *words)
        self.await_ready(machine)

    def create_cluster(self, count, *extra):
        """Creates a cluster in which machine N runs node nN."""
        self.start(1, "create", "shop", *extra)
        self.await_ready(1)
        for machine in range(2, count + 1):
            self.join(machine, 1, *extra)
        self.await_voters(1, min(5, (count - 1) | 1))

    def await_voters(self, machine, count, nodes=None):
        def matching_status():
            status = self.cli_json(machine, "voters")
            all_in = all(node["standing"] == "in" for node in status.get("nodes", ()))
            return all_in and len(status.get("voters", ())) == count and nodes in (None, len(status["nodes"])) and status

        return until(matching_status, f"{count} vote", 40)

    def await_healthy(self, machine):
        try:
            until(lambda: self.cli_json(machine, "status").get("verdict") == "healthy", "the cluster is healthy", 40)
        except AssertionError:
            print(self.cli(machine, "status", code=None))
            raise

    def leader(self, machine):
        return int(until(lambda: self.cli_json(machine, "status").get("leader"), "somebody leads")[1:])

    def redis(self, machine, line):
        with NamespacePort(self.network.namespaces[machine], 7100).connect(15) as connection, connection.makefile("rb") as reply:
            connection.sendall(line.encode() + b"\r\n")
            return reply.readline().decode().strip()

    @contextlib.contextmanager
    def checked_load(self, may_fail=False):
        """Each client increments its own counter on any ready machine, and checks that it gets the next number."""
        is_over, counts, failures, wrong = threading.Event(), collections.Counter(), [], []

        def client(key):
            lowest = highest = 0
            while not is_over.wait(sized(0.05, 0.01)) or (highest != lowest and not wrong):
                machine = random.choice([*self.processes, 1])
                if not self.http_get(machine, "/readyz").startswith("HTTP/1.1 200"):
                    continue
                try:
                    reply = self.redis(machine, f"INCR {key}")
                except ConnectionRefusedError:
                    continue
                except OSError as problem:
                    reply = str(problem)
                highest += 1
                if not reply.startswith(":"):
                    failures.append(reply)
                    continue
                if not lowest < int(reply[1:]) <= highest:
                    wrong.append((key, lowest, reply, highest))
                lowest = highest = int(reply[1:])
                counts[key] += 1

        clients = [threading.Thread(target=client, args=(f"c{time.monotonic_ns()}",), daemon=True) for _ in range(4)]
        for thread in clients:
            thread.start()
        try:
            yield
            until(lambda: len(counts) == len(clients) and min(counts.values()) > 10, "each client is served")
        finally:
            is_over.set()
            for thread in clients:
                thread.join(20)
        print(f"{sum(counts.values())} acknowledged, {len(failures)} failed, {len(wrong)} wrong")
        self.assertEqual((wrong, [] if may_fail else failures, [thread for thread in clients if thread.is_alive()]), ([], [], []))


def admin_address(machine):
    return f"{address(machine)}:7200"

# SPDX-License-Identifier: BSD-3-Clause
"""Stores of three nodes on loopback, with a launcher and without, and clients that work on through faults."""
import contextlib
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import threading
import unittest

from nodes import CLIENTS, free_base, until

try:
    import redis
except ImportError:
    print("skipped: install python3-redis")
    sys.exit(77)

PROGRAM = os.environ["BULWARK"]
NODES = (1, 2, 3)
PATIENT = ("--election-timeout-ms", 5000, "--timeout-ms", 5000)  # a busy machine is not taken for a dead one
NOT_DONE = ("CLUSTERDOWN", "TRYAGAIN", "BUSY")


def is_of_a_fault(problem):
    """Whether dead and frozen nodes explain it."""
    if isinstance(problem, redis.AuthenticationError):
        return False
    return isinstance(problem, (redis.ConnectionError, redis.TimeoutError)) or str(problem).startswith((*NOT_DONE, "TIMEOUT"))


def served(action):
    """Its result, once no fault is in its way."""
    def attempt():
        try:
            return [action()]
        except redis.RedisError as problem:
            if not is_of_a_fault(problem):
                raise
        return None

    return until(attempt, "a node serves")[0]


def make_certificate(folder, name, *addresses):
    """Signed by itself. The files of the certificate and of its key."""
    files = folder / f"{name}.crt", folder / f"{name}.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", f"/CN={name}", "-addext", "subjectAltName=" + ",".join(f"IP:{one}" for one in ("127.0.0.1", *addresses)),
                    "-out", files[0], "-keyout", files[1]], check=True, capture_output=True)
    return files


class Store(contextlib.AbstractContextManager):
    def __init__(self, extra, program):
        self.extra, self.program, self.base = extra, program, free_base()
        self.temporary = tempfile.TemporaryDirectory(prefix="bulwark-store-")
        self.folder = pathlib.Path(self.temporary.name)
        self.login = {}  # options of all clients

    def port(self, node):
        return self.base + CLIENTS + node

    def client(self, node, **options):
        return redis.Redis("127.0.0.1", self.port(node), **{"socket_timeout": 20, "decode_responses": True, **self.login, **options})

    def await_serving(self, *nodes):
        for node in nodes or NODES:
            served(self.client(node).dbsize)

    def leader(self, among=NODES):
        def leads(node):
            with contextlib.suppress(redis.ConnectionError, redis.TimeoutError):
                return self.client(node, socket_timeout=1).role()[0] == "master"
            return False

        return until(lambda: next(filter(leads, among), None), "somebody leads")

    def logs(self):
        return "".join(one.read_text(errors="replace") for one in sorted(self.folder.glob("*.log")))


class Launched(Store):
    """By `up`, which starts again what is killed."""

    def __init__(self, *extra, program=PROGRAM, restore=None):
        super().__init__(extra, program)
        self.restore = ("--restore", restore) if restore else ()

    def __enter__(self):
        self.run("up", "--nodes", len(NODES), "--base-port", self.base, *self.restore, "--detach", "--", *self.extra)
        return self

    def __exit__(self, *_):
        self.run("down", code=None)
        self.temporary.cleanup()

    def run(self, command, *words, code=0):
        """What it prints. `code`: None for any."""
        line = [self.program, *command.split(), "--dir", self.folder, "--timeout", 5000, *words]
        done = subprocess.run(map(str, line), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
        assert code in (None, done.returncode), f"{command}: {done.stdout}{self.logs()[-3000:]}"
        return done.stdout

    def await_healthy(self):
        until(lambda: json.loads(self.run("status", "-o", "json", code=None)).get("verdict") == "healthy", "the cluster is healthy")

    def expect_equal_states(self):
        self.await_healthy()
        self.run("hash")


class Bare(Store):
    """What is killed stays dead until it is started. `environments` are by node."""

    def __init__(self, *extra, environments=None):
        super().__init__(extra, PROGRAM)
        self.environments, self.processes = environments or {}, {}

    def __enter__(self):
        for node in NODES:
            self.start(node)
        return self

    def __exit__(self, *_):
        for node in list(self.processes):
            self.kill(node)
        self.temporary.cleanup()

    def start(self, node):
        peers = ",".join(f"{other}=127.0.0.1:{self.base + other}" for other in NODES if other != node)
        line = [self.program, "node", "--id", node, "--listen", f"127.0.0.1:{self.base + node}", "--peers", peers,
                "--resp", f"127.0.0.1:{self.port(node)}", "--data", self.folder / f"n{node}", *self.extra]
        with open(self.folder / f"n{node}.log", "ab") as log:
            self.processes[node] = subprocess.Popen(map(str, line), stdout=log, stderr=log, env=self.environments.get(node))

    def kill(self, node):
        self.processes[node].kill()
        self.processes.pop(node).wait(30)

    @contextlib.contextmanager
    def frozen(self, node):
        self.processes[node].send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.processes[node].send_signal(signal.SIGCONT)


def others(node):
    return [one for one in NODES if one != node]


@contextlib.contextmanager
def repeating(*steps):
    """Each in a thread of its own, again and again. What one of them raises comes out in the end."""
    is_over, problems = threading.Event(), []

    def repeat(step):
        try:
            while not is_over.wait(0.002):
                step()
        except Exception as problem:
            problems.append(problem)

    threads = [threading.Thread(target=repeat, args=(one,)) for one in steps]
    for one in threads:
        one.start()
    try:
        yield
    finally:
        is_over.set()
        for one in threads:
            one.join()
        if problems:
            raise problems[0]


class StoreTest(unittest.TestCase):
    def scratch(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulwark-store-")))


def main():
    unittest.main(warnings="ignore")  # of connections that redis-py leaves to the collector

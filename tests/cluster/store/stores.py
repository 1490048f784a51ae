# SPDX-License-Identifier: BSD-3-Clause
"""Runs three-node stores on loopback, with or without a launcher, and provides clients that keep working through faults."""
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
    from redis.backoff import NoBackoff
    from redis.retry import Retry
except ImportError:
    print("skipped: install python3-redis")
    sys.exit(77)

PROGRAM = os.environ["BULWARK"]
NODES = (1, 2, 3)
LONG_TIMEOUTS = ("--election-timeout-ms", 5000, "--timeout-ms", 5000)  # A busy machine must not be mistaken for a dead one.
NOT_DONE = ("CLUSTERDOWN", "TRYAGAIN", "BUSY")

# The tests check these error codes, which newer versions of redis-py would remove from the text.
for error_code in (*NOT_DONE, "OOM", "WRONGPASS"):
    redis.connection.DefaultParser.EXCEPTION_CLASSES.pop(error_code, None)


def is_caused_by_fault(problem):
    """Returns whether a dead or frozen node explains the error."""
    if isinstance(problem, redis.AuthenticationError):
        return False
    return isinstance(problem, (redis.ConnectionError, redis.TimeoutError)) or str(problem).startswith((*NOT_DONE, "TIMEOUT"))


def served(action):
    """Retries the action while it fails because of a fault, and returns its result."""
    problems = []

    def attempt():
        try:
            return [action()]
        except redis.RedisError as problem:
            if not is_caused_by_fault(problem):
                raise
            problems[:] = [problem]
        return None

    try:
        return until(attempt, "a node serves")[0]
    except AssertionError as timeout:
        raise AssertionError(f"{timeout}; the last error was: {problems}") from None


def make_certificate(folder, name, *addresses):
    """Creates a self-signed certificate, and returns the paths of the certificate and its key."""
    files = folder / f"{name}.crt", folder / f"{name}.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2",
                    "-subj", f"/CN={name}", "-addext", "subjectAltName=" + ",".join(f"IP:{address}" for address in ("127.0.0.1", *addresses)),
                    "-out", files[0], "-keyout", files[1]], check=True, capture_output=True)
    return files


class Store(contextlib.AbstractContextManager):
    def __init__(self, extra, program):
        self.extra, self.program, self.base = extra, program, free_base()
        self.temporary = tempfile.TemporaryDirectory(prefix="bulwark-store-")
        self.folder = pathlib.Path(self.temporary.name)
        self.login = {}  # These options apply to all clients.

    def port(self, node):
        return self.base + CLIENTS + node

    def client(self, node, **options):
        # From version 6 on, redis-py would repeat a command whose outcome is unknown.
        defaults = {"socket_timeout": 20, "decode_responses": True, "retry": Retry(NoBackoff(), 0)}
        return redis.Redis("127.0.0.1", self.port(node), **{**defaults, **self.login, **options})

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
        return "".join(path.read_text(errors="replace") for path in sorted(self.folder.glob("*.log")))


class Launched(Store):
    """Starts the store with `up`, which restarts killed nodes."""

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
        """Runs a command and returns its output. `code` is the expected exit code; None accepts any."""
        line = [self.program, *command.split(), "--dir", self.folder, "--timeout", 5000, *words]
        result = subprocess.run(map(str, line), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
        assert code in (None, result.returncode), f"{command}: {result.stdout}{self.logs()[-3000:]}"
        return result.stdout

    def await_healthy(self):
        until(lambda: json.loads(self.run("status", "-o", "json", code=None)).get("verdict") == "healthy", "the cluster is healthy")

    def expect_equal_states(self):
        self.await_healthy()
        self.run("hash")


class Bare(Store):
    """Starts the nodes without a launcher, so killed nodes stay down. `environments` maps a node to its environment."""

    def __init__(self, *extra, environments=None):
        super().__init__(extra, PROGRAM)
        self.environments, self.processes = environments or {}, {}

    def __enter__(self):
        for node in NODES:
            self.start(node)
        return self

    def __exit__(self, *_):
        for node, process in self.processes.items():
            if process.poll() is not None:
                print(f"n{node} has exited with {process.returncode}:\n{self.log_of(node)[-2000:]}")
        for node in list(self.processes):
            self.kill(node)
        self.temporary.cleanup()

    def log_of(self, node):
        return (self.folder / f"n{node}.log").read_text(errors="replace")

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
    return [other for other in NODES if other != node]


@contextlib.contextmanager
def repeating(*steps):
    """Repeats each step in its own thread. The first exception of a step is raised at the end."""
    is_over, problems = threading.Event(), []

    def repeat(step):
        try:
            while not is_over.wait(0.002):
                step()
        except Exception as problem:
            problems.append(problem)

    threads = [threading.Thread(target=repeat, args=(step,)) for step in steps]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        is_over.set()
        for thread in threads:
            thread.join()
        if problems:
            raise problems[0]


class StoreTest(unittest.TestCase):
    def scratch(self):
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="bulwark-store-")))

    def redis_server(self, folder):
        """Starts a real Redis that keeps its files in the folder, and returns its port."""
        port = free_base() + CLIENTS + 1
        line = ["redis-server", "--port", str(port), "--bind", "127.0.0.1", "--dir", folder, "--save", ""]
        self.addCleanup(self.enterContext(subprocess.Popen(line, stdout=subprocess.DEVNULL)).kill)
        served(redis.Redis("127.0.0.1", port).ping)
        return port


def main():
    # redis-py leaves connections to the garbage collector, which warns about them.
    result = unittest.main(warnings="ignore", exit=False).result
    if not result.wasSuccessful():
        sys.exit(1)
    if len(result.skipped) == result.testsRun:
        sys.exit(77)  # Otherwise ctest would report a test that has not run as passed.

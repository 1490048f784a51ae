# SPDX-License-Identifier: BSD-3-Clause
"""A cluster whose program can be replaced, and HTTP clients for it."""
import concurrent.futures
import contextlib
import http.client
import json
import pathlib
import shutil
import threading
import time

from nodes import HTTP, Launched


def call(port, path, body=None, key=None, method="POST", seconds=15):
    """Returns the status and the body. The status is 0 if the connection failed. `port` may be a NamespacePort."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", getattr(port, "port", port), timeout=seconds)) as connection:
        try:
            if not isinstance(port, int):
                connection.sock = port.connect(seconds)
            connection.request(method, path, json.dumps(body or {}) if method == "POST" else None, {"Idempotency-Key": key} if key else {})
            response = connection.getresponse()
            return response.status, json.loads(response.read())
        except (OSError, http.client.HTTPException) as problem:
            return 0, str(problem)


def call_any(ports, first, path, body, key, retries_on=(0,), seconds=15):
    """Goes on to the next node for as long as the status is one of `retries_on`. Returns the body of the 200."""
    deadline = time.monotonic() + 90
    while True:
        status, answer = call(ports[first % len(ports)], path, body, key, seconds=seconds)
        if status == 200:
            return answer
        assert status in retries_on and time.monotonic() < deadline, f"{path}: {status} {answer}"
        first += 1
        time.sleep(0.05)


@contextlib.contextmanager
def load(request, clients, pause=0.02):
    """Each client calls request(client, sequence) with 1, 2, 3 and so on. Yields their counts. A client's failure is raised at the end."""
    is_over, counts = threading.Event(), [0] * clients

    def run(client):
        while not is_over.wait(pause):
            request(client, counts[client] + 1)
            counts[client] += 1

    with concurrent.futures.ThreadPoolExecutor(clients) as pool:
        running = [pool.submit(run, client) for client in range(clients)]
        try:
            yield counts
        finally:
            is_over.set()
        for client in running:
            client.result()


class Deployed(Launched):
    """In the options of the nodes, {home} stands for the test's folder."""

    def __init__(self, program, count, *options, backup=None):
        super().__init__(program, count)
        self.home = pathlib.Path(self.folder.name)
        self.program = self.home / "program"
        self.install(program)
        self.ports = [self.http(node) for node in range(1, count + 1)]
        self.up = [*(["--restore", backup] if backup else []), "--nodes", count, "--base-port", self.base, "--detach", "--",
                   "--monitor", "off", "--http-base-port", self.base + HTTP, *(option.format(home=self.home) for option in options)]

    def install(self, program):
        shutil.copy(program, self.home / "next").replace(self.program)

    def must(self, command, *words):
        result = self.run(command, *words)
        assert result.returncode == 0, f"{command}: {result.stdout}{result.stderr}"
        return result.stdout

    def post(self, path, body=None, key=None, node=1):
        return call_any(self.ports, node - 1, path, body, key, (0, 503, 504) if key else (0, 503))

    def status(self):
        return self.run("status", "-o", "json").stdout

    def logs(self):
        return "".join(path.read_text(errors="replace") for path in self.home.glob("c/n*.log"))

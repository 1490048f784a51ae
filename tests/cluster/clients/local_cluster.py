# SPDX-License-Identifier: BSD-3-Clause
"""A cluster of three nodes for tests with clients in other languages."""
import pathlib
import random
import socket
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "parts"))
from nodes import free_base  # noqa: E402


class Cluster:
    def __init__(self, program, base_port=None):
        base = base_port or free_base()
        self.program, self.client_port = program, base + 101
        self.folder = tempfile.TemporaryDirectory()
        self.run("up", "--nodes", "3", "--base-port", str(base), "-d")

    def run(self, *words):
        result = subprocess.run([self.program, *words, "--dir", self.folder.name + "/c"], capture_output=True, text=True)
        if result.returncode != 0:
            raise RuntimeError(f"{' '.join(words)}: {result.stdout}{result.stderr}")
        return result.stdout

    def fault(self, kind):
        """`restart` and `kill` act on the first node. `quorum` pauses the other nodes briefly."""
        if kind == "quorum":
            for node in ("n2", "n3"):
                self.run("pause", node)
            time.sleep(1.2 + random.random())
            for node in ("n2", "n3"):
                self.run("resume", node)
        else:
            self.run(kind, "n1")
        time.sleep(1.5)

    def values(self, keys):
        """Yields the number stored at each key, or 0 if the key is missing."""
        with socket.create_connection(("127.0.0.1", self.client_port), 10) as connection, connection.makefile("rb") as replies:
            for key in keys:
                connection.sendall(f"GET {key}\r\n".encode())
                size = int(replies.readline()[1:])
                yield int(replies.readline()) if size >= 0 else 0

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
        done = subprocess.run([self.program, *words, "--dir", self.folder.name + "/c"], capture_output=True, text=True)
        if done.returncode != 0:
            raise RuntimeError(f"{' '.join(words)}: {done.stdout}{done.stderr}")
        return done.stdout

    def fault(self, kind):
        """`restart` or `kill` of the first node, or `quorum`: the others stand still for a moment."""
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
        """The numbers that stand there; 0 where nothing does."""
        with socket.create_connection(("127.0.0.1", self.client_port), 10) as one, one.makefile("rb") as replies:
            for key in keys:
                one.sendall(f"GET {key}\r\n".encode())
                size = int(replies.readline()[1:])
                yield int(replies.readline()) if size >= 0 else 0

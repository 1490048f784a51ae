# SPDX-License-Identifier: BSD-3-Clause
"""Runs the nodes of an application on loopback, and provides a client for their line protocol."""
import atexit
import contextlib
import os
import random
import socket
import subprocess
import tempfile
import time

PEERS, CLIENTS, LINES, HTTP = 0, 100, 110, 120  # Node N listens at the base port plus one of these offsets plus N.
CLAIMS_MAX = 3  # No test or benchmark runs more clusters at a time.
claims = []


def sized(quick, full):
    """Chooses the size of a test: `quick` in tests/run, and `full` in tests/long."""
    return full if os.environ.get("BULWARK_TIER") == "long" else quick


def free_base():
    """Claims a block of ports. Listening at its first port keeps parallel tests out of the block, even while its nodes are down.
    tests/page/rig.mjs follows the same rule."""
    if len(claims) == CLAIMS_MAX:
        claims.pop(0).close()

    def claim_a_block():
        base = random.randrange(12000, 18000, 200)
        with contextlib.suppress(OSError), socket.create_server(("127.0.0.1", base)) as claim:
            for port in (base + kind + node for kind in (PEERS, CLIENTS, LINES, HTTP) for node in range(1, 10)):
                socket.create_server(("127.0.0.1", port)).close()
            claims.append(claim.dup())
            atexit.register(claims[-1].close)
            return base
        return None

    return until(claim_a_block, "a block of ports is free")


def until(condition, description, seconds=60):
    deadline, pause = time.monotonic() + seconds, 0.05
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {seconds} s: {description}")
        time.sleep(pause)
        pause = min(pause * 1.2, 0.25)  # Many checks start a process, which would take the processor from the nodes.
    return result


def say(port, lines, seconds=15):
    """Sends the lines. Returns the replies, and how the connection ended: "closed", "refused" or "broken". `port` may be a NamespacePort."""
    answers = []
    try:
        connection = socket.create_connection(("127.0.0.1", port), seconds) if isinstance(port, int) else port.connect(seconds)
        with connection, connection.makefile("rb") as replies:
            connection.sendall("".join(line + "\n" for line in lines).encode())
            while len(answers) < len(lines) and (reply := replies.readline()).endswith(b"\n"):
                answers.append(reply[:-1].decode())
    except ConnectionRefusedError:
        return answers, "refused"
    except OSError:
        return answers, "broken"
    return answers, "closed"


class Launched(contextlib.AbstractContextManager):
    """Starts a cluster with `up`, and passes the extra options to its nodes."""

    def __init__(self, program, count, *extra, http=True, lines=True):
        self.program, self.base = program, free_base()
        self.folder = tempfile.TemporaryDirectory(prefix="bulwark-parts-")
        ports = (["--lines-base-port", self.base + LINES] if lines else []) + (["--http-base-port", self.base + HTTP] if http else [])
        self.up = ["--nodes", count, "--base-port", self.base, "--detach", "--", *ports, *extra]

    def __enter__(self):
        result = self.run("up", *self.up, seconds=sized(120, 600) if "--restore" in self.up else 120)
        assert result.returncode == 0, result.stdout + result.stderr
        return self

    def __exit__(self, *_):
        self.run("down")
        self.folder.cleanup()

    def run(self, command, *words, seconds=120):
        line = [self.program, *command.split(), "--dir", self.folder.name + "/c", *map(str, words)]
        return subprocess.run(line, capture_output=True, text=True, timeout=seconds, check=False)

    def lines(self, node):
        return self.base + LINES + node

    def http(self, node):
        return self.base + HTTP + node

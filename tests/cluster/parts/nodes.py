# SPDX-License-Identifier: BSD-3-Clause
"""Nodes of an application on loopback, with or without a launcher, and a client of their lines."""
import contextlib
import pathlib
import random
import signal
import socket
import subprocess
import tempfile
import threading
import time

PEERS, CLIENTS, LINES, HTTP = 0, 100, 110, 120  # node N listens at a base plus one of these plus N


def free_base():
    while True:
        base = random.randrange(12000, 18000, 200)
        with contextlib.suppress(OSError):
            for port in (base + kind + node for kind in (PEERS, CLIENTS, LINES, HTTP) for node in range(1, 6)):
                with socket.socket() as one:
                    one.bind(("127.0.0.1", port))
            return base


def until(is_true, what, seconds=60):
    end = time.monotonic() + seconds
    while not (found := is_true()):
        if time.monotonic() > end:
            raise AssertionError(f"not within {seconds} s: {what}")
        time.sleep(0.05)
    return found


def say(port, lines, seconds=15):
    """The answers that came, and how the connection ended: "closed", "refused" or "broken"."""
    answers = []
    try:
        with socket.create_connection(("127.0.0.1", port), seconds) as one, one.makefile("rb") as replies:
            one.sendall("".join(line + "\n" for line in lines).encode())
            while len(answers) < len(lines) and (reply := replies.readline()).endswith(b"\n"):
                answers.append(reply[:-1].decode())
    except ConnectionRefusedError:
        return answers, "refused"
    except OSError:
        return answers, "broken"
    return answers, "closed"


class Cable:
    """Passes bytes between two nodes, unless it is cut: then they wait, as in a network that loses packets."""

    def __init__(self, port):
        self.port, self.is_whole = port, threading.Event()
        self.is_whole.set()
        self.door = socket.create_server(("127.0.0.1", 0))
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.connect, args=(self.door.accept()[0],), daemon=True).start()

    def connect(self, near):
        with contextlib.suppress(OSError), near, socket.create_connection(("127.0.0.1", self.port)) as far:
            for one in (near, far):
                one.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            back = threading.Thread(target=self.carry, args=(far, near), daemon=True)
            back.start()
            self.carry(near, far)
            back.join()

    def carry(self, source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 18):
                self.is_whole.wait()
                target.sendall(data)
        self.is_whole.wait()
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


class BareNodes(contextlib.AbstractContextManager):
    """Without a launcher: what is killed stays dead until it is started. Each reaches each by a cable."""

    def __init__(self, program, count, *extra):
        self.program, self.numbers, self.extra, self.base = program, range(1, count + 1), extra, free_base()
        self.folder = tempfile.TemporaryDirectory(prefix="bulwark-parts-")
        self.cables = {(a, b): Cable(self.base + PEERS + b) for a in self.numbers for b in self.numbers if a != b}
        self.processes = {}

    def __enter__(self):
        for node in self.numbers:
            self.start(node)
        return self

    def __exit__(self, kind, *_):
        for node in list(self.processes):
            self.kill(node)
        for one in self.cables.values():
            one.is_whole.set()
            one.door.close()
        for node in self.numbers if kind else ():
            print(f"--- n{node}\n{self.log(node)[-3000:]}")
        self.folder.cleanup()

    def log(self, node):
        return pathlib.Path(self.folder.name, f"{node}.log").read_text(errors="replace")

    def start(self, node):
        peers = ",".join(f"{b}=127.0.0.1:{one.door.getsockname()[1]}" for (a, b), one in self.cables.items() if a == node)
        line = [self.program, "node", "--id", node, "--listen", f"127.0.0.1:{self.base + PEERS + node}", "--peers", peers,
                "--data", f"{self.folder.name}/{node}", "--lines-base-port", self.base + LINES, *self.extra]
        with open(f"{self.folder.name}/{node}.log", "ab") as log:
            self.processes[node] = subprocess.Popen(map(str, line), stdout=log, stderr=log)

    def kill(self, node, how=signal.SIGKILL):
        self.processes[node].send_signal(how)
        return self.processes.pop(node).wait(30)

    def cut(self, node, is_cut=True):
        for ends, one in self.cables.items():
            if node in ends:
                one.is_whole.clear() if is_cut else one.is_whole.set()

    def lines(self, node):
        return self.base + LINES + node

    def ask(self, node, line):
        """Until that node answers it without an error."""
        return until(lambda: [one for one in say(self.lines(node), [line])[0] if not one.startswith("ERROR")], line)[0]


class Launched(contextlib.AbstractContextManager):
    """By `up`, with these options for its nodes."""

    def __init__(self, program, count, *extra, http=True):
        self.program, self.base = program, free_base()
        self.folder = tempfile.TemporaryDirectory(prefix="bulwark-parts-")
        ports = ["--lines-base-port", self.base + LINES] + (["--http-base-port", self.base + HTTP] if http else [])
        self.up = ["--nodes", count, "--base-port", self.base, "--detach", "--", *ports, *extra]

    def __enter__(self):
        done = self.run("up", *self.up)
        assert done.returncode == 0, done.stdout + done.stderr
        return self

    def __exit__(self, *_):
        self.run("down")
        self.folder.cleanup()

    def run(self, command, *words):
        line = [self.program, *command.split(), "--dir", self.folder.name + "/c", *map(str, words)]
        return subprocess.run(line, capture_output=True, text=True, timeout=120, check=False)

    def lines(self, node):
        return self.base + LINES + node

    def http(self, node):
        return self.base + HTTP + node

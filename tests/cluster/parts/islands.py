# SPDX-License-Identifier: BSD-3-Clause
"""Runs nodes without a launcher, each in its own network namespace. A bridge in another namespace connects them."""
import collections
import contextlib
import ctypes
import os
import pathlib
import signal
import socket
import subprocess
import tempfile
import unittest

from nodes import say, until

CLONE_NEWNET = 0x40000000
LIBC = ctypes.CDLL(None, use_errno=True)
NOWHERE = "02:00:00:00:00:ff"  # No interface has this MAC address, so frames sent to it are lost.


def must(result):
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def current_namespace():
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


@contextlib.contextmanager
def within(namespace):
    """Moves the calling thread into a network namespace, or into a new one if None is given."""
    original = current_namespace()
    try:
        must(LIBC.unshare(CLONE_NEWNET) if namespace is None else LIBC.setns(namespace, CLONE_NEWNET))
        yield
    finally:
        LIBC.setns(original, CLONE_NEWNET)
        os.close(original)


def new_namespace():
    with within(None):
        return current_namespace()


def ip(namespace, *lines):
    with within(namespace):
        subprocess.run(["ip", "-batch", "-"], input="\n".join(lines) + "\n", text=True, check=True)


def address(node):
    return f"10.77.0.{node}"


class NamespacePort(collections.namedtuple("NamespacePort", "namespace port")):
    """A port on the loopback of a namespace."""

    def connect(self, seconds):
        with within(self.namespace):
            return socket.create_connection(("127.0.0.1", self.port), seconds)


class Network:
    """Holds numbered network namespaces that are connected by a bridge."""

    def __init__(self):
        try:
            self.switch = new_namespace()
            ip(self.switch, "link add switch type bridge", "link set switch up")
        except (OSError, subprocess.CalledProcessError) as problem:
            raise unittest.SkipTest(f"network namespaces need root and iproute2: {problem}")
        self.namespaces = {}

    def add(self, number):
        namespace = self.namespaces[number] = new_namespace()
        ip(self.switch, f"link add port{number} type veth peer name eth0 netns /proc/{os.getpid()}/fd/{namespace}",
           f"link set port{number} master switch up")
        ip(namespace, "link set lo up", f"address add {address(number)}/24 dev eth0", "link set eth0 up")

    def close(self):
        for namespace in (self.switch, *self.namespaces.values()):
            os.close(namespace)


class Islands(Network, contextlib.AbstractContextManager):
    """The first `count` nodes are voters and start at once; the `spare` nodes do not start. Killed nodes are not restarted."""

    def __init__(self, program, count, *extra, spare=0):
        super().__init__()
        self.program, self.numbers, self.extra = program, range(1, count + 1), extra
        for node in range(1, count + spare + 1):
            self.add(node)
        self.folder = tempfile.TemporaryDirectory(prefix="bulwark-parts-")
        self.processes = {}

    def __enter__(self):
        for node in self.numbers:
            self.start(node)
        return self

    def __exit__(self, kind, *_):
        for node in list(self.processes):
            self.kill(node)
        for node in self.numbers if kind else ():
            print(f"--- n{node}\n{self.log(node)[-3000:]}")
        self.close()
        self.folder.cleanup()

    def log(self, node):
        return pathlib.Path(self.folder.name, f"{node}.log").read_text(errors="replace")

    def start(self, node):
        peers = ",".join(f"{other}={address(other)}:7000" for other in self.namespaces if other != node)
        line = [self.program, "node", "--id", node, "--listen", f"{address(node)}:7000", "--peers", peers, "--insecure",
                "--voters", ",".join(map(str, self.numbers)), "--data", f"{self.folder.name}/{node}", "--lines-port", 7100, *self.extra]
        with open(f"{self.folder.name}/{node}.log", "ab") as log, within(self.namespaces[node]):
            self.processes[node] = subprocess.Popen(map(str, line), stdout=log, stderr=log)

    def kill(self, node, signal_number=signal.SIGKILL):
        self.processes[node].send_signal(signal_number)
        return self.processes.pop(node).wait(30)

    def cut(self, node, is_cut=True):
        """Drops the node's packets in both directions, without resetting any connection."""
        def line(peer):
            return (f"neighbour replace {address(peer)} lladdr {NOWHERE} dev eth0 nud permanent" if is_cut else
                    f"neighbour delete {address(peer)} dev eth0")

        others = [other for other in self.namespaces if other != node]
        ip(self.namespaces[node], *map(line, others))
        for other in others:
            ip(self.namespaces[other], line(node))

    def lines(self, node):
        return NamespacePort(self.namespaces[node], 7100)

    def answers(self, node, line):
        """Returns a list with the node's reply, or an empty list if the request failed."""
        return [reply for reply in say(self.lines(node), [line])[0] if not reply.startswith("ERROR")]

    def ask(self, node, line):
        """Repeats the request until the node answers it without an error."""
        return self.wait(node, lambda: self.answers(node, line), f"answers {line}")[0]

    def wait(self, node, condition, description):
        """Works like until(), but a failure also shows the node's exit status and log."""
        try:
            return until(condition, f"n{node} {description}")
        except AssertionError as problem:
            status = self.processes[node].poll()
            problem.add_note(f"it {'runs' if status is None else f'has ended with {status}'}:\n{self.log(node)[-3000:]}")
            raise

# SPDX-License-Identifier: BSD-3-Clause
"""Nodes without a launcher, each in a network namespace of its own, with a cable to a switch in a further one."""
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
NOWHERE = "02:00:00:00:00:ff"  # the switch gives such a frame to all, and nobody takes it


def must(result):
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def present_namespace():
    return os.open("/proc/thread-self/ns/net", os.O_RDONLY)


@contextlib.contextmanager
def within(place):
    """For this thread. None: a new one."""
    home = present_namespace()
    try:
        must(LIBC.unshare(CLONE_NEWNET) if place is None else LIBC.setns(place, CLONE_NEWNET))
        yield
    finally:
        LIBC.setns(home, CLONE_NEWNET)
        os.close(home)


def new_namespace():
    with within(None):
        return present_namespace()


def ip(place, *lines):
    with within(place):
        subprocess.run(["ip", "-batch", "-"], input="\n".join(lines) + "\n", text=True, check=True)


def address(node):
    return f"10.77.0.{node}"


class Door(collections.namedtuple("Door", "place port")):
    """A port on the loopback of a namespace."""

    def connect(self, seconds):
        with within(self.place):
            return socket.create_connection(("127.0.0.1", self.port), seconds)


class Network:
    """Namespaces by their numbers."""

    def __init__(self):
        try:
            self.switch = new_namespace()
            ip(self.switch, "link add switch type bridge", "link set switch up")
        except (OSError, subprocess.CalledProcessError) as problem:
            raise unittest.SkipTest(f"network namespaces need root and iproute2: {problem}")
        self.places = {}

    def add(self, number):
        place = self.places[number] = new_namespace()
        ip(self.switch, f"link add port{number} type veth peer name eth0 netns /proc/{os.getpid()}/fd/{place}",
           f"link set port{number} master switch up")
        ip(place, "link set lo up", f"address add {address(number)}/24 dev eth0", "link set eth0 up")

    def close(self):
        for place in (self.switch, *self.places.values()):
            os.close(place)


class Islands(Network, contextlib.AbstractContextManager):
    """The first `count` vote and run at once; `spare` more have never run. What is killed stays dead until it is started."""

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
        peers = ",".join(f"{other}={address(other)}:7000" for other in self.places if other != node)
        line = [self.program, "node", "--id", node, "--listen", f"{address(node)}:7000", "--peers", peers, "--insecure",
                "--voters", ",".join(map(str, self.numbers)), "--data", f"{self.folder.name}/{node}", "--lines-port", 7100, *self.extra]
        with open(f"{self.folder.name}/{node}.log", "ab") as log, within(self.places[node]):
            self.processes[node] = subprocess.Popen(map(str, line), stdout=log, stderr=log)

    def kill(self, node, how=signal.SIGKILL):
        self.processes[node].send_signal(how)
        return self.processes.pop(node).wait(30)

    def cut(self, node, is_cut=True):
        """Its packets are lost, in both directions; no connection is reset."""
        def line(to):
            return (f"neighbour replace {address(to)} lladdr {NOWHERE} dev eth0 nud permanent" if is_cut else
                    f"neighbour delete {address(to)} dev eth0")

        others = [one for one in self.places if one != node]
        ip(self.places[node], *map(line, others))
        for one in others:
            ip(self.places[one], line(node))

    def lines(self, node):
        return Door(self.places[node], 7100)

    def answers(self, node, line):
        """Its answer, if it gives one without an error."""
        return [one for one in say(self.lines(node), [line])[0] if not one.startswith("ERROR")]

    def ask(self, node, line):
        """Until that node answers it without an error."""
        return self.wait(node, lambda: self.answers(node, line), f"answers {line}")[0]

    def wait(self, node, is_true, what):
        """As until(), and a failure tells what became of the node."""
        try:
            return until(is_true, f"n{node} {what}")
        except AssertionError as problem:
            status = self.processes[node].poll()
            problem.add_note(f"it {'runs' if status is None else f'has ended with {status}'}:\n{self.log(node)[-3000:]}")
            raise

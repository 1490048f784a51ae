# SPDX-License-Identifier: BSD-3-Clause
"""Offers each kind of request to three nodes with bulwark-open-loop. The overload tests and the benchmark share it."""
import collections
import contextlib
import json
import subprocess

from nodes import CLIENTS, LINES, Launched, say, until

Workload = collections.namedtuple("Workload", "program port line clients")
# That many clients, each with one request at a time, just about saturate the cluster.
WORKLOADS = {"puts": Workload("bulwark-parts", CLIENTS, "SET k% 0123456789abcdef", 2048),
             "keyed writes": Workload("bulwark-parts", LINES, "K k%", 1024),
             "transfers": Workload("bulwark-bank", LINES, "T t# a% b%", 256),
             "jobs": Workload("bulwark-parts", LINES, "J j# 1", 1024),
             "workflows": Workload("bulwark-bank", LINES, "W w#", 256)}
NOTE_WORKLOADS = {"notes": Workload("bulwark-notes", LINES, "P k% % 500", 1024),
                  "idempotent notes": Workload("bulwark-notes", LINES, "O k% % 16", 1024),
                  "orders": Workload("bulwark-indexed", LINES, "W plain k%", 1024)}
CONNECTIONS, DEPTH = 900, 64


class Loaded(Launched):
    def __init__(self, programs, name, *extra, count=3, http=False):
        self.programs, self.workload, self.count = programs, (WORKLOADS | NOTE_WORKLOADS)[name], count
        super().__init__(programs / self.workload.program, count, *extra, http=http)

    def __enter__(self):
        with contextlib.ExitStack() as running:
            super().__enter__()
            running.push(self)
            until(self.serves, "all nodes serve")
            running.pop_all()
        return self

    def ports(self):
        return [self.base + self.workload.port + node for node in range(1, self.count + 1)]

    def serves(self):
        """Returns whether 64 requests succeed at each node."""
        lines = [self.workload.line.replace("%", str(key)).replace("#", f"-{key}") for key in range(64)]
        replies = [reply for port in self.ports() for reply in say(port, lines)[0]]
        return len(replies) == 64 * self.count and not any(reply.startswith(("ERROR", "-")) for reply in replies)

    def offer(self, rate, seconds, warm_up=0, connections=CONNECTIONS, depth=DEPTH, ports=None):
        """Returns the requests a second that were completed, refused, failed and unsent, and the waits of the completed ones."""
        command = [self.programs / "bulwark-open-loop", "--line", self.workload.line, "--rate", int(rate), "--seconds", seconds, "--warm-up", warm_up,
                   "--connections", connections, "--depth", depth, "--ports", *(ports or self.ports())]
        return json.loads(subprocess.check_output(list(map(str, command))))

    def capacity(self, seconds=2):
        return self.offer(0, seconds, 1, self.workload.clients // 16, 16)["completed"]

    def nodes(self):
        return json.loads(self.run("ps", "-o", "json").stdout)

# SPDX-License-Identifier: BSD-3-Clause
"""Makes real machines slow instead of dead. Each fault is one call, and lasts until its `with` block ends."""
import contextlib
import os
import pathlib
import subprocess

from islands import NOWHERE, address, ip, within
from machines import Machines
from sick_processes import freezes, slow_syncs


class SlowMachines(Machines):
    def start(self, machine, *words, environment=None):
        shim = {"LD_PRELOAD": os.environ["SYNC_SHIM"], "SYNC_DELAYS": str(self.home(machine))}
        super().start(machine, *words, environment=shim | (environment or {}))

    @contextlib.contextmanager
    def slow_link(self, machine, rate):
        """Limits what the machine sends and what it receives to a rate such as "20mbit"."""
        def shape(verb, *words):
            for namespace, device in ((self.network.namespaces[machine], "eth0"), (self.network.switch, f"port{machine}")):
                with within(namespace):
                    subprocess.run(["tc", "qdisc", verb, "dev", device, "root", *words], check=True)

        shape("add", "tbf", "rate", rate, "burst", "64kb", "latency", "50ms")
        try:
            yield
        finally:
            shape("del")

    @contextlib.contextmanager
    def broken_link(self, first, second):
        ends = ((first, second), (second, first))
        for machine, peer in ends:
            ip(self.network.namespaces[machine], f"neighbour replace {address(peer)} lladdr {NOWHERE} dev eth0 nud permanent")
        try:
            yield
        finally:
            for machine, peer in ends:
                ip(self.network.namespaces[machine], f"neighbour delete {address(peer)} dev eth0")

    def slow_disk(self, machine, sync_ms):
        return slow_syncs(self.home(machine), self.processes[machine].pid, sync_ms)

    def hung_disk(self, machine):
        return self.slow_disk(machine, 3_600_000)

    def slow_node(self, machine):
        """Lets the process run for a tenth of the time."""
        return freezes(self.processes[machine].pid, 0.09, 0.01)

    def flapping_node(self, machine, frozen, running):
        return freezes(self.processes[machine].pid, frozen, running)

    def bytes_sent(self):
        devices = (pathlib.Path(f"/proc/{process.pid}/net/dev").read_text() for process in self.processes.values())
        return sum(int(line.split()[9]) for text in devices for line in text.splitlines() if "eth0:" in line)

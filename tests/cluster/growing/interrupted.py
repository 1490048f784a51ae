# SPDX-License-Identifier: BSD-3-Clause
"""Goal: whichever node is killed at whichever step of joining, moving or leaving, each node ends up fully in or out of the cluster.
Method: under a checked load, the affected node or the leader is killed as soon as a step shows in a file or a log."""
import contextlib
import json
import subprocess
import time
import unittest

from islands import address, ip
from machines import Machines
from nodes import sized, until

JOINING, IN, LEAVING, RELEASED = range(4)


class Interrupted(Machines):
    def known(self, machine):
        with contextlib.suppress(OSError):
            return dict(json.loads((self.data(machine) / "node.json").read_text())["known"]["nodes"])
        return {}

    def kill_at(self, step, victim, arguments=()):
        """Kills the victim once the step is reached, and restarts it with the given arguments."""
        deadline = time.monotonic() + 30
        while not step():
            self.assertLess(time.monotonic(), deadline, "the step does not come")
            time.sleep(sized(0.002, 0.0005))
        self.stop(victim)
        self.start(victim, *arguments)

    def run_steps(self, kill_leader):
        self.create_cluster(4)
        self.cli(1, "voters", 3)
        steps = sized((0, 2) if kill_leader else (1, 3), range(4))  # In the quick tier, the two tests share the steps.
        with self.checked_load(may_fail=True):
            for new, step in enumerate(steps, 5):
                self.replace_node(new, step, kill_leader)
        self.assertIn("all reported states are equal", self.cli(new, "hash"))

    def replace_node(self, new, step, kill_leader):
        """Adds and moves one node, and retires another. A node that retries its join keeps its number, so the numbers have no gaps."""
        old, watcher = new - 4, new - 1
        leader = self.leader(watcher)
        line = self.invitation(leader)
        self.start(new, *line)
        joining = [lambda: (self.data(new) / "tls/own.crt").exists(), lambda: new in self.known(watcher),
                   lambda: self.known(new), lambda: self.known(watcher).get(new, {}).get("is") == IN]
        self.kill_at(joining[step], *((leader,) if kill_leader else (new, line)))
        self.await_ready(*self.processes)
        self.await_voters(watcher, 3, 5)

        leader = self.leader(watcher)
        self.stop(new)
        before = self.log(new)
        ip(self.network.namespaces[new], "address flush dev eth0", f"address add {address(new + 100)}/24 dev eth0")
        self.start(new)
        moving = [lambda: True, lambda: self.known(new)[new]["at"]["version"] > 1, lambda: self.known(watcher)[new]["at"]["version"] > 1,
                  lambda: "follows" in self.log(new)[len(before):]]
        self.kill_at(moving[step], leader if kill_leader and leader in self.processes else new)
        self.await_ready(*self.processes)

        leader = self.leader(watcher)
        before = self.log(watcher)
        leaving = [lambda: self.known(watcher).get(old, {"is": RELEASED})["is"] >= LEAVING,
                   lambda: "the group is" in self.log(watcher)[len(before):],
                   lambda: self.known(watcher).get(old, {"is": RELEASED})["is"] == RELEASED, lambda: old not in self.known(watcher)]
        with self.spawn(new, ("retire", f"n{old}"), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
            self.kill_at(leaving[step], leader if kill_leader else old)
        self.assertEqual([node["id"] for node in self.await_voters(new, 3, 4)["nodes"]], [f"n{node}" for node in range(old + 1, new + 1)])
        self.assertIn(self.processes.pop(old).wait(30), (0, 73))
        self.await_healthy(new)
        until(lambda: all(sorted(self.known(node)) == list(range(old + 1, new + 1)) for node in self.processes), "all have the same list")

    def test_the_node_concerned_is_killed_at_each_step(self):
        self.run_steps(kill_leader=False)

    def test_the_leader_is_killed_at_each_step(self):
        self.run_steps(kill_leader=True)


if __name__ == "__main__":
    unittest.main()

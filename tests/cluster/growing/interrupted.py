# SPDX-License-Identifier: BSD-3-Clause
"""Goal: whoever is killed at whichever step of joining, moving and leaving, each node is in or out in the end.
Method: kill -9 as soon as a step shows in a file or a log, of the node concerned or of the leader, under a checked load."""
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

    def kill_at(self, step, victim, again=()):
        """And starts it again, by these words."""
        end = time.monotonic() + 30
        while not step():
            self.assertLess(time.monotonic(), end, "the step does not come")
            time.sleep(sized(0.002, 0.0005))
        self.stop(victim)
        self.start(victim, *again)

    def go_through(self, of_leader):
        self.found(4)
        self.typed(1, "voters", 3)
        steps = sized((0, 2) if of_leader else (1, 3), range(4))  # In the quick tier, the two tests share the steps.
        with self.checked_load(may_fail=True):
            for new, step in enumerate(steps, 5):
                self.one_comes_and_one_goes(new, step, of_leader)
        self.assertIn("all states that were told are equal", self.typed(new, "hash"))

    def one_comes_and_one_goes(self, new, step, of_leader):
        """Numbers have no gap: one that tries again gets the same."""
        old, watcher = new - 4, new - 1
        leader = self.leader(watcher)
        line = self.invitation(leader)
        self.start(new, *line)
        joining = [lambda: (self.data(new) / "tls/own.crt").exists(), lambda: new in self.known(watcher),
                   lambda: self.known(new), lambda: self.known(watcher).get(new, {}).get("is") == IN]
        self.kill_at(joining[step], *((leader,) if of_leader else (new, line)))
        self.await_ready(*self.processes)
        self.await_voters(watcher, 3, 5)

        leader = self.leader(watcher)
        self.stop(new)
        before = self.log(new)
        ip(self.network.places[new], "address flush dev eth0", f"address add {address(new + 100)}/24 dev eth0")
        self.start(new)
        moving = [lambda: True, lambda: self.known(new)[new]["at"]["version"] > 1, lambda: self.known(watcher)[new]["at"]["version"] > 1,
                  lambda: "follows" in self.log(new)[len(before):]]
        self.kill_at(moving[step], leader if of_leader and leader in self.processes else new)
        self.await_ready(*self.processes)

        leader = self.leader(watcher)
        before = self.log(watcher)
        leaving = [lambda: self.known(watcher).get(old, {"is": RELEASED})["is"] >= LEAVING,
                   lambda: "the group is" in self.log(watcher)[len(before):],
                   lambda: self.known(watcher).get(old, {"is": RELEASED})["is"] == RELEASED, lambda: old not in self.known(watcher)]
        with self.begin(new, ("retire", f"n{old}"), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL):
            self.kill_at(leaving[step], leader if of_leader else old)
        self.assertEqual([one["id"] for one in self.await_voters(new, 3, 4)["nodes"]], [f"n{one}" for one in range(old + 1, new + 1)])
        self.assertIn(self.processes.pop(old).wait(30), (0, 73))
        self.await_healthy(new)
        until(lambda: all(sorted(self.known(one)) == list(range(old + 1, new + 1)) for one in self.processes), "all have the same list")

    def test_the_node_concerned_is_killed_at_each_step(self):
        self.go_through(of_leader=False)

    def test_the_leader_is_killed_at_each_step(self):
        self.go_through(of_leader=True)


if __name__ == "__main__":
    unittest.main()

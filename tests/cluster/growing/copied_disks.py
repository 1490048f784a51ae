# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a cloned or rolled-back disk loses no acknowledged write, `status` says what happened, and moving a cluster still works.
Method: data directories are copied between machines in network namespaces."""
import shutil
import signal
import subprocess
import time
import unittest

from islands import address
from machines import LONG_TIMEOUTS, Machines
from nodes import until


class CopiedDisks(Machines):
    def copy_disk(self, source, target):
        shutil.rmtree(self.data(target), ignore_errors=True)
        self.data(target).parent.mkdir(parents=True, exist_ok=True)
        subprocess.run(["cp", "-a", "--sparse=always", self.data(source), self.data(target)], check=True)

    def await_status(self, machine, text):
        until(lambda: text in self.cli(machine, "status", code=None), f"status says: {text}", 30)

    def write(self, machine, key):
        until(lambda: self.redis(machine, f"SET {key} yes") == "+OK", "a write succeeds", 30)

    def expect_one_clone_to_stop(self, original):
        self.create_cluster(3, *LONG_TIMEOUTS)
        self.stop(original, signal.SIGTERM)
        self.copy_disk(original, 4)
        self.start(4)
        until(lambda: self.http_get(4, "/livez"), "the clone runs")
        self.start(original)
        loser = until(lambda: next((machine for machine in (original, 4) if self.processes[machine].poll()), None), "a clone stops", 40)
        self.assertEqual(self.stop(loser), 73)
        self.assertIn(f"another process runs as n{original}", self.log(loser))
        self.await_status(2, f"two processes ran as n{original}")
        self.await_healthy(2)
        self.await_ready(*self.processes)
        until(lambda: all(node["role"] != "learner" for node in self.cli_json(2, "ps")), "the survivor votes")
        self.stop(2)
        for machine in self.processes:
            self.write(machine, "after")

    def test_a_clone_of_a_node_that_dials(self):
        self.expect_one_clone_to_stop(3)

    def test_a_clone_of_a_node_that_is_dialled(self):
        self.expect_one_clone_to_stop(1)

    def test_a_snapshot_of_a_running_machine_does_not_outvote_a_later_write(self):
        self.create_cluster(3, *LONG_TIMEOUTS)
        self.processes[3].send_signal(signal.SIGSTOP)
        self.copy_disk(3, 4)
        self.processes[3].send_signal(signal.SIGCONT)
        for _ in range(5):  # The peers store the position of a disk within about two seconds.
            self.write(3, "earlier")
            time.sleep(1)
        self.stop(2)
        self.write(1, "paid")
        self.stop(1)
        self.stop(3)
        self.copy_disk(4, 3)
        self.start(2)
        self.start(3)
        self.await_status(2, "n3 started from an older copy of its disk")
        self.await_status(2, "n3 lost its data")
        self.assertRegex(self.redis(2, "EXISTS paid"), "^-CLUSTERDOWN")
        self.start(1)
        self.await_healthy(2)
        self.write(3, "later")
        self.assertEqual(self.redis(3, "EXISTS paid"), ":1")

    def test_a_stopped_cluster_moves(self):
        self.create_cluster(3, *LONG_TIMEOUTS)
        self.write(1, "paid")
        for machine in (1, 2, 3):
            self.stop(machine)
        for machine in (4, 5, 6):
            self.copy_disk(machine - 3, machine)
            self.start(machine, "node", "--join", f"{address(4)}, {address(5)}")
        self.await_ready(4, 5, 6)
        self.assertEqual(self.redis(6, "EXISTS paid"), ":1")
        self.assertNotIn("older copy", "".join(map(self.log, (4, 5, 6))))


if __name__ == "__main__":
    unittest.main()

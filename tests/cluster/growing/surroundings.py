# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a wrong clock, a full disk, limits and missing permissions are named, and heal by themselves where they can.
Method: real nodes under a moved clock, on a small file system, under rlimits and on a terminal."""
import contextlib
import ctypes
import fcntl
import os
import pty
import re
import resource
import struct
import subprocess
import termios
import unittest

from islands import must
from machines import Machines
from nodes import until

CLONE_NEWNS = 0x20000


class Surroundings(Machines):
    def metric(self, name):
        return float(re.search(rf"^bulwark_{name}{{.*}} (\S+)$", self.http_get(1, "/metrics"), re.M)[1])

    def test_a_node_starts_after_its_clock_was_wrong(self):
        self.cli(1, "create", "shop", "--client-tls", "--no-start")
        for days in (70, 0, -2, 0, 5000, 0):
            (self.folder / "clock").write_bytes(struct.pack("q", days * 86400 * 10**9))
            self.start(1, environment={"LD_PRELOAD": os.environ["CLOCK_SHIM"], "MOVED_CLOCK": str(self.folder / "clock")})
            self.await_ready(1)
            self.stop(1)
        self.cli(1, "certificate", "show", self.data(1) / "clients.crt")

    def test_a_node_waits_on_a_full_disk_or_exits_to_be_retried(self):
        must(ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS))
        self.data(1).mkdir(parents=True)
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=150m", "none", self.data(1)], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.data(1)], check=True)
        self.create_cluster(1)
        self.assertEqual(self.metric("disk_size_bytes"), 150 << 20)
        self.stop(1)
        with contextlib.suppress(OSError):
            (self.data(1) / "filler").write_bytes(bytes(150 << 20))
        self.assertIn("No space left", self.cli(1, "node", "--zone", "changed", code=74))
        self.start(1)
        until(lambda: "the disk is" in self.log(1), "it names the disk")
        (self.data(1) / "filler").unlink()
        self.await_ready(1)

    def test_scripts_run_near_a_memory_limit_and_status_warns(self):
        self.create_cluster(1)
        pid = self.processes[1].pid
        with open(f"/proc/{pid}/statm") as sizes:
            limit = int(sizes.read().split()[0]) * resource.getpagesize() * 6 // 5
        resource.prlimit(pid, resource.RLIMIT_AS, (limit, limit))
        self.assertEqual(self.redis(1, "EVAL 'return 7' 0"), ":7")
        until(lambda: "that ulimit -v allows" in self.cli(1, "status", code=None), "status warns")
        self.assertEqual(self.metric("memory_limit_bytes"), limit)
        self.assertGreater(self.metric("fsync_seconds_total"), 0)

    def test_an_unfit_directory_is_refused_with_the_cause(self):
        self.cli(1, "create", "shop", "--no-start")
        (self.data(1) / "architecture").write_text("vax\n")
        self.assertIn("was written on vax", self.cli(1, "node", code=73))
        self.data(1).chmod(0)
        self.addCleanup(self.data(1).chmod, 0o700)
        without_privileges = ["setpriv", "--bounding-set=-all", "--inh-caps=-all", self.program, "node", "--data", self.data(1)]
        self.assertIn("Permission denied", subprocess.run(without_privileges, capture_output=True, text=True, timeout=30, check=False).stderr)

    def test_top_cuts_no_word_and_quits_on_q(self):
        self.create_cluster(1)
        keyboard, terminal = pty.openpty()
        before = termios.tcgetattr(terminal)
        row = next(line for line in self.cli(1, "ps", "--timeout", 5000).splitlines() if "7100" in line)
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", 40, row.index("7100") + 2, 0, 0))
        with self.spawn(1, ["top", "--timeout", 5000], stdin=terminal, stdout=terminal) as top:
            screen = b""
            while b"\x1b[J" not in screen:
                screen += os.read(keyboard, 65536)
            os.write(keyboard, b"q")
            self.assertEqual(top.wait(30), 0)
        self.assertIn("…", screen.decode())
        self.assertNotIn("127.0.0.1", screen.decode())
        self.assertEqual(termios.tcgetattr(terminal), before)


if __name__ == "__main__":
    unittest.main()

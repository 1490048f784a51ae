# SPDX-License-Identifier: BSD-3-Clause
"""Gives each node of bulwark-notes a real memory limit, as a container does. It includes the page cache."""
import contextlib
import os
import pathlib
import re

from nodes import until

MOUNT = pathlib.Path("/sys/fs/cgroup")
OWN_VERSION_1 = re.findall(r":memory:/(.*)", pathlib.Path("/proc/self/cgroup").read_text())
# In version 2, only the root can have both processes and limited subgroups.
PARENT = MOUNT / "memory" / OWN_VERSION_1[0] if OWN_VERSION_1 else MOUNT
LIMIT, EVENTS = ("memory.limit_in_bytes", "memory.oom_control") if OWN_VERSION_1 else ("memory.max", "memory.events")


class MemoryCgroups(contextlib.AbstractContextManager):
    """All runs of the program are limited while this is entered."""

    def __init__(self, limit):
        self.limit, self.top = limit, PARENT / f"bulwark-test-{os.getpid()}"
        self.groups = [self.top / name for name in ("1", "2", "3", "commands")]

    @staticmethod
    def are_available():
        controllers = PARENT / "cgroup.subtree_control"
        return os.access(PARENT, os.W_OK) and (bool(OWN_VERSION_1) or controllers.exists() and "memory" in controllers.read_text())

    def __enter__(self):
        self.top.mkdir()
        if not OWN_VERSION_1:
            (self.top / "cgroup.subtree_control").write_text("+memory")
        for group in self.groups:
            group.mkdir()
            (group / LIMIT).write_text(str(self.limit))
        os.environ["NOTES_CGROUPS"] = str(self.top)
        return self

    def __exit__(self, *_):
        del os.environ["NOTES_CGROUPS"]
        for group in *self.groups, self.top:
            until(lambda: not (group / "cgroup.procs").read_text(), "the processes have ended")
            group.rmdir()

    def kills(self):
        """Returns how many processes the kernel has killed for lack of memory."""
        return sum(int(re.findall(r"oom_kill (\d+)", (group / EVENTS).read_text())[0]) for group in self.groups)

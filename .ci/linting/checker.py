# SPDX-License-Identifier: BSD-3-Clause
"""The interface between .ci/lint and the tools that it runs."""
import abc
import dataclasses
import functools
import pathlib
import shutil
import subprocess
import sys


@dataclasses.dataclass
class Findings:
    text: str = ""
    files: list[str] = dataclasses.field(default_factory=list)  # the files that did not pass


def run_tool(command: list[str], names: list[str]) -> Findings:
    """Blames all the named files if the command fails."""
    result = subprocess.run(command, capture_output=True, text=True)
    if result.returncode == 0:
        return Findings()
    return Findings(result.stdout or result.stderr or f"{command[0]} exited with {result.returncode}.", names)


class Checker(abc.ABC):
    name: str
    program: str
    is_slow = False  # Only slow checkers leave a backlog.

    @abc.abstractmethod
    def applies_to(self, name: str) -> bool:
        """Tells whether this checker reads such a file."""

    @abc.abstractmethod
    def check(self, names: list[str]) -> Findings:
        """Checks one batch. Several threads call this at the same time."""

    @abc.abstractmethod
    def settings(self) -> str:
        """Returns what decides a result, apart from the file itself and the version of the tool."""

    def batches(self, names: list[str]) -> list[list[str]]:
        return [[name] for name in names]

    @functools.cached_property
    def fingerprint(self) -> str:
        if not shutil.which(self.program):
            sys.exit(f"{self.program} is not installed. Install it, or pass --skip {self.name}.")
        version = subprocess.check_output([self.program, "--version"], text=True).splitlines()[0]
        return "\n".join([self.name, version, self.settings()])


def contents_of(*names: str) -> str:
    return "\n".join(pathlib.Path(name).read_text("utf-8") for name in names)

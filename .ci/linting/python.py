# SPDX-License-Identifier: BSD-3-Clause
"""The checkers for Python."""
from .checker import Checker, Findings, contents_of, run_tool


def is_python(name: str) -> bool:
    if name.endswith(".py"):
        return True
    with open(name, "rb") as file:
        first_line = file.readline(100)
    return first_line.startswith(b"#!") and b"python" in first_line


class Flake8(Checker):
    name = program = "flake8"

    def applies_to(self, name: str) -> bool:
        return is_python(name)

    def settings(self) -> str:
        return contents_of(".flake8")

    def check(self, names: list[str]) -> Findings:
        return run_tool([self.program, *names], names)


class Mypy(Checker):
    name = program = "mypy"

    def __init__(self, files: list[str]) -> None:
        self.modules = sorted(name for name in files if name.endswith(".py") and self.applies_to(name))

    def applies_to(self, name: str) -> bool:
        return not name.startswith("tests/") and is_python(name)

    def settings(self) -> str:
        return contents_of(".mypy.ini", *self.modules)  # A changed module can break the scripts that import it.

    def check(self, names: list[str]) -> Findings:
        return run_tool([self.program, *names], names)

# SPDX-License-Identifier: BSD-3-Clause
"""The checkers for C++."""
import functools
import json
import os
import pathlib
import re
import shlex
import subprocess

from .checker import Checker, Findings, contents_of, run_tool

CAF = os.environ.get("BULWARK_CAF") or "0.17"
FOLDER = "build/lint" if CAF == "0.17" else "build/lint-caf1"
FOR_OTHER_CAF = re.compile("/(caf|compat)_1" if CAF == "0.17" else "/(caf|compat)_0_17")
FILES_PER_BATCH = 24
# Limits how far the static analyzer follows the paths through one function. Without the limit, it takes most of clang-tidy's time.
ANALYZER_LIMIT = ["-Xclang", "-analyzer-config", "-Xclang", "max-nodes=10000"]


@functools.cache
def compile_commands() -> dict[str, list[str]]:
    """Maps each source to its compiler command. clang-tidy cannot read GCC's precompiled headers, so they are turned off."""
    subprocess.run(["cmake", "--preset", "release", "-B", FOLDER, "-D", "CMAKE_UNITY_BUILD=OFF", "-D", f"BULWARK_CAF={CAF}",
                    "-D", "CMAKE_DISABLE_PRECOMPILE_HEADERS=ON"], check=True, stdout=subprocess.DEVNULL)
    entries = json.loads(contents_of(f"{FOLDER}/compile_commands.json"))
    return {os.path.relpath(os.path.realpath(entry["file"])): shlex.split(entry["command"]) for entry in reversed(entries)}


@functools.cache
def cxx_library_option() -> str:
    """Makes clang-tidy read the C++ library of the g++ in the PATH, which may be newer than the system's."""
    libgcc = subprocess.run(["g++", "-print-libgcc-file-name"], check=True, capture_output=True, text=True).stdout.strip()
    return f"--gcc-install-dir={os.path.dirname(libgcc)}"


def without_files(command: list[str]) -> list[str]:
    return command[:command.index("-o")]


def nearest_source(name: str) -> str:
    """Finds the source whose command suits a file: it shares most of the path, then has the same name, then includes it, then is least deep."""
    def likeness(source: str) -> tuple[int, bool, bool, int]:
        file, candidate = pathlib.Path(name), pathlib.Path(source)
        includes_file = candidate.parent == file.parent and f'"{file.name}"' in contents_of(source)
        return len(os.path.commonpath([name, source])), candidate.stem == file.stem, includes_file, -source.count("/")

    if name in compile_commands():
        return name
    return max(compile_commands(), key=likeness)


def target_and_flags(name: str) -> tuple[str, list[str]]:
    command = compile_commands()[nearest_source(name)]
    flags = without_files(command)[1:]
    if name.endswith(".cpp") and name not in compile_commands():  # such as a program that uses the installed library
        folders = {flag for other in compile_commands().values() for flag in other if re.fullmatch("-I.*/include", flag)}
        return name, flags + sorted(folders)
    object_file = command[command.index("-o") + 1]
    return object_file.partition(".dir/")[0], flags


class ClangTidy(Checker):
    name = "clang-tidy"
    program = "clang-tidy-22"
    is_slow = True

    def __init__(self, is_exhaustive: bool) -> None:
        self.analyzer_options = [] if is_exhaustive else ANALYZER_LIMIT

    def applies_to(self, name: str) -> bool:
        return name.endswith((".hpp", ".cpp")) and not FOR_OTHER_CAF.search(name)

    def settings(self) -> str:
        return CAF + contents_of(".clang-tidy")

    def batches(self, names: list[str]) -> list[list[str]]:
        """Files of one target are read together, because most of the time goes into the headers that they share."""
        by_target: dict[str, list[str]] = {}
        for name in names:
            by_target.setdefault(target_and_flags(name)[0], []).append(name)
        return [files[first:first + FILES_PER_BATCH] for files in by_target.values() for first in range(0, len(files), FILES_PER_BATCH)]

    def check(self, names: list[str]) -> Findings:
        # The static analyzer treats what a file with this name includes as sources instead of headers.
        unit = pathlib.Path(FOLDER, "units", names[0].replace("/", "."), "UnifiedSource.cpp")
        unit.parent.mkdir(parents=True, exist_ok=True)
        unit.write_text("".join(f'#include "{os.path.abspath(name)}"  // NOLINT(bugprone-suspicious-include)\n' for name in names), "utf-8")
        header_filter = "/(" + "|".join(map(re.escape, names)) + ")$"
        findings = run_tool([self.program, "--quiet", "--warnings-as-errors=*", f"--header-filter={header_filter}", str(unit),
                             "--", *target_and_flags(names[0])[1], cxx_library_option(), *self.analyzer_options], names)
        if "[clang-diagnostic-error" in findings.text and len(names) > 1:  # The files may only clash with each other.
            first, second = self.check(names[:len(names) // 2]), self.check(names[len(names) // 2:])
            return Findings(first.text + second.text, first.files + second.files)
        located = re.findall(r"^(.*?)(?::\d+:\d+: )?error: ", findings.text, re.MULTILINE)
        blamed = {os.path.relpath(path or ".") for path in located}
        if blamed and blamed <= set(names):  # Otherwise, any file of the batch may be the cause.
            findings.files = sorted(blamed)
        return findings


class HeaderCompiler(Checker):
    """Checks that a public header compiles alone, with no more than the public dependencies of its library."""

    name = "headers"
    program = "c++"
    is_slow = True

    def __init__(self) -> None:
        self.sources: dict[str, str] = {}  # CMake generates a source for each public header. The key is the include path.

    def applies_to(self, name: str) -> bool:
        return "/include/bulwark/" in name and not FOR_OTHER_CAF.search(name)

    def settings(self) -> str:
        return CAF

    def batches(self, names: list[str]) -> list[list[str]]:
        if names:
            for source in compile_commands():
                if match := re.search(r"_verify_interface_header_sets/(.*)\.cxx$", source):
                    self.sources[match[1]] = source
        return super().batches(names)

    def check(self, names: list[str]) -> Findings:
        source = self.sources.get(names[0].partition("/include/")[2])
        if source is None:  # The header is not installed.
            return Findings()
        return run_tool([*without_files(compile_commands()[source]), "-fsyntax-only", source], names)

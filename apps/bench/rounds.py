# SPDX-License-Identifier: BSD-3-Clause
"""Starts baseline servers and summarizes results for the Python benchmarks."""
import contextlib
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/cluster/parts"))
from nodes import free_base, say, until  # noqa: E402

Figures = dict[str, float]


def require(benchmark: str, *programs: str) -> None:
    for program in programs:
        if not shutil.which(program):
            raise SystemExit(f"{benchmark} needs {program}, which is not installed")


@contextlib.contextmanager
def server(port: int, *command: object) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(list(map(str, command)), stdout=subprocess.DEVNULL) as process:
        try:
            until(lambda: say(port, ["PING\r"], 0.2)[1] != "refused", "the server listens")
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def durable_redis() -> Iterator[tuple[int, int]]:
    """Runs a Redis server that syncs each write, and yields its port and process ID."""
    port = free_base() + 1  # The first port of a block marks it as taken.
    with tempfile.TemporaryDirectory() as folder, server(port, "redis-server", "--port", port, "--bind", "127.0.0.1", "--dir", folder,
                                                         "--save", "", "--appendonly", "yes", "--appendfsync", "always") as process:
        yield port, process.pid


def resident_bytes(pid: int, field: str = "VmRSS") -> int:
    return int(re.findall(field + r":\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) * 1024


def print_summary(rounds: list[Figures]) -> None:
    """Prints the median and range of each figure over all rounds."""
    for name in rounds[0]:
        values = [figures[name] for figures in rounds]
        median, lowest, highest = (f"{value:.2f}" if value < 100 else f"{value:.0f}" for value in (statistics.median(values), min(values), max(values)))
        print(f"{name}: {median} ({lowest} to {highest})", flush=True)

# SPDX-License-Identifier: BSD-3-Clause
"""What the benchmarks in Python share: servers to compare with, and figures with their spread."""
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


def require(what: str, *programs: str) -> None:
    for one in programs:
        if not shutil.which(one):
            raise SystemExit(f"{what} needs {one}, which is not installed")


@contextlib.contextmanager
def server(port: int, *line: object) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(list(map(str, line)), stdout=subprocess.DEVNULL) as process:
        try:
            until(lambda: say(port, ["PING\r"], 0.2)[1] != "refused", "it listens")
            yield process
        finally:
            process.kill()


@contextlib.contextmanager
def durable_redis() -> Iterator[tuple[int, int]]:
    """One that syncs each write; its port and its process id."""
    port = free_base()
    with tempfile.TemporaryDirectory() as folder, server(port, "redis-server", "--port", port, "--bind", "127.0.0.1", "--dir", folder,
                                                         "--save", "", "--appendonly", "yes", "--appendfsync", "always") as process:
        yield port, process.pid


def resident_bytes(pid: int, field: str = "VmRSS") -> int:
    return int(re.findall(field + r":\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) * 1024


def tell(rounds: list[Figures]) -> None:
    """Each round is a dict of figures: prints their medians and ranges."""
    for name in rounds[0]:
        values = [one[name] for one in rounds]
        middle, least, most = (f"{one:.2f}" if one < 100 else f"{one:.0f}" for one in (statistics.median(values), min(values), max(values)))
        print(f"{name}: {middle} ({least} to {most})", flush=True)

# SPDX-License-Identifier: BSD-3-Clause
"""Measures completed requests against offered load, and the latency with one sick node."""
import argparse
import math
import os
import pathlib
import tempfile
import unittest.mock
from collections.abc import Callable
from contextlib import AbstractContextManager

from open_loop import WORKLOADS, Loaded
from rounds import Figures
from sick_processes import freezes, slow_syncs

FAULTS: dict[str, Callable[[str, int], AbstractContextManager[None]]] = {
    "syncs of 2 s": lambda delays, pid: slow_syncs(delays, pid, 2000),
    "a hung disk": lambda delays, pid: slow_syncs(delays, pid, 3_600_000),
    "frozen for 4 s of every 6": lambda _, pid: freezes(pid, 4, 2),
    "frozen for 1 s of every 2": lambda _, pid: freezes(pid, 1, 1)}
FACTORS = (1, 3, 10)
COLOURS = ("#0072b2", "#d55e00", "#009e73", "#cc79a7", "#e69f00")


def plot(curves: dict[str, list[float]]) -> str:
    """Draws, for each workload, the completed requests at each of FACTORS as a share of its capacity."""
    top_percent = 50 * math.ceil(2 * max(1.0, *(max(shares) for shares in curves.values())))

    def place(factor: float, share: float) -> tuple[float, float]:
        return 60 + factor * 46, 250 - 220 * 100 * share / top_percent

    def text(x: float, y: float, words: str, anchor: str = "middle", colour: str = "#333") -> str:
        return f'<text x="{x:.0f}" y="{y:.0f}" text-anchor="{anchor}" fill="{colour}">{words}</text>'

    parts = ['<rect width="660" height="300" fill="#fff"/>', text(290, 290, "Offered load, as a multiple of the capacity"),
             text(60, 16, "Completed requests, as a share of the capacity", "start")]
    for percent in range(0, top_percent + 1, 50):
        y = place(0, percent / 100)[1]
        parts += [f'<path d="M60 {y:.0f}H520" stroke="#ddd"/>', text(52, y + 4, f"{percent} %", "end")]
    parts += [text(place(factor, 0)[0], 268, str(factor)) for factor in (0, 1, 2, 5, 10)]
    for index, (name, shares) in enumerate(curves.items()):
        points = " ".join("{:.0f},{:.0f}".format(*place(*point)) for point in [(0, 0), *zip(FACTORS, shares)])
        parts += [f'<polyline points="{points}" fill="none" stroke="{COLOURS[index]}" stroke-width="2"/>',
                  text(535, 70 + 20 * index, name, "start", COLOURS[index])]
    return '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 660 300" font-family="sans-serif" font-size="13">\n' + "\n".join(parts) + "\n</svg>\n"


def overload(options: argparse.Namespace) -> Figures:
    """Each point has a cluster of its own. Its capacity is measured with a closed loop, and the first 9 s of the open loop count only for the longest wait."""
    figures: Figures = {}
    curves = {}
    for name in WORKLOADS:
        results = []
        for factor in FACTORS:
            with Loaded(options.bin, name) as cluster:
                capacity = cluster.capacity()
                results.append(cluster.offer(factor * capacity, 6, 9) | {"capacity": capacity})
        curves[name] = [result["completed"] / result["capacity"] for result in results]
        last = results[-1]
        figures |= {f"{name}: capacity a second": last["capacity"],
                    f"{name}: completed at ten times that, in % of the peak": 100 * curves[name][-1] / max(curves[name]),
                    f"{name}: their p99 in ms": last["p99_ms"],
                    f"{name}: longest wait in ms": last["longest_ms"],
                    f"{name}: unknown outcomes a second": last["failed"],
                    f"{name}: held back by full connections, in % of the offer": 10 * last["unsent"] / last["capacity"]}
    if options.plot:
        pathlib.Path(options.plot).write_text(plot(curves))
    return figures


def sick(options: argparse.Namespace) -> Figures:
    """Four of five nodes get 1000 keyed writes a second. The fifth is the leader, and falls sick. The first 5 s after that do not count."""
    figures: Figures = {}
    shim = options.bin.parent / "tests/cluster/growing/libbulwark_sync_shim.so"
    with tempfile.TemporaryDirectory() as delays, unittest.mock.patch.dict(os.environ, LD_PRELOAD=str(shim), SYNC_DELAYS=delays):
        for fault, begin in FAULTS.items():
            with Loaded(options.bin, "keyed writes", count=5) as cluster:
                cluster.run("leader move", "n5")
                ports = cluster.ports()[:4]
                normal = cluster.offer(1000, 5, 3, ports=ports)
                with begin(delays, cluster.nodes()[4]["pid"]):
                    result = cluster.offer(1000, 10, 5, ports=ports)
            figures |= {f"{fault}: p99 in ms": result["p99_ms"], f"{fault}: p99 to normal": result["p99_ms"] / normal["p99_ms"],
                        f"{fault}: completed in %": result["completed"] / 10}
    return figures

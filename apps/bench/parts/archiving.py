# SPDX-License-Identifier: BSD-3-Clause
"""Measures what continuous backups into a directory cost three nodes, and how much they could lose."""
import argparse
import concurrent.futures
import json
import time

from rounds import Figures
from nodes import say, until
from notes import ask_all
from open_loop import Loaded

KEYS, NOTE_BYTES = 100_000, 500
INTERVAL_SECONDS = 10


def turn_on(cluster: Loaded, *options: str) -> None:
    folder = cluster.folder.name
    cluster.run("backups on", folder + "/archive", "--key-file", folder + "/key", *options).check_returncode()


def relative_throughput(cluster: Loaded) -> tuple[float, float]:
    """Saturates the cluster in the order off, on, on, off. Also returns the largest lag meanwhile."""
    rates, lags = [], [0.0]
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        for is_on in (False, True, True, False):
            if is_on:
                turn_on(cluster, "--interval", f"{INTERVAL_SECONDS}s")
            load = pool.submit(cluster.capacity, INTERVAL_SECONDS + 2)
            while concurrent.futures.wait([load], 0.5).not_done:
                lags.append(json.loads(cluster.run("backups", "-o", "json").stdout)["lag_seconds"] or 0)
            rates.append(load.result())
            cluster.run("backups off").check_returncode()
    return (rates[1] + rates[2]) / (rates[0] + rates[3]), max(lags)


def longest_wait_ms(cluster: Loaded) -> float:
    """One client writes all the time, so it meets every pause."""
    longest, end = 0.0, time.monotonic() + 8
    while (began := time.monotonic()) < end:
        until(lambda: say(cluster.lines(1), ["P probe 1 8"])[0] == ["1"], "the client is served")
        longest = max(longest, time.monotonic() - began)
    return longest * 1000


def backups(options: argparse.Namespace) -> Figures:
    figures = {}
    for name in ("one group", "partitions"):
        with Loaded(options.bin, "notes", "--storage-memory-mib", 100) as cluster:
            if name == "partitions":
                cluster.run("partition", "--partitions", 4, seconds=300).check_returncode()
            ask_all(cluster, [f"P k{key} 1 {NOTE_BYTES}" for key in range(KEYS)])
            figures[f"{name}: longest wait in ms without backups"] = longest_wait_ms(cluster)
            turn_on(cluster, "--interval", "1s", "--base-interval", "4s", "--retention", "1h")
            figures[f"{name}: with points and bases"] = longest_wait_ms(cluster)
            turn_on(cluster, "--base-interval", "1d")
            cluster.run("backups off").check_returncode()
            figures[f"{name}: throughput, on to off"], figures[f"{name}: largest lag in seconds"] = relative_throughput(cluster)
    return figures

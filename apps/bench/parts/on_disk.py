# SPDX-License-Identifier: BSD-3-Clause
"""Measures keys on disk, on three nodes with the budget that a memory limit of 600 MiB gives by default."""
import argparse
import concurrent.futures
import multiprocessing
import os
import re
import time

from rounds import Figures, resident_bytes
from nodes import say, until
from notes import ask_all
from open_loop import Loaded
from scale import usage_of

ON_DISK = ("--storage-memory-mib", 100)
NOTE_BYTES, WRITE_SECONDS = 500, 20
REQUEST_RATE, RETENTION_SECONDS = 2000, 15


def pids_of(cluster: Loaded) -> list[int]:
    return [node["pid"] for node in cluster.nodes()]


def largest_metric(cluster: Loaded, name: str) -> float:
    return max(map(float, re.findall(rf"^{name}\{{.*\}} (\S+)", cluster.run("metrics").stdout, re.MULTILINE)))


def longest_wait_while_filling(cluster: Loaded, keys: int) -> float:
    """Another client changes a key every 10 ms."""
    def fill() -> None:
        for first in range(0, keys, 300_000):
            ask_all(cluster, [f"P {number * 2654435761 % 2**32:08x} 1 {NOTE_BYTES}" for number in range(first, min(first + 300_000, keys))])

    # The client that measures must not wait for the interpreter while that builds the requests.
    filling, longest, version = multiprocessing.get_context("fork").Process(target=fill, daemon=True), 0.0, 0
    filling.start()
    while filling.is_alive():
        began, version = time.monotonic(), version + 1
        until(lambda: say(cluster.lines(1), [f"P probe {version} 8"])[0] == [str(version)], "the other client is served")
        longest = max(longest, time.monotonic() - began)
        time.sleep(0.01)
    if filling.exitcode != 0:
        raise SystemExit("the keys could not be written")
    return longest


def write_to_active_keys(cluster: Loaded) -> tuple[float, float]:
    """Returns the writes a second, and the bytes that the busiest node has written per byte of their texts."""
    cluster.capacity(1)
    before = {pid: usage_of(pid)["bytes written"] for pid in pids_of(cluster)}
    rate = cluster.offer(0, WRITE_SECONDS, 0, 64, 16)["completed"]
    written = max(usage_of(pid)["bytes written"] - earlier for pid, earlier in before.items())
    return rate, written / (rate * WRITE_SECONDS * NOTE_BYTES)


def restart_cpu_seconds(cluster: Loaded) -> float:
    """Kills a node, and measures until its successor serves and the cluster is healthy."""
    killed = pids_of(cluster)[1]
    cluster.run("kill", "n2").check_returncode()
    until(lambda: pids_of(cluster)[1] not in (killed, None) and cluster.serves() and cluster.run("status").returncode == 0, "n2 is back")
    return usage_of(pids_of(cluster)[1])["CPU time"] / os.sysconf("SC_CLK_TCK")


def disk_growth(options: argparse.Namespace) -> Figures:
    """Fills a cluster with keys of random names and texts. Then it writes to 10 000 active keys, as it does to a cluster in memory."""
    with Loaded(options.bin, "notes", *ON_DISK) as cluster:
        began = time.monotonic()
        longest = longest_wait_while_filling(cluster, options.keys)
        figures = {"new keys a second": options.keys / (time.monotonic() - began), "longest wait in ms": longest * 1000,
                   "peak memory in MiB": max(resident_bytes(pid, "VmHWM") for pid in pids_of(cluster)) / 2**20,
                   "files in MiB": largest_metric(cluster, "bulwark_storage_file_bytes") / 2**20}
        on_disk, figures["bytes written per byte"] = write_to_active_keys(cluster)
        figures["CPU seconds of a restart"] = restart_cpu_seconds(cluster)
    with Loaded(options.bin, "notes", "--keys-in-memory") as cluster:
        in_memory, figures["bytes written per byte, in memory"] = write_to_active_keys(cluster)
    return figures | {"writes a second": on_disk, "writes, on disk to in memory": on_disk / in_memory}


def longest_wait_while_partitioning(cluster: Loaded, count: int) -> tuple[float, float]:
    """Returns the longest wait of clients that change 16 keys each, and the time that the command takes."""
    def change_keys(client: int) -> float:
        longest, version = 0.0, 0
        while not command.done():
            began, version = time.monotonic(), version + 1
            ask_all(cluster, [f"P probe-{client}-{key} {version} 8" for key in range(16)], connections=1)
            longest = max(longest, time.monotonic() - began)
            time.sleep(0.01)
        return longest

    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        started = time.monotonic()
        command = pool.submit(cluster.run, "partition", "--partitions", count)
        longest = max(pool.map(change_keys, range(2)))
        command.result().check_returncode()
        return longest, time.monotonic() - started


def disk_split(options: argparse.Namespace) -> Figures:
    """Gives a cluster one partition and then splits that, once without data and once with a tenth of the keys at ten times their size."""
    figures = {}
    for label, keys in ("empty", 0), ("filled", options.keys // 10):
        with Loaded(options.bin, "notes", *ON_DISK) as cluster:
            until(lambda: re.search(r"bulwark_keyed_on_disk\{.*\} 1", cluster.run("metrics").stdout), "the keys are on disk")
            ask_all(cluster, [f"P {number * 2654435761 % 2**32:08x} 1 {10 * NOTE_BYTES}" for number in range(keys)])
            for step, count in ("first partition", 1), ("split", 2):
                longest, figures[f"{label}, {step}: seconds"] = longest_wait_while_partitioning(cluster, count)
                figures[f"{label}, {step}: longest wait in ms"] = longest * 1000
    return figures


def disk_requests(options: argparse.Namespace) -> Figures:
    """Offers idempotent writes at a fixed rate for six retention periods. In a steady state, the stored requests stop growing."""
    with Loaded(options.bin, "idempotent notes", *ON_DISK, "--retention-s", RETENTION_SECONDS) as cluster:
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            load = pool.submit(cluster.offer, REQUEST_RATE, 5 * RETENTION_SECONDS, RETENTION_SECONDS, 64)
            stored = []
            for periods in 2, 3.8:
                time.sleep(periods * RETENTION_SECONDS)
                stored.append(largest_metric(cluster, "bulwark_keyed_request_bytes"))
        return {"completed a second": load.result()["completed"], "p99 in ms": load.result()["p99_ms"],
                "stored requests at the end, to those after two periods": stored[1] / stored[0]}

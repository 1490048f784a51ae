# SPDX-License-Identifier: BSD-3-Clause
"""Measures the queries, indexes, collections and files of keys on disk, on three nodes."""
import argparse
import concurrent.futures
import contextlib
import itertools
import random
import re
import socket
import statistics
import time
import urllib.request
from collections.abc import Iterator

from rounds import Figures
from nodes import until
from notes import ask_all
from open_loop import Loaded

FILE_BYTES, UPLOADERS, REQUEST_RATE = 64 << 20, 2, 500


@contextlib.contextmanager
def orders_on_disk(options: argparse.Namespace) -> Iterator[Loaded]:
    with Loaded(options.bin, "orders", "--storage-memory-mib", 100, http=True) as cluster:
        until(lambda: len(re.findall(r"bulwark_keyed_on_disk\{.*\} 1", cluster.run("metrics").stdout)) >= 2, "the keys are on disk")
        yield cluster


def median_ms(cluster: Loaded, lines: list[str]) -> float:
    """Sends one line at a time to a node that does not lead."""
    cluster.run("leader move", "n1")
    times = []
    with socket.create_connection(("127.0.0.1", cluster.lines(2))) as connection, connection.makefile("rb") as replies:
        for line in lines:
            began = time.monotonic()
            connection.sendall(line.encode() + b"\n")
            reply = replies.readline()
            times.append(time.monotonic() - began)
            if not reply.strip().isdigit() or (line.startswith("Q") and reply != b"100\n"):
                raise SystemExit(f"{line}: {reply!r}")
    return statistics.median(times) * 1000


def queries(options: argparse.Namespace) -> Figures:
    """Reads pages of 100 orders at random places of an index."""
    times = []
    with orders_on_disk(options) as cluster:
        for first, end in itertools.pairwise((0, 100_000, 1_000_000)):
            ask_all(cluster, [f"W indexed k{key}" for key in range(first, end)])
            times.append(median_ms(cluster, [f"Q {random.randrange(990_000)}" for _ in range(1000)]))
    return {"ms for a page of 100 000 keys": times[0], "of a million": times[1], "a million to 100 000": times[1] / times[0]}


def index_writes(options: argparse.Namespace) -> Figures:
    """Compares the two services in the order plain, indexed, indexed, plain: with one client, and saturated."""
    def rate(line: str) -> float:
        cluster.workload = cluster.workload._replace(line=line)
        return cluster.capacity(4)

    figures, order = {}, ("plain", "indexed", "indexed", "plain")
    with orders_on_disk(options) as cluster:
        for verb, label in ("W", "all three values change"), ("N", "no value changes"):
            rates = [rate(f"{verb} {service} k%") for service in order]
            figures[f"{label}: writes a second with indexes"] = (rates[1] + rates[2]) / 2
            figures[f"{label}: cost, indexed to plain"] = (rates[0] + rates[3]) / (rates[1] + rates[2])
        waits = [median_ms(cluster, [f"W {service} k{key}" for key in range(1000)]) for service in order]
    return figures | {"all three values change: latency, indexed to plain": (waits[1] + waits[2]) / (waits[0] + waits[3])}


def appends(options: argparse.Namespace) -> Figures:
    with orders_on_disk(options) as cluster:
        small = median_ms(cluster, ["A plain long"] * 200)
        ask_all(cluster, ["A plain long"] * 20_000, connections=1)
        return {"time of an append, two million items to 10 000": median_ms(cluster, ["A plain long"] * 200) / small}


def uploads(options: argparse.Namespace) -> Figures:
    """Offers keyed writes at a fixed rate, while clients upload the largest files as fast as they can."""
    def upload(client: int) -> int:
        for count in itertools.count(1):
            urllib.request.urlopen(urllib.request.Request(f"http://127.0.0.1:{cluster.http(client + 1)}/u{client}/f", content, method="PUT")).close()
            if load.done():
                break
        return count

    content = random.randbytes(FILE_BYTES)
    with orders_on_disk(options) as cluster, concurrent.futures.ThreadPoolExecutor(UPLOADERS + 1) as pool:
        alone, began = cluster.offer(REQUEST_RATE, 5, 1, 64), time.monotonic()
        load = pool.submit(cluster.offer, REQUEST_RATE, 20, 1, 64)
        files = sum(pool.map(upload, range(UPLOADERS)))
        return {"MiB uploaded a second": files * FILE_BYTES / 2**20 / (time.monotonic() - began), "p99 in ms without uploads": alone["p99_ms"],
                "p99 in ms with uploads": load.result()["p99_ms"], "share of the writes completed": load.result()["completed"] / REQUEST_RATE}

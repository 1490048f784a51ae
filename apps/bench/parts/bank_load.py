# SPDX-License-Identifier: BSD-3-Clause
"""Measures transactions and workflows over HTTP, at one of three nodes."""
import argparse
import collections
import contextlib
import json
import os
import pathlib
import re
import secrets
import subprocess
import time
from collections.abc import Iterator

from rounds import Figures
from nodes import Launched, until


def load(cluster: Launched, workload: str, clients: int, seconds: int = 5) -> Figures:
    command = ["wrk", "-t1", f"-c{clients}", f"-d{seconds}s", "--timeout", "20s", "-s", str(pathlib.Path(__file__).with_name("bank.lua")),
               f"http://127.0.0.1:{cluster.http(1)}", "--", workload, secrets.token_hex(4)]
    output = subprocess.check_output(command, text=True)
    requests, elapsed_us, p50_us, p99_us, longest_us, refused, broken = map(float, output.splitlines()[-1].split())
    if broken or (refused and workload not in ("uniform", "skewed")):
        raise SystemExit(output)
    return {"successes a second": (requests - refused) / elapsed_us * 1e6, "p50 in ms": p50_us / 1000, "p99 in ms": p99_us / 1000,
            "longest wait in ms": longest_us / 1000}


def labelled(label: str, figures: Figures) -> Figures:
    return {f"{label}, {name}": value for name, value in figures.items()}


@contextlib.contextmanager
def warm_bank(options: argparse.Namespace) -> Iterator[Launched]:
    with Launched(options.bin / "bulwark-bank", 3, lines=False) as cluster:
        load(cluster, "keyed", 64, 3)
        yield cluster


def attempts(cluster: Launched) -> collections.Counter[str]:
    time.sleep(2.5)  # The nodes refresh these metrics every two seconds.
    totals: collections.Counter[str] = collections.Counter()
    for outcome, count in re.findall(r'bulwark_transaction_attempts_total{.*outcome="(\w+)".*} (\S+)', cluster.run("metrics").stdout):
        totals[outcome] += int(float(count))
    return totals


def transfers(options: argparse.Namespace) -> Figures:
    with warm_bank(options) as cluster:
        figures = labelled("transfers, 1 client", load(cluster, "transfer", 1, 2)) | labelled("transfers, 64 clients", load(cluster, "transfer", 64))
        for accounts in ("uniform", "skewed"):
            before = attempts(cluster)
            result = load(cluster, accounts, 64)
            counts = attempts(cluster) - before
            result["aborted attempts in %"] = 100 * (counts["retried"] + counts["timed_out"]) / counts.total()
            result["rejected for lack of funds in %"] = 100 * counts["rejected"] / counts.total()
            figures |= labelled(f"SmallBank, {accounts}", result)
    return figures


def workflows(options: argparse.Namespace) -> Figures:
    with warm_bank(options) as cluster:
        return labelled("workflows, 1 client", load(cluster, "workflow", 1, 2)) | labelled("workflows, 64 clients", load(cluster, "workflow", 64))


def sleepers(options: argparse.Namespace) -> Figures:
    """Measures one client's keyed writes, and the threads of the nodes, without and with 100 000 sleeping workflows."""
    def count(state: str) -> int:
        return sum(row["workflows"] for row in json.loads(cluster.run("workflows", "-o", "json").stdout)["states"] if row["state"] == state)

    def probe() -> Figures:
        pids = [node["pid"] for node in json.loads(cluster.run("ps", "-o", "json").stdout)]
        return load(cluster, "keyed", 1) | {"threads of all nodes": sum(len(os.listdir(f"/proc/{pid}/task")) for pid in pids)}

    with warm_bank(options) as cluster:
        before = probe()
        while count("waiting") + count("running") < 100_000:
            load(cluster, "sleeper", 64, 2)
        until(lambda: count("running") == 0, "all are asleep", 300)
        time.sleep(3)
        return labelled("without sleepers", before) | labelled("with sleepers", probe())

# SPDX-License-Identifier: BSD-3-Clause
"""Compares 9 nodes with 3, with and without partitions. Nodes on one machine share its cores, so this shows what each node is spared."""
import argparse
import concurrent.futures
import contextlib
import json
import os
import pathlib
import time
from collections.abc import Iterator

from rounds import Figures
from nodes import Launched, say

BATCH = 500
CORE_SHARE, QUOTA_PERIOD_US = 0.15, 20_000


@contextlib.contextmanager
def cluster_of(program: str, nodes: int, is_partitioned: bool) -> Iterator[tuple[Launched, list[int]]]:
    # The load saturates the nodes and never retries, so its requests must wait instead of being refused.
    patience = ("--timeout-ms", 3000, "--election-timeout-ms", 3000, "--queue-time-ms", 0)
    with Launched(program, nodes, *patience, "--idle-ms", 1000, http=False) as cluster:
        if is_partitioned:
            cluster.run("partition").check_returncode()
        time.sleep(4)
        yield cluster, [node["pid"] for node in json.loads(cluster.run("ps", "-o", "json").stdout)]


def write_keys(cluster: Launched, nodes: int, messages: int, keys: int, key_bytes: int) -> float:
    """Sends the messages evenly to all nodes, and returns their rate."""
    def send(batch: int) -> None:
        lines = [f"K {number % keys:0{key_bytes}}" for number in range(batch * BATCH, (batch + 1) * BATCH)]
        replies = say(cluster.lines(batch % nodes + 1), lines, 60)[0]
        if len(replies) < BATCH or not all(map(str.isdigit, replies)):
            raise SystemExit(f"a request failed: {max(replies, default='no reply')}")

    began = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(6 * nodes) as pool:
        list(pool.map(send, range(messages // BATCH)))
    return messages / (time.monotonic() - began)


def usage_of(pid: int) -> dict[str, int]:
    stat = pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()
    io = dict(row.split(": ") for row in pathlib.Path(f"/proc/{pid}/io").read_text().splitlines())
    return {"bytes written": int(io["write_bytes"]), "memory": int(stat[21]), "CPU time": int(stat[11]) + int(stat[12])}


def busiest_node(program: str, nodes: int, is_partitioned: bool) -> dict[str, int]:
    with cluster_of(program, nodes, is_partitioned) as (cluster, pids):
        before = {pid: usage_of(pid) for pid in pids}
        write_keys(cluster, nodes, 500_000, 500_000, 250)
        return {name: max(usage_of(pid)[name] - before[pid][name] for pid in pids) for name in before[pids[0]]}


@contextlib.contextmanager
def cpu_quota() -> Iterator[pathlib.Path]:
    """Creates a control group with a share of one core, and yields the file that lists its processes. It needs root."""
    version_1 = pathlib.Path("/sys/fs/cgroup/cpu")
    group = (version_1 if version_1.exists() else version_1.parent) / f"bulwark-bench-{os.getpid()}-{time.monotonic_ns()}"
    quota_us = int(CORE_SHARE * QUOTA_PERIOD_US)
    group.mkdir()
    try:
        if version_1.exists():
            (group / "cpu.cfs_period_us").write_text(str(QUOTA_PERIOD_US))
            (group / "cpu.cfs_quota_us").write_text(str(quota_us))
        else:
            (group / "cpu.max").write_text(f"{quota_us} {QUOTA_PERIOD_US}")
        yield group / "cgroup.procs"
    finally:
        group.rmdir()


def capped_rate(program: str, nodes: int, is_partitioned: bool) -> float:
    with contextlib.ExitStack() as quotas, cluster_of(program, nodes, is_partitioned) as (cluster, pids):
        for pid in pids:
            quotas.enter_context(cpu_quota()).write_text(str(pid))
        # Concurrent messages to one key would share a write, which favours the cluster with more clients.
        rate = write_keys(cluster, nodes, 54_000, 54_000, 8)
    return rate


def spread(options: argparse.Namespace) -> Figures:
    figures = {}
    for label, is_partitioned in ("one group", False), ("partitions", True):
        few, many = (busiest_node(str(options.bin / "bulwark-parts"), nodes, is_partitioned) for nodes in (3, 9))
        figures.update({f"{label}: {name} of the busiest of 9 nodes, against 3": many[name] / max(few[name], 1) for name in few})
    return figures


def capped(options: argparse.Namespace) -> Figures:
    figures = {}
    for label, is_partitioned in ("one group", False), ("partitions", True):
        few, many = (capped_rate(str(options.bin / "bulwark-parts"), nodes, is_partitioned) for nodes in (3, 9))
        figures.update({f"{label}: messages a second on 3 nodes": few, f"{label}: 9 nodes against 3": many / few})
    return figures

#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Goal: clients as people have them, which send whole pipelines again by themselves, count nothing twice while a
node is restarted as planned or the quorum is lost for a moment. Method: each client counts up new keys by pipelines
of INCR, at the node that is restarted; afterwards the counters are compared with what the client was told.

  tests/cluster/clients/pipelines.py --rounds 20 --faults restart,quorum,kill --modules DIR

needs redis-py (python3-redis); `npm install ioredis redis` in DIR adds two more clients, --python folders with other
versions of redis-py, and --go what `go build` makes of go_redis.go. `kill` is for comparison: a crash leaves clients that resend in doubt, so it may double."""
import argparse
import collections
import contextlib
import dataclasses
import os
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from local_cluster import Cluster

HERE = Path(__file__).resolve().parent


class Counter:
    """One client in a process of its own: python or node, a script, port, name, size, and whether it may resend."""

    def __init__(self, title, command, environment, port, size, resends):
        self.title, self.size = title, size
        self.name = title.replace(" ", "_")
        self.lines = tempfile.TemporaryFile("w+")
        words = [*command, str(port), self.name, str(size), "resends" if resends else "once"]
        self.process = subprocess.Popen(words, stdout=self.lines, env={**os.environ, **environment})

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        self.process.wait()

    def pipelines(self):
        """Key, commands without a good reply, the first error."""
        self.lines.seek(0)
        for line in self.lines:
            words = line.rstrip("\n").split(" ", 3)
            if words[0] == "pipeline" and len(words) == 4:
                yield words[1], int(words[2]), words[3]


def clients(options):
    """Title, command, environment of each client that is there."""
    python = "/usr/bin/python3"
    yield "go-redis rules", [python, str(HERE / "go_redis_rules.py")], {}
    if options.go:
        yield "go-redis", [options.go], {}
    for folder in ["", *options.python]:
        found = subprocess.run([python, "-c", "import redis; print(redis.__version__)"], capture_output=True, text=True,
                               env={**os.environ, "PYTHONPATH": folder})
        if found.returncode == 0:
            yield "redis-py " + found.stdout.strip(), [python, str(HERE / "redis_py.py")], {"PYTHONPATH": folder}
        else:
            print("left out: redis-py", folder or "(apt-get install python3-redis)")
    modules = {"NODE_PATH": str(Path(options.modules) / "node_modules")}
    for package, script in (("ioredis", "ioredis.js"), ("redis", "node_redis.js")):
        try:
            found = subprocess.run(["node", "-p", f"require('{package}/package.json').version"], capture_output=True,
                                   text=True, env={**os.environ, **modules})
        except FileNotFoundError:
            found = None
        if found and found.returncode == 0:
            yield script[:-3].replace("_", "-") + " " + found.stdout.strip(), ["node", str(HERE / script)], modules
        else:
            print(f"left out: {package} of npm (npm install {package}, and --modules)")


@dataclasses.dataclass
class Tally:
    """What became of the pipelines of one client."""
    pipelines: int = 0
    doubled: int = 0
    lost: int = 0
    errors: collections.Counter = dataclasses.field(default_factory=collections.Counter)

    def add(self, counter, cluster):
        told = list(counter.pipelines())
        self.pipelines += len(told)
        for (_, errors, first), value in zip(told, cluster.values(key for key, _, _ in told)):
            self.doubled += errors == 0 and value > counter.size
            self.lost += value < counter.size - errors
            if errors:
                self.errors[" ".join(first.split()[:3])] += 1

    def __str__(self):
        return (f"{self.pipelines:9} {self.errors.total():7} {self.doubled:8} {self.lost:5}   "
                + ", ".join(f"{count} {word}" for word, count in self.errors.items()))


def run_cluster(options, found, faults, tallies):
    """All clients at one cluster, through these faults."""
    with contextlib.ExitStack() as in_the_end:
        cluster = Cluster(os.path.abspath(options.program), options.base_port)
        in_the_end.callback(cluster.run, "down")
        counters = []
        for one in found:
            counters.append(Counter(*one, cluster.client_port, options.size, not options.once))
            in_the_end.callback(counters[-1].stop)
        time.sleep(1)
        for kind in faults:
            cluster.fault(kind)
        for one in counters:
            one.stop()
        for one in counters:
            tallies[one.title].add(one, cluster)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", default="build/release/bin/bulwark")
    parser.add_argument("--base-port", type=int, help="of the cluster; by default some that are free")
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--faults", default="restart,quorum")
    parser.add_argument("--size", type=int, default=1000, help="commands of a pipeline")
    parser.add_argument("--modules", default=".", help="where npm installed ioredis and redis")
    parser.add_argument("--python", action="append", default=[], help="folder with another redis-py")
    parser.add_argument("--go", help="go_redis.go as a program")
    parser.add_argument("--once", action="store_true", help="tell the clients not to send again")
    options = parser.parse_args()
    found = list(clients(options))
    good = True
    for kind in options.faults.split(","):
        tallies = collections.defaultdict(Tally)
        # A launcher waits ever longer with a node that keeps crashing: only a first crash is fair to compare with.
        for faults in [[kind]] * options.rounds if kind == "kill" else [[kind] * options.rounds]:
            run_cluster(options, found, faults, tallies)
        print(f"\n{options.rounds} x {kind}\n{'client':22} pipelines  failed  doubled  lost   errors")
        for title, its in tallies.items():
            print(f"{title:22} {its}", flush=True)
            good = good and its.pipelines > 0 and its.lost == 0 and (its.doubled == 0 or kind == "kill")
    return 0 if good else 1


if __name__ == "__main__":
    sys.exit(main())

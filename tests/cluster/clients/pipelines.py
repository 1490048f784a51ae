#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Goal: common clients, which retry whole pipelines automatically, count nothing twice during a planned restart or a brief
loss of quorum. Method: each client increments new keys with pipelines of INCR on the node that is restarted. Afterwards,
the counters are compared with the replies that the client received.

  tests/cluster/clients/pipelines.py --rounds 20 --faults restart,quorum,kill --modules DIR

The test needs redis-py (python3-redis). `npm install ioredis redis` in DIR adds two clients, --python adds a folder with another
version of redis-py, and --go adds the compiled go_redis.go. `kill` is for comparison: after a crash, a retry may count twice."""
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
    """Runs a client in its own process."""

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
        """Yields the key, the number of failed commands and the first error of each pipeline."""
        self.lines.seek(0)
        for line in self.lines:
            words = line.rstrip("\n").split(" ", 3)
            if words[0] == "pipeline" and len(words) == 4:
                yield words[1], int(words[2]), words[3]


def clients(options):
    """Yields the title, command and environment of each installed client."""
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
    """Counts the outcomes of one client's pipelines."""
    pipelines: int = 0
    doubled: int = 0
    lost: int = 0
    errors: collections.Counter = dataclasses.field(default_factory=collections.Counter)

    def add(self, counter, cluster):
        reports = list(counter.pipelines())
        self.pipelines += len(reports)
        for (_, errors, first), value in zip(reports, cluster.values(key for key, _, _ in reports)):
            self.doubled += errors == 0 and value > counter.size
            self.lost += value < counter.size - errors
            if errors:
                self.errors[" ".join(first.split()[:3])] += 1

    def __str__(self):
        return (f"{self.pipelines:9} {self.errors.total():7} {self.doubled:8} {self.lost:5}   "
                + ", ".join(f"{count} {word}" for word, count in self.errors.items()))


def run_cluster(options, installed, faults, tallies):
    """Runs all clients against one cluster while the faults are injected."""
    with contextlib.ExitStack() as cleanup:
        cluster = Cluster(os.path.abspath(options.program), options.base_port)
        cleanup.callback(cluster.run, "down")
        counters = []
        for client in installed:
            counters.append(Counter(*client, cluster.client_port, options.size, not options.once))
            cleanup.callback(counters[-1].stop)
        time.sleep(1)
        for kind in faults:
            cluster.fault(kind)
        for counter in counters:
            counter.stop()
        for counter in counters:
            tallies[counter.title].add(counter, cluster)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", default="build/release/bin/bulwark")
    parser.add_argument("--base-port", type=int, help="base port of the cluster (default: a free block of ports)")
    parser.add_argument("--rounds", type=int, default=2)
    parser.add_argument("--faults", default="restart,quorum")
    parser.add_argument("--size", type=int, default=1000, help="commands of a pipeline")
    parser.add_argument("--modules", default=".", help="where npm installed ioredis and redis")
    parser.add_argument("--python", action="append", default=[], help="folder with another redis-py")
    parser.add_argument("--go", help="go_redis.go as a program")
    parser.add_argument("--once", action="store_true", help="tell the clients not to send again")
    options = parser.parse_args()
    installed = list(clients(options))
    passed = True
    for kind in options.faults.split(","):
        tallies = collections.defaultdict(Tally)
        # The launcher backs off when a node keeps crashing, so each kill gets a new cluster.
        for faults in [[kind]] * options.rounds if kind == "kill" else [[kind] * options.rounds]:
            run_cluster(options, installed, faults, tallies)
        print(f"\n{options.rounds} x {kind}\n{'client':22} pipelines  failed  doubled  lost   errors")
        for title, tally in tallies.items():
            print(f"{title:22} {tally}", flush=True)
            passed = passed and tally.pipelines > 0 and tally.lost == 0 and (tally.doubled == 0 or kind == "kill")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())

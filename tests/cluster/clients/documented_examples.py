#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Goal: the examples in docs/key-value.md work as written.
Method: each code block in an installed language runs against a cluster, with only the port changed, and increments a counter.

  tests/cluster/clients/documented_examples.py --program build/release/bin/bulwark [--modules DIR]"""
import argparse
import os
import re
import subprocess
import sys
from pathlib import Path

from local_cluster import Cluster

PAGE = Path(__file__).resolve().parents[3] / "docs" / "key-value.md"
RUNS = {"python": ["/usr/bin/python3", "-c"], "js": ["node", "-e"]}
NEEDS = {"python": "import redis", "js": "require('ioredis')"}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--program", default="build/release/bin/bulwark")
    parser.add_argument("--modules", default=".", help="where npm installed ioredis")
    options = parser.parse_args()
    environment = {**os.environ, "NODE_PATH": str(Path(options.modules) / "node_modules")}

    def run(language, text):
        try:
            return subprocess.run([*RUNS[language], text], env=environment, capture_output=True, text=True, timeout=30)
        except FileNotFoundError as problem:
            return subprocess.CompletedProcess([], 127, "", str(problem))

    blocks = re.findall(r"^```(python|js)\n(.*?)^```", PAGE.read_text(), re.DOTALL | re.MULTILINE)
    assert blocks, f"{PAGE} has no examples"
    runnable = [block for block in blocks if run(block[0], NEEDS[block[0]]).returncode == 0]
    print(f"{len(runnable)} of {len(blocks)} examples can run here")
    if not runnable:
        return 77
    cluster, passed = Cluster(os.path.abspath(options.program)), True
    try:
        for count, (language, text) in enumerate(runnable, 1):
            result = run(language, text.replace("7101", str(cluster.client_port)))
            passed = passed and result.stdout.split() == [str(count)]
            print(language, "printed", result.stdout.strip(), result.stderr[-500:])
    finally:
        cluster.run("down")
    return 0 if passed else 1


if __name__ == "__main__":
    sys.exit(main())

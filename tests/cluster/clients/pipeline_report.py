# SPDX-License-Identifier: BSD-3-Clause
"""Shared code of the Python clients of pipelines.py."""
import sys


def begin():
    """Returns the port, the prefix of the counters, the pipeline size, and whether the client retries automatically."""
    port, name, size, resends = sys.argv[1:5]
    return int(port), name, int(size), resends == "resends"


def report(key, errors, first):
    """Prints how many commands of a pipeline failed, and the first error."""
    print("pipeline", key, errors, first.replace("\n", " ")[:120], flush=True)

# SPDX-License-Identifier: BSD-3-Clause
"""A client of the program bulwark-notes, for tests and benchmarks."""
import concurrent.futures
import time

from nodes import say


def ask_all(cluster, lines, nodes=3, connections=6):
    """Returns the replies to the lines, which must be repeatable. A line that gets an error is sent again."""
    replies = [None] * len(lines)

    def send_share(connection):
        for first in range(connection * 500, len(lines), connections * 500):
            waiting, deadline = list(range(first, min(first + 500, len(lines)))), time.monotonic() + 120
            while waiting:
                answers = say(cluster.lines(connection % nodes + 1), [lines[index] for index in waiting], 30)[0]
                for index, answer in zip(waiting, answers):
                    replies[index] = answer
                waiting = [index for index in waiting if replies[index] is None or replies[index].startswith("ERROR")]
                if waiting:
                    assert time.monotonic() < deadline, f"{lines[waiting[0]]}: {replies[waiting[0]]}"
                    time.sleep(0.2)

    with concurrent.futures.ThreadPoolExecutor(connections) as pool:
        list(pool.map(send_share, range(connections)))
    return replies


def count_intact(cluster):
    """Scans all keys, and returns their number."""
    total, cursor = 0, ""
    while True:
        found, wrong, cursor = ask_all(cluster, [f"S {cursor}"])[0].split(" ")
        assert wrong == "0", f"{wrong} keys before {cursor} are wrong"
        total += int(found)
        if not cursor:
            return total

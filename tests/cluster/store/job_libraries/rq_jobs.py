# SPDX-License-Identifier: BSD-3-Clause
"""RQ with its default settings; see job_libraries.py."""
import os
import sys

import redis
import rq


def record(number):
    with open(os.environ["DONE_FILE"], "a") as done:
        done.write(f"{number}\n")


queue = rq.Queue(connection=redis.from_url(os.environ["REDIS_URL"]))
if sys.argv[1] == "work":
    rq.Worker([queue], connection=queue.connection).work()
else:
    for line in sys.stdin:
        queue.enqueue("__main__.record", int(line))
        print("enqueued", flush=True)

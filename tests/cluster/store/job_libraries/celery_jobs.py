# SPDX-License-Identifier: BSD-3-Clause
"""Celery with its default settings; see job_libraries.py."""
import os
import sys

import celery

app = celery.Celery(broker=os.environ["REDIS_URL"])


@app.task(name="record")
def record(number):
    with open(os.environ["DONE_FILE"], "a") as done:
        done.write(f"{number}\n")


if sys.argv[1] == "work":
    app.worker_main(["worker"])
else:
    for line in sys.stdin:
        record.delay(int(line))
        print("enqueued", flush=True)

# SPDX-License-Identifier: BSD-3-Clause
"""Increments counters in pipelines with redis-py. See pipelines.py for the arguments and the output."""
import time

import redis
from pipeline_report import begin, report

port, name, size, resends = begin()
options = {}
if not resends and hasattr(redis, "retry"):
    from redis.backoff import NoBackoff
    from redis.retry import Retry

    options["retry"] = Retry(NoBackoff(), 0)
client = redis.Redis("127.0.0.1", port, **options)
print("version", redis.__version__, flush=True)

number = 0
while True:
    number += 1
    key = f"{name}:{number}"
    pipeline = client.pipeline(transaction=False)
    for _ in range(size):
        pipeline.incr(key)
    try:
        replies = pipeline.execute(raise_on_error=False)
        errors = [str(reply) for reply in replies if isinstance(reply, Exception)]
        report(key, len(errors), errors[0] if errors else "")
    except redis.RedisError as problem:
        report(key, size, f"{type(problem).__name__}: {problem}")
    time.sleep(0.01)

# SPDX-License-Identifier: BSD-3-Clause
"""A service or job worker in Python. docs/isolation.md describes the protocol."""
import json
import sys


def send(**fields: object) -> None:
    print(json.dumps(fields), flush=True)


send(ready=True)
for line in sys.stdin.buffer:
    request = json.loads(line)
    text = request["message"]["text"]
    if text:
        send(log=f"counting the words in {len(text)} characters")
        send(id=request["id"], result=len(text.split()))
    else:
        send(id=request["id"], refused="there is no text")

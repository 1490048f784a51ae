# SPDX-License-Identifier: BSD-3-Clause
"""Increments counters in pipelines, and retries them by the rules of go-redis 9. See pipelines.py.

As go-redis does by default: all commands are written, then all replies are read. The whole pipeline is sent again,
three times at most, if the connection fails at any point, or if the FIRST reply is an error that means "later".
A pooled connection is checked before it is used, and a new connection is attempted five times."""
import random
import select
import socket
import time

from pipeline_report import begin, report

RETRYABLE = ("LOADING ", "READONLY ", "MASTERDOWN ", "CLUSTERDOWN ", "TRYAGAIN ", "NOREPLICAS ",
             "ERR max number of clients reached")
WRITE_BYTES = 32 * 1024
TIMEOUT = 5.0

port, name, size, resends = begin()
pooled = []


def connection():
    while pooled:
        sock = pooled.pop()
        if not select.select([sock], [], [], 0)[0]:
            return sock
        sock.close()  # The server has closed it.
    for attempts_left in range(5, 0, -1):
        try:
            sock = socket.create_connection(("127.0.0.1", port), TIMEOUT)
            sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return sock
        except OSError:
            if attempts_left == 1:
                raise
            time.sleep(0.1)


def exchange(commands, count):
    """Returns all replies. Each reply to these commands is a single line."""
    sock = connection()
    try:
        for offset in range(0, len(commands), WRITE_BYTES):
            sock.sendall(commands[offset:offset + WRITE_BYTES])
        received = b""
        while received.count(b"\r\n") < count:
            chunk = sock.recv(1 << 16)
            if not chunk:
                raise EOFError("EOF")
            received += chunk
    except BaseException:
        sock.close()
        raise
    pooled.append(sock)
    return received.decode().split("\r\n")[:count]


def process(commands, count):
    for attempt in range(4 if resends else 1):
        if attempt > 0:
            time.sleep(min(1, 0.01 + random.random() * 0.01 * 2**attempt))
        try:
            replies = exchange(commands, count)
        except (OSError, EOFError) as problem:
            failed, replies = problem, None
            continue
        if not replies[0].startswith("-") or not replies[0][1:].startswith(RETRYABLE):
            break
    if replies is None:
        raise failed
    return replies


print("version rules", flush=True)
number = 0
while True:
    number += 1
    key = f"{name}:{number}"
    command = f"*2\r\n$4\r\nINCR\r\n${len(key)}\r\n{key}\r\n".encode()
    try:
        errors = [reply for reply in process(command * size, size) if reply.startswith("-")]
        report(key, len(errors), errors[0] if errors else "")
    except (OSError, EOFError) as problem:
        report(key, size, f"{type(problem).__name__}: {problem}")
    time.sleep(0.01)

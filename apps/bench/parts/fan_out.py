# SPDX-License-Identifier: BSD-3-Clause
"""Measures how long a bid takes to reach many subscribers of one node of the market."""
import argparse
import contextlib
import json
import resource
import socket
import statistics
import time
import urllib.request

from nodes import Launched
from rounds import Figures

SUBSCRIBERS = 10_000
TRANSPORTS = {"server-sent events": "Accept: text/event-stream",
              "WebSocket": "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA=="}


def receive_all(clients: list[socket.socket], marker: bytes) -> None:
    for client in clients:
        while marker not in (data := client.recv(4096)):
            if not data:
                raise SystemExit("the node has closed a subscriber's connection")


def fan_out_ms(port: int, headers: str) -> float:
    """Returns the median time from sending a bid until this process has read it from every connection."""
    def call(method: str, path: str, body: dict[str, object], token: str = "") -> str:
        request = urllib.request.Request(f"http://127.0.0.1:{port}{path}", json.dumps(body).encode(), {"Authorization": f"Bearer {token}"}, method=method)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as response:
            return str(json.load(response))

    token, times = call("POST", "/login", {"user": "ann"}), []
    call("PUT", "/auctions/lamp", {}, token)
    with contextlib.ExitStack() as sockets:
        clients = []
        for _ in range(SUBSCRIBERS):
            clients.append(sockets.enter_context(socket.create_connection(("127.0.0.1", port))))
            clients[-1].sendall(f"GET /auctions/lamp/events?access_token={token} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n\r\n".encode())
            receive_all(clients[-1:], b"connected")
        for cents in range(1, 10):
            began = time.monotonic()
            call("POST", "/auctions/lamp/bids", {"cents": cents}, token)
            receive_all(clients, b"cents")
            times.append(time.monotonic() - began)
    return statistics.median(times) * 1000


def subscribers(options: argparse.Namespace) -> Figures:
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (limit, limit))
    figures = {}
    for name, headers in TRANSPORTS.items():
        with Launched(options.bin / "example_market", 3, lines=False) as cluster:
            figures[f"ms until {SUBSCRIBERS} subscribers have a bid, by {name}"] = fan_out_ms(cluster.http(1), headers)
    return figures

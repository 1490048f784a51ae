# SPDX-License-Identifier: BSD-3-Clause
"""Goal: real nodes serve browsers, survive bad and slow clients, and show their keys and traces to an operator."""
import contextlib
import http.client
import json
import os
import pathlib
import random
import signal
import socket
import ssl
import subprocess
import tempfile
import time
import unittest

from nodes import Launched, sized, until

UPGRADE = "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
ORIGIN = "http://localhost:3000"


def launch(count, *options):
    return Launched(os.environ["WEB"], count, *options, lines=False)


def certificate(folder, name="IP:127.0.0.1"):
    files = f"{folder}/{name}.crt", f"{folder}/{name}.key"
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=localhost",
                    "-addext", f"subjectAltName={name}", "-out", files[0], "-keyout", files[1]], check=True, capture_output=True)
    return files


def connect(port, tls=None):
    connection = socket.create_connection(("127.0.0.1", port), 20)
    return tls.wrap_socket(connection, server_hostname="127.0.0.1") if tls else connection


def fetch(port, method, path, body=None, headers=None, tls=None):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as client:
        client.sock = connect(port, tls)
        client.request(method, path, body and json.dumps(body), {"Authorization": "Bearer ann"} | (headers or {}))
        response = client.getresponse()
        response.text = response.read().decode()
        return response


class Subscriber(contextlib.AbstractContextManager):
    def __init__(self, port, is_websocket, headers="", tls=None, token="ann"):
        self.is_websocket, self.socket = is_websocket, connect(port, tls)
        headers += UPGRADE if is_websocket else "Accept: text/event-stream\r\n"
        self.socket.sendall(f"GET /topics/news?access_token={token} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n".encode())
        self.input = self.socket.makefile("rb")
        self.status = int(self.input.readline().split()[1])
        http.client.parse_headers(self.input)
        if self.status < 300:
            assert self.next() == ("missed", {"reason": "connected"})

    def __exit__(self, *_):
        self.input.close()
        self.socket.close()

    def frame(self):
        kind, length = self.input.read(2)
        if length >= 126:
            length = int.from_bytes(self.input.read(2 if length == 126 else 8), "big")
        return kind & 15, self.input.read(length)

    def next(self):
        return next(event for event in iter(self.read_event, None) if event[0] != "alive")

    def read_event(self):
        """Returns the name and the data of the next event, or "closed" and the WebSocket's code."""
        while self.is_websocket:
            kind, payload = self.frame()
            if kind == 8:
                return "closed", int.from_bytes(payload[:2], "big")
            if kind == 1:
                return tuple(json.loads(payload).values())
            self.socket.sendall(b"\x8a\x80\0\0\0\0")
        for line in self.input:
            if line.startswith(b"event: "):
                return line[7:-1].decode(), json.loads(self.input.readline()[6:])
        return "closed", None


def wait_for_topics(port, tls=None):
    until(lambda: fetch(port, "POST", "/topics/other", tls=tls).status == 204, "the node can publish")


class Web(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())

    def test_listed_origins_may_call_with_a_token(self):
        token = pathlib.Path(self.folder, "token")
        token.write_text("0123456789abcdef")
        port = self.enterContext(launch(1, "--http-origins", ORIGIN + "/", "--http-token-file", token)).http(1)
        preflight = {"Origin": ORIGIN, "Access-Control-Request-Method": "PUT", "Access-Control-Request-Headers": "authorization"}
        response = fetch(port, "OPTIONS", "/pages/a", headers=preflight)
        self.assertEqual([response.status] + [response.headers[f"Access-Control-Allow-{name}"] for name in ("Origin", "Methods", "Headers")],
                         [204, ORIGIN, "PUT", "authorization"])
        for origin, secret, expected in ((ORIGIN, "wrong", (401, ORIGIN)), (ORIGIN, token.read_text(), (201, ORIGIN)),
                                         (ORIGIN + "0", token.read_text(), (403, None)), ("null", token.read_text(), (403, None))):
            response = fetch(port, "POST", "/things", headers={"Origin": origin, "Authorization": f"Bearer {secret}"})
            self.assertEqual((response.status, response.headers["Access-Control-Allow-Origin"]), expected)
            with Subscriber(port, True, f"Origin: {origin}\r\n", token=secret) as subscriber:
                self.assertEqual(subscriber.status, 101 if expected[0] == 201 else expected[0])

    def test_static_files_stay_within_their_directory(self):
        site = pathlib.Path(self.folder, "site")
        (site / "a b").mkdir(parents=True)
        for name in ("index.html", "a b/index.html", ".env", "../outside"):
            (site / name).write_text(name)
        (site / "link").symlink_to("../outside")
        (site / "env").symlink_to(".env")
        port = self.enterContext(launch(1, "--site", site, "--http-origins", "*")).http(1)
        index = fetch(port, "GET", "/?any=query", headers={"Authorization": ""})
        self.assertEqual((index.text, index.headers["Content-Type"]), ("index.html", "text/html; charset=utf-8"))
        self.assertEqual(fetch(port, "GET", "/", headers={"If-None-Match": index.headers["ETag"]}).status, 304)
        self.assertEqual(fetch(port, "GET", "/a%20b?c").headers["Location"], "./a%20b/?c")
        self.assertEqual(fetch(port, "GET", "/a%20b/").text, "a b/index.html")
        for path in ("/.env", "/env", "/link", "/../outside", "/%2e%2e/outside", "//a%20b", "/index.html%00"):
            self.assertEqual(fetch(port, "GET", path).status, 404, path)
        for origin, status in ((f"http://127.0.0.1:{port}", 201), (ORIGIN, 401)):  # The wildcard does not let other pages use cookies.
            self.assertEqual(fetch(port, "POST", "/things", headers={"Origin": origin, "Authorization": "", "Cookie": "user=ann"}).status, status)

    def test_bad_clients_lose_only_their_connection(self):
        port = self.enterContext(launch(1)).http(1)
        wait_for_topics(port)
        bystanders = [self.enterContext(Subscriber(port, is_websocket)) for is_websocket in (False, True)]
        slow = [self.enterContext(connect(port)) for _ in range(2)]
        slow[0].sendall(b"GET /pages HTT")
        slow[1].sendall(b"POST /things HTTP/1.1\r\nHost: a\r\nContent-Length: 9\r\n\r\n{")
        stalled = self.enterContext(Subscriber(port, True))
        stalled.socket.sendall(b"\x81\x85\0\0\0\0a")
        for frame, code in ((b"\x81\x01a", 1002), (b"\x83\x80\0\0\0\0", 1002), (b"\xc1\x80\0\0\0\0", 1002), (b"\x81\x81\0\0\0\0\xff", 1007),
                            (b"\x82\xff\x7f" + b"\xff" * 7 + bytes(4), 1009), (b"\x88\x82\0\0\0\0\x03\xe8", 1000)):
            with Subscriber(port, True) as subscriber:
                subscriber.socket.sendall(frame)
                self.assertEqual(subscriber.next(), ("closed", code))
        noise = random.Random(1)
        for _ in range(sized(200, 5000)):
            with Subscriber(port, True) as subscriber:
                subscriber.socket.sendall(bytes([noise.randrange(256) & 0x8f]) + noise.randbytes(noise.randrange(40)))
        self.assertEqual(fetch(port, "GET", "/topics/news", headers={"Upgrade": "websocket"}).status, 400)
        with Subscriber(port, False, token="a%0d%0aCookie:%20user=ann") as subscriber:
            self.assertEqual(subscriber.status, 401)
        for connection in slow:
            self.assertIn(b" 408 ", connection.recv(1000))
        self.assertEqual(stalled.next(), ("closed", 1008))
        text = "\r\n\r\nevent: forged\ndata: {}\n\n\u2028"
        self.assertEqual(fetch(port, "POST", "/things", {"text": text}).status, 500)
        fetch(port, "POST", "/topics/news", {"text": text})
        self.assertEqual([subscriber.next()[1]["text"] for subscriber in bystanders], [text] * 2)

    def test_slow_subscribers_are_told_over_tls(self):
        files = certificate(self.folder)
        cluster = self.enterContext(launch(1, "--http-tls-cert", files[0], "--http-tls-key", files[1]))
        port, tls, count = cluster.http(1), ssl.create_default_context(cafile=files[0]), 200
        wait_for_topics(port, tls)
        fast, slow = ([self.enterContext(Subscriber(port, is_websocket, tls=tls)) for is_websocket in (False, True)] for _ in range(2))
        received, last_read = [[-1] for _ in slow], time.monotonic()
        for number in range(count):
            self.assertEqual(fetch(port, "POST", "/topics/news", {"number": number, "text": "x" * 60_000}, tls=tls).status, 204)
            self.assertEqual([subscriber.next()[1]["number"] for subscriber in fast], [number] * 2)
            # A subscriber that reads nothing for 15 s is closed, and this loop may take longer on a busy machine.
            if time.monotonic() > last_read + 2:
                last_read = time.monotonic()
                for subscriber, numbers in zip(slow, received):
                    numbers.append(subscriber.next()[1].get("number"))
        for subscriber, numbers in zip(slow, received):
            while numbers[-1] != count - 1:
                numbers.append(subscriber.next()[1].get("number"))
                self.assertTrue(None in numbers[-2:] or numbers[-1] == numbers[-2] + 1, numbers)
            self.assertIn(None, numbers)
        cluster.run("down")
        self.assertEqual([subscriber.next() for subscriber in fast], [("closed", None), ("closed", 1012)])

    def test_operators_see_keys_metrics_and_why_a_request_waited(self):
        with launch(3) as cluster:
            keys = [f"k{number:02}" for number in range(30)]

            def edit(key, headers=None):
                return fetch(cluster.http(1), "PUT", f"/pages/{key}", {"content": {"shade": "green"}}, headers)

            def trace_of(response):
                return cluster.run("trace", response.headers["X-Trace-Id"]).stdout

            def is_on_node_2(key):
                return "n2 has the key" in trace_of(edit(key, {"traceparent": f"00-{random.randbytes(16).hex()}-{'1' * 16}-01"}))

            until(lambda: all(edit(key).status == 200 for key in keys), "the keys are written")
            self.assertRegex(cluster.run("keys").stdout, r"page +30 ")
            self.assertRegex(cluster.run("keys list", "page", "--prefix", "k1", "--limit", 2).stdout, r"k10 .*\nk11 .*\n.*--after k11")
            self.assertIn("no keyed service", cluster.run("keys list", "typo").stderr)
            self.assertIn("takes its options after its name", cluster.run("-o table keys list", "page").stderr)
            self.assertEqual(cluster.run("keys delete", "page", keys.pop()).stdout, "1 deleted\n")
            missing = fetch(cluster.http(1), "GET", "/pages/k29")
            self.assertEqual(missing.status, 404)
            logs = list(pathlib.Path(cluster.folder.name).glob("c/n*.log"))
            until(lambda: any(f"trace={missing.headers['X-Trace-Id']} a page is read" in log.read_text() for log in logs), "the log has the trace")
            metrics = cluster.run("metrics").stdout
            self.assertIn('bulwark_http_requests_total{node="n1",route="GET /pages/{key}",outcome="refused"} 1\n', metrics)
            self.assertIn('bulwark_service_request_seconds_bucket{node="n1",service="page",le="+Inf"}', metrics)
            self.assertEqual(cluster.run("snapshot save", self.folder + "/backup").returncode, 0)

            def kill_and_trace():
                key = until(lambda: next(filter(is_on_node_2, keys), None), "n2 has a key")
                os.kill(json.loads(cluster.run("ps", "-o", "json").stdout)[1]["pid"], signal.SIGKILL)
                time.sleep(0.02)
                return "n2 is unreachable, and its lease on the key" in trace_of(edit(key))

            until(kill_and_trace, "a trace names the killed node")
        restored = launch(1)
        restored.up[:0] = ["--restore", self.folder + "/backup"]
        with restored:
            self.assertEqual(json.loads(until(lambda: restored.run("keys show", "page", "k00").stdout, "the key is shown"))["content"]["shade"], "green")
            self.assertIn("stores nothing", restored.run("keys show", "page", "k29").stderr)


if __name__ == "__main__":
    unittest.main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: the HTTP client verifies certificates, reuses connections, keeps its limits, and reports each outcome truthfully.
Method: a route of a real node calls servers that this test runs on loopback."""
import gzip
import http.server
import json
import select
import socket
import ssl
import tempfile
import threading
import unittest

import web

OK = b"HTTP/1.1 200 OK\r\n"
RESPONSES = {"/ok": OK + b"Content-Length: 2\r\n\r\nhi", "/close/ok": OK + b"Content-Length: 2\r\n\r\nhi", "/close/unframed": OK + b"\r\nhi",
             "/chunks": b"HTTP/1.1 103 Early Hints\r\n\r\n" + OK + b"Transfer-Encoding: chunked\r\n\r\n1\r\nh\r\n1\r\ni\r\n0\r\n\r\n",
             "/large": OK + b"Content-Length: 1001\r\n\r\n" + bytes(1001), "/endless": OK + b"\r\n" + bytes(2000), "/garbage": b"hello\r\n\r\n",
             "/close/cut": OK + b"Content-Length: 9\r\n\r\nhi", "/close/nothing": b"", "/silent": b""}
RESPONSES |= {f"/{status}": b"HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % status for status in (404, 429, 500)}
RESPONSES |= {path: OK + b"Content-Encoding: gzip\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body) for path, body in (
    ("/gzip", gzip.compress(b"h") + gzip.compress(b"i") + b"\n"), ("/bomb", gzip.compress(bytes(100_000))), ("/torn", gzip.compress(b"hi")[:-1]))}
RESPONSES |= {path: b"HTTP/1.1 %d X\r\nLocation: %s\r\nContent-Length: 0\r\n\r\n" % (status, target) for path, status, target in (
    ("/moved", 307, b"ok"), ("/loop", 307, b"/loop"), ("/created", 303, b"/ok"), ("/created-busy", 303, b"/429"), ("/moved-busy", 307, b"/429"))}
RESPONSES |= {"/torn-busy": RESPONSES["/torn"].replace(b"200", b"429", 1), "/twice": RESPONSES["/gzip"].replace(b"gzip", b"gzip, gzip")}
RESPONSES |= {"/terse": b"HTTP/1.1 200\r\nContent-Length: 2\r\n\r\nhi", "http://localhost:1/ok": RESPONSES["/ok"]}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.credentials.append(self.headers["Proxy-Authorization"])
        self.server.requests.append(self.client_address)
        self.wfile.write(RESPONSES[self.path])
        self.close_connection = self.path.startswith("/close")
        if self.close_connection:
            self.connection.shutdown(socket.SHUT_WR)
        self.server.finished.release()

    do_GET = do_POST

    def do_CONNECT(self):
        self.server.credentials.append(self.headers["Proxy-Authorization"])
        self.close_connection = True
        with socket.create_connection(("127.0.0.1", int(self.path.split(":")[1]))) as far:
            self.wfile.write(OK + b"\r\n")
            other = {far: self.connection, self.connection: far}
            while data := (source := select.select(list(other), [], [])[0][0]).recv(1 << 16):
                other[source].sendall(data)


class Client(unittest.TestCase):
    def setUp(self):
        self.port = self.enterContext(web.launch(1)).http(1)

    def serve(self, files=None):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        server.requests, server.finished, server.handle_error = [], threading.Semaphore(0), lambda *_: None
        server.credentials = []
        if files:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*files)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        self.addCleanup(server.shutdown)
        return server

    def call(self, url, **options):
        return json.loads(web.fetch(self.port, "POST", "/call", {"url": url, **options}).text)

    def test_compression_redirects_and_terse_servers(self):
        server = self.serve()
        for path, expected in (("/gzip", "^hi$"), ("/bomb", "^unknown .*1000 bytes"), ("/torn", "^unknown .*incomplete"), ("/terse", "^hi$"),
                               ("/moved", "^hi$"), ("/created", "^hi$"), ("/loop", "^refused .*307"), ("/moved-busy", "^not_done"),
                               ("/created-busy", "^unknown .*was executed"), ("/torn-busy", "^not_done"), ("/twice", "^unknown")):
            self.assertRegex(self.call(f"http://127.0.0.1:{server.server_port}{path}"), expected, path)

    def test_only_the_proxy_sees_its_credentials(self):
        files = web.certificate(self.enterContext(tempfile.TemporaryDirectory()))
        proxy, server = self.serve(), self.serve(files)
        options = {"proxy": f"http://127.0.0.1:{proxy.server_port}", "ca_file": files[0]}
        self.assertEqual(self.call("http://localhost:1/ok", **options), "hi")
        for _ in range(2):
            self.assertEqual(self.call(f"https://127.0.0.1:{server.server_port}/ok", **options), "hi")
        self.assertEqual((proxy.credentials, server.credentials), (["Basic YTpi"] * 2, [None] * 2))
        self.assertRegex(self.call(f"https://localhost:{server.server_port}/ok", **options), "^refused .*mismatch")

    def test_outcomes_limits_and_reuse(self):
        server = self.serve()
        cases = [("/ok", "^hi$"), ("/chunks", "^hi$"), ("/404", "^refused .*404"), ("/429", "^not_done"), ("/500", "^unknown"), ("/close/ok", "^hi$"),
                 ("/ok", "^hi$"), ("/close/nothing", "^unknown"), ("/close/unframed", "^hi$"), ("/close/cut", "^unknown"), ("/garbage", "^unknown"),
                 ("/large", "^unknown .*1000 bytes"), ("/endless", "^unknown .*1000 bytes"), ("/silent", "^unknown .*timed out")]
        for path, expected in cases:
            self.assertRegex(self.call(f"http://127.0.0.1:{server.server_port}{path}", timeout_ms=2000), expected, path)
            self.assertTrue(server.finished.acquire(timeout=10))
        self.assertEqual(len(server.requests), len(cases))
        self.assertEqual(len(set(server.requests[:6])), 1)
        with socket.socket() as deaf:
            deaf.bind(("127.0.0.1", 0))
            self.assertRegex(self.call(f"http://127.0.0.1:{deaf.getsockname()[1]}"), "^not_done .*refused")
            deaf.listen()
            self.assertRegex(self.call(f"https://127.0.0.1:{deaf.getsockname()[1]}", timeout_ms=300), "^not_done .*timed out")

    def test_certificates_are_verified(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        for name, right, wrong in (("IP:127.0.0.1", "127.0.0.1", "localhost"), ("DNS:localhost", "localhost", "127.0.0.1")):
            files = web.certificate(folder, name)
            server = self.serve(files)
            url = f"https://{right}:{server.server_port}"
            self.assertRegex(self.call(url + "/ok"), "^refused .*not trusted")
            self.assertRegex(self.call(url.replace(right, wrong) + "/ok", ca_file=files[0]), "^refused .*mismatch")
            self.assertEqual(self.call(url + "/ok", ca_file=files[0]), "hi")
            self.assertRegex(self.call(url + "/close/unframed", ca_file=files[0]), "^unknown .*cut off")
            self.assertEqual(server.requests, server.requests[:1] * 2)


if __name__ == "__main__":
    unittest.main()

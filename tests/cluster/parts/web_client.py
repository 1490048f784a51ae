# SPDX-License-Identifier: BSD-3-Clause
"""Goal: the HTTP client verifies certificates, reuses connections, keeps its limits, and reports each outcome truthfully.
Method: a route of a real node calls servers that this test runs on loopback."""
import http.server
import json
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


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.requests.append(self.client_address)
        self.wfile.write(RESPONSES[self.path])
        self.close_connection = self.path.startswith("/close")
        if self.close_connection:
            self.connection.shutdown(socket.SHUT_WR)
        self.server.finished.release()


class Client(unittest.TestCase):
    def setUp(self):
        self.port = self.enterContext(web.launch(1)).http(1)

    def serve(self, files=None):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler))
        server.requests, server.finished, server.handle_error = [], threading.Semaphore(0), lambda *_: None
        if files:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*files)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        self.addCleanup(server.shutdown)
        return server

    def call(self, url, **options):
        result = json.loads(web.fetch(self.port, "POST", "/call", {"url": url, **options}).text)
        return result if isinstance(result, str) else f"{result['outcome']} {result['error']}"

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

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: real nodes treat files, limits, origins and streams as browsers expect, and keep secrets out of responses and data files."""
import contextlib
import http.client
import json
import os
import pathlib
import ssl
import tempfile
import time
import unittest
import unittest.mock

import web
from nodes import until
from web import ORIGIN, fetch


def raw_response(port, request):
    with web.connect(port) as connection, contextlib.closing(http.client.HTTPResponse(connection)) as response:
        connection.sendall(request.replace("\r\n", " HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ann\r\n", 1).encode())
        response.begin()
        return response


class Standards(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_files_have_ranges_preconditions_and_compressed_variants(self):
        (self.folder / "login").mkdir()
        for name, text in {"a.js": "0123456789", "a.js.gz": "gzip", "a.js.br": "br", "login/index.html": ""}.items():
            (self.folder / name).write_text(text)
        port = self.enterContext(web.launch(1, "--site", self.folder)).http(1)
        for wanted, expected in (("2-4", ("234", "bytes 2-4/10")), ("-2", ("89", "bytes 8-9/10")), ("9-" + "9" * 30, ("9", "bytes 9-9/10")),
                                 ("8-", ("89", "bytes 8-9/10")), ("4-2", ("0123456789", None)), ("0-1,4-5", ("0123456789", None))):
            response = fetch(port, "GET", "/a.js", headers={"Range": "bytes=" + wanted})
            self.assertEqual((response.text, response.headers["Content-Range"]), expected)
        self.assertEqual(fetch(port, "HEAD", "/a.js", headers={"Range": "bytes=1-"}).status, 200)
        tag = response.headers["ETag"]
        for headers, status in (({"Range": "bytes=10-"}, 416), ({"Range": "bytes=1-", "If-Range": tag}, 206), ({"If-None-Match": "*"}, 304),
                                ({"Range": "bytes=1-", "If-Range": '"old"'}, 200), ({"If-None-Match": f'"old", W/{tag}'}, 304),
                                ({"If-Match": '"old"'}, 412), ({"If-Match": tag}, 200), ({"If-None-Match": tag, "Accept-Encoding": "br"}, 200)):
            self.assertEqual(fetch(port, "GET", "/a.js", headers=headers).status, status, headers)
        for accepted, coding in (("gzip, br", "br"), ("br;q=0.5, GZIP", "gzip"), ("*, br;q=0", "gzip"), ("deflate", None)):
            response = fetch(port, "GET", "/a.js?50%off", headers={"Accept-Encoding": accepted})
            self.assertEqual([response.text] + [response.headers[name] for name in ("Content-Encoding", "Content-Type", "Vary")],
                             [coding or "0123456789", coding, "text/javascript; charset=utf-8", "Accept-Encoding"])
        self.assertEqual([fetch(port, "GET", path).status for path in ("/login", "/things")], [308, 405])

    def test_each_route_has_its_limit_and_a_page_can_read_the_refusal(self):
        port = self.enterContext(web.launch(1, "--http-origins", ORIGIN)).http(1)
        self.assertEqual(fetch(port, "POST", "/large", "x" * 2_999_998).text, "3000000\n")
        self.assertEqual(fetch(port, "POST", "/small", "x" * 8).text, "10\n")
        for path, rest, status in (("/sm%61ll", "Content-Length: 11", 413), ("/things", "Content-Length: 2000000", 413),
                                   ("/small", "Transfer-Encoding: chunked\r\n\r\n6\r\nxxxxxx\r\n5\r\nxxxxx\r\n0", 413),
                                   ("/things", "Cookie: " + "x" * 9000, 431), ("/things", "Idempotency-Key: a\r\nIdempotency-Key: b", 400)):
            response = raw_response(port, f"POST {path}\r\nOrigin: {ORIGIN}\r\n{rest}\r\n\r\n")
            self.assertEqual((response.status, response.headers["Access-Control-Allow-Origin"]), (status, ORIGIN), path)

    def test_a_page_without_tls_is_foreign_to_a_frontend_with_it(self):
        files = web.certificate(self.folder)
        port = self.enterContext(web.launch(1, "--http-tls-cert", files[0], "--http-tls-key", files[1])).http(1)
        tls = ssl.create_default_context(cafile=files[0])
        for scheme, status in (("https", 201), ("http", 403)):
            self.assertEqual(fetch(port, "POST", "/things", headers={"Origin": f"{scheme}://127.0.0.1:{port}"}, tls=tls).status, status)

    def test_streams_negotiate_reconnect_and_expire(self):
        self.enterContext(unittest.mock.patch.dict(os.environ, SHORT_STREAMS="1"))
        port = self.enterContext(web.launch(1)).http(1)
        web.wait_for_topics(port)
        for path, offered, chosen in (("/chat", "v1, v2", "v2"), ("/chat", "v3", None), ("/topics/news", "a, b", "a")):
            response = raw_response(port, f"GET {path}\r\n{web.UPGRADE}Sec-WebSocket-Protocol: {offered}\r\n\r\n")
            self.assertEqual((response.status, response.headers["Sec-WebSocket-Protocol"]), (101, chosen))
        self.assertIsNone(fetch(port, "HEAD", "/chat").headers["Content-Length"])
        self.assertEqual(fetch(port, "GET", "/down").status, 503)
        response = fetch(port, "GET", "/down", headers={"Accept": "text/event-stream"})
        self.assertEqual((response.status, response.headers["Content-Type"]), (200, "text/event-stream"))
        self.assertIn("retry: ", response.text)
        for is_websocket in (False, True):
            with web.Subscriber(port, is_websocket) as subscriber:
                began = time.monotonic()
                self.assertEqual(subscriber.read_event()[0], "closed")
                self.assertLess(time.monotonic() - began, 10)

    def test_an_exception_is_only_in_the_log_and_a_token_in_no_file(self):
        cluster = self.enterContext(web.launch(1, "--tracing=false"))
        port = cluster.http(1)
        web.wait_for_topics(port)

        def is_in_a_file(text):
            return any(path.is_file() and text.encode() in path.read_bytes() for path in pathlib.Path(cluster.folder.name).rglob("*") if path.suffix != ".tmp")

        failure = fetch(port, "GET", "/throw").text
        self.assertNotIn("hunter2", failure)
        line = f"trace={json.loads(failure)['trace_id']} a client's request has failed: std::runtime_error: hunter2"
        until(lambda: is_in_a_file(line), "the exception is logged")
        first, second = (json.loads(fetch(port, "POST", "/login", headers={"Idempotency-Key": "login-1"}).text) for _ in range(2))
        self.assertEqual(first, second)
        self.assertEqual([is_in_a_file("login-1"), is_in_a_file(first)], [True, False])


if __name__ == "__main__":
    unittest.main()

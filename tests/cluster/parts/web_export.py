# SPDX-License-Identifier: BSD-3-Clause
"""Goal: exported spans follow OTLP's rules for retries and OpenTelemetry's conventions for HTTP.
Method: a real node exports to a collector on loopback that gives prepared responses."""
import http.server
import json
import queue
import threading
import time
import unittest

import web
from nodes import until


class Collector(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.path != "/v1/traces":
            self.send_error(404)
            return
        response = self.server.responses.pop(0) if self.server.responses else b"200 OK\r\n\r\n{}"
        for span in body["resourceSpans"][0]["scopeSpans"][0]["spans"]:
            self.server.spans.put(span | {"arrived": time.monotonic()})
        self.wfile.write(b"HTTP/1.0 " + response)


class Export(unittest.TestCase):
    def setUp(self):
        self.collector = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Collector))
        self.collector.responses, self.collector.spans = [], queue.Queue()
        threading.Thread(target=self.collector.serve_forever, args=[0.02], daemon=True).start()
        self.addCleanup(self.collector.shutdown)
        self.url = f"http://127.0.0.1:{self.collector.server_port}"
        self.cluster = self.enterContext(web.launch(1, "--otlp-endpoint", self.url, "--trace-sample", 1))

    def next_span(self):
        return self.collector.spans.get(timeout=30)

    def test_only_passing_failures_are_retried_and_rejections_are_counted(self):
        self.collector.responses = [b"500 X\r\n\r\n", b"429 X\r\nRetry-After: 2\r\n\r\n", b'200 OK\r\n\r\n{"partialSuccess": {"rejectedSpans": "1"}}']
        for _ in range(2):
            trace_id = web.fetch(self.cluster.http(1), "POST", "/things").headers["X-Trace-Id"]
            span = self.next_span()
            self.assertEqual(span["traceId"], trace_id)
        self.assertGreaterEqual(self.next_span()["arrived"] - span["arrived"], 2)
        until(lambda: 'bulwark_spans_dropped_total{node="n1"} 2\n' in self.cluster.run("metrics").stdout, "both spans count as dropped")

    def test_http_spans_have_the_standard_attributes(self):
        web.fetch(self.cluster.http(1), "POST", "/call", {"url": self.url + "/secret"})
        spans = {}
        while "POST /call" not in spans:
            span = self.next_span()
            spans[span["name"]] = {field["key"]: field["value"] for field in span.get("attributes", [])}
        self.assertEqual([spans["POST /call"][key] for key in ("http.request.method", "http.route", "url.scheme", "http.response.status_code")],
                         [{"stringValue": "POST"}, {"stringValue": "/call"}, {"stringValue": "http"}, {"intValue": "200"}])
        self.assertEqual([spans["POST"][key]["stringValue"] for key in ("server.address", "url.full", "error.type")],
                         ["127.0.0.1", self.url + "/REDACTED", "404"])


if __name__ == "__main__":
    unittest.main()

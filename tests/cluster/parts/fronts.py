# SPDX-License-Identifier: BSD-3-Clause
"""Goal: the frontends serve real clients, explain errors, stay bounded and fail no request in a planned restart; an
application's options, log lines and metrics appear with those of the node. Method: real nodes and Python's standard clients."""
import contextlib
import http.client
import json
import os
import pathlib
import re
import resource
import socket
import ssl
import struct
import subprocess
import tempfile
import threading
import unittest

from nodes import Launched, free_base, say, until
from web import fetch

PROGRAM = os.environ["PARTS"]


def call(port, path, body=None, headers=None):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=20)) as client:
        client.request("GET" if body is None else "POST", path, body, headers or {})
        answer = client.getresponse()
        return answer.status, json.load(answer)


def raw(port, data):
    with socket.create_connection(("127.0.0.1", port), 20) as connection, connection.makefile("rb") as replies:
        connection.sendall(data)
        connection.shutdown(socket.SHUT_WR)
        return replies.read().decode()


class OpenFronts(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.enterClassContext(Launched(PROGRAM, 3, "--log-format", "json"))
        cls.port = cls.cluster.http(1)

    def test_the_rules_of_http_hold(self):
        self.assertRegex(raw(self.port, b"\r\nHEAD http://localhost/openapi.json HTTP/1.1\r\nHost: a\r\n\r\n"), r"(?s)^HTTP/1.1 200.*\nDate: .*\r\n\r\n$")
        self.assertRegex(raw(self.port, b"GET /services/echo/add HTTP/1.0\r\n\r\n"), r"(?s)^HTTP/1.1 405.*\nAllow: POST\r")
        for hosts in (b"", b"Host: a\r\nHost: b\r\n"):
            self.assertRegex(raw(self.port, b"GET /openapi.json HTTP/1.1\r\n%s\r\n" % hosts), "^HTTP/1.1 400")

    def test_a_rebound_name_is_refused_and_proxies_are_not(self):
        rebound = {"Host": f"elsewhere.example:{self.port}", "X-Forwarded-For": "192.0.2.1"}
        self.assertEqual(call(self.port, "/openapi.json", headers=rebound)[0], 403)
        for headers in ({"Host": "shop.example"}, {"Host": "shop.example:8443"}, {"Host": f"upstream:{self.port}"}, {**rebound, "Via": "1.1 proxy"}):
            self.assertEqual(call(self.port, "/openapi.json", headers=headers)[0], 200, headers)

    def test_services_keys_states_and_jobs_are_called_by_their_fields(self):
        self.assertEqual(call(self.port, "/services/echo/add", '{"amount": 4}'), (200, 4))
        for node in (1, 2, 3):
            self.assertEqual(call(self.cluster.http(node), "/keyed/sum/a%2Fb%20%C3%A9/add", '{"amount": 5}'), (200, 5 * node))
            once = {"Idempotency-Key": "k1"}
            self.assertEqual(call(self.cluster.http(node), "/keyed/sum/once/add", '{"amount": 7}', once), (200, 7))
            self.assertEqual(call(self.cluster.http(node), "/states/ledger/add", '{"amount": 7}', once), (200, 7))
            self.assertEqual(call(self.cluster.http(node), "/services/echo/add", f'{{"amount": {node}}}', once), (200, 1))
        self.assertEqual(call(self.port, "/states/ledger/total", ""), (200, 7))
        job = call(self.port, "/jobs/doubling", '{"number": 21}')[1]["id"]
        self.assertEqual(call(self.cluster.http(2), f"/jobs/doubling/{job}?wait_ms=5000")[1]["result"], 42)
        self.assertIn("/keyed/sum/{key}/add", call(self.port, "/openapi.json")[1]["paths"])

    def test_bad_requests_get_a_status_that_names_the_cause(self):
        status, response = call(self.port, "/services/echo/add", '{"amount": "4"}')
        self.assertEqual((status, response["field"]), (400, "amount"))
        status, response = call(self.port, "/services/echo/add", " " * (3 << 20))
        self.assertEqual((status, response["field"]), (413, "body"))
        self.assertEqual(call(self.port, "/services/echo/add", iter([b" " * (1 << 19)] * 3))[0], 413)
        self.assertEqual(call(self.port, "/services/echo/add", "{")[0], 400)
        self.assertEqual(call(self.port, f"/keyed/sum/{'k' * 256}/add", "{}")[0], 400)
        self.assertEqual(call(self.port, "/openapi.json", headers={"X": "x" * 9000})[0], 431)
        self.assertEqual(call(self.port, "/services/echo/add", "{}", {"Origin": "http://page.example"})[0], 403)
        self.assertTrue(raw(self.port, b"\x16\x03\x01 hello\r\n\r\n").startswith("HTTP/1.1 400"))

    def test_requests_may_follow_each_other_come_in_chunks_or_ask_first(self):
        head = b"POST /services/echo/add HTTP/1.1\r\nHost: a\r\n"
        response = raw(self.port, head + b'Content-Length: 12\r\n\r\n{"amount":1}' +
                       head + b'Transfer-Encoding: chunked\r\n\r\n5\r\n{"amo\r\n7\r\nunt":2}\r\n0\r\n\r\n' +
                       head + b'Expect: 100-continue\r\nContent-Length: 12\r\n\r\n{"amount":3}')
        self.assertEqual(re.findall(r"^(\d)$|(100) Continue", response, re.M), [("1", ""), ("2", ""), ("", "100"), ("3", "")])

    def test_bad_framing_is_refused_and_a_trailer_is_no_header(self):
        head = b"POST /jobs/doubling HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: %s\r\n\r\n"
        chunks = b"2\r\n{}\r\n0\r\nIdempotency-Key: %s\r\n\r\n"
        self.assertRegex(raw(self.port, head % b"chunked" + chunks % (b"x" * 70_000)), "^HTTP/1.1 431")
        self.assertRegex(raw(self.port, head % b"chunked" + b"2;" + b"x" * 70_000), "^HTTP/1.1 431")
        for coding in (b"identity", b"chunked, gzip", b"gzip, chunked"):
            self.assertEqual(re.findall(r"HTTP/1.1 (\d+)", raw(self.port, head % coding + chunks % b"x")), ["400"])
        self.assertRegex(raw(self.port, head % b"chunked" + chunks % b"trailer"), '"id":"[0-9a-f]{32}"')

    def test_lines_in_the_body_of_an_http_request_are_not_run(self):
        self.assertRegex(raw(self.cluster.lines(1), b"POST / HTTP/1.1\r\n\r\nK posted\n"), r"^ERROR refused .*not HTTP\n$")
        self.assertEqual(say(self.cluster.lines(1), ["G posted"])[0], ["0"])

    def test_lines_are_answered_in_their_order_and_a_long_one_is_refused(self):
        port = self.cluster.lines(1)
        response = raw(port, b"".join(b"K o%d\r\nR\nK o%d\nK o%d\n" % (index, index, index) for index in range(100))).split()
        # Two messages for a key may be reordered while the key moves.
        self.assertEqual([(response[index + 1], sorted(response[index:index + 4])) for index in range(0, 400, 4)], [("1", ["1", "1", "2", "3"])] * 100)
        self.assertRegex(raw(port, b"J\nR\n"), r"^ERROR unknown [^:]* trace ID [0-9a-f]{32}\n1\n$")
        self.assertRegex(raw(port, b"R\n" + b"x" * (2 << 20)), r"^1\nERROR refused .*too long.*\n$")

    def test_ten_thousand_connections_may_rest(self):
        hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        if hard_limit < 10_500:
            self.skipTest(f"a process may have {hard_limit} descriptors here")
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
        with contextlib.ExitStack() as cleanup:
            idle = [cleanup.enter_context(socket.create_connection(("127.0.0.1", self.port), 20)) for _ in range(10_000)]
            for connection in idle:  # A reset frees the ports immediately.
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.assertEqual(call(self.port, "/services/echo/add", '{"amount": 4}'), (200, 4))
            for connection in idle[::1000]:
                connection.sendall(b"GET /openapi.json HTTP/1.1\r\nHost: a\r\n\r\n")
                self.assertEqual(connection.recv(12), b"HTTP/1.1 200")

    def test_a_planned_restart_fails_no_request(self):
        is_over, succeeded, failed = threading.Event(), [], []

        def customer(node):
            client = http.client.HTTPConnection("127.0.0.1", self.cluster.http(node), timeout=20)
            while not is_over.wait(0.002):
                try:
                    client.request("POST", "/keyed/sum/drained/add", '{"amount": 1}')
                    answer = client.getresponse()
                    (succeeded if answer.status == 200 else failed).append(json.load(answer))
                except ConnectionRefusedError:  # Nothing was sent, so the request can go to the next node.
                    node = node % 3 + 1
                    client = http.client.HTTPConnection("127.0.0.1", self.cluster.http(node), timeout=20)
                except (OSError, http.client.HTTPException) as problem:
                    failed.append(problem)
                    client.close()
            client.close()

        customers = [threading.Thread(target=customer, args=(node,)) for node in (1, 2, 3)]
        for thread in customers:
            thread.start()
        restarted = self.cluster.run("rolling-restart")
        is_over.set()
        for thread in customers:
            thread.join()
        self.assertEqual(restarted.returncode, 0, restarted.stderr)
        self.assertEqual(failed, [])
        self.assertGreater(len(succeeded), 100)
        self.assertEqual(sorted(succeeded), list(range(1, len(succeeded) + 1)))

    def test_log_lines_and_metrics_of_the_application_stand_beside_the_nodes(self):
        say(self.cluster.lines(2), ['? "a" {} \x1b[2J', "K measured"])
        logged = until(lambda: [line for line in self.cluster.run("logs", "n2").stdout.splitlines() if "understood" in line], "a line")
        self.assertIn('"level":"warning","node":"n2"', logged[0])
        self.assertNotIn("\x1b", logged[0])
        metrics = self.cluster.run("metrics").stdout
        self.assertEqual(metrics.count("# TYPE parts_amounts histogram\n"), 1)
        self.assertRegex(metrics, r'parts_amounts_bucket\{node="n\d",le="\+Inf"\} [1-9]')
        self.assertRegex(metrics, r'parts_tries_total\{node="n3"\} \d')


class Options(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def refusal(self, *words):
        result = subprocess.run([PROGRAM, "node", "--id", "1", "--data", self.folder / "d", *words], capture_output=True,
                                text=True, timeout=30, check=False)
        self.assertEqual(result.returncode, 2, result.stderr)
        return result.stderr

    def test_those_of_the_application_are_read_and_refused_as_the_nodes(self):
        self.assertIn("--workers: expected a whole number", self.refusal("--workers", "-1"))
        (self.folder / "n.toml").write_text('faulty = true\nworkers = "many"\n')
        self.assertIn("--workers: expected a whole number", self.refusal("--config", self.folder / "n.toml"))
        self.assertRegex(subprocess.check_output([PROGRAM, "node", "--help"], text=True), r"--workers VALUE\W+32")

    def test_other_machines_are_not_served_without_a_token(self):
        # This address is reserved for documentation, so no machine has it.
        self.assertIn("--http-token-file", self.refusal("--http-port", str(free_base()), "--http-host", "192.0.2.1"))

    def test_a_token_is_asked_of_everybody_and_never_shown(self):
        token = "0123456789-not-for-logs"
        (self.folder / "token").write_bytes(b"\xef\xbb\xbf" + token.encode() + b"\r\n")
        files = [word for front in ("http", "lines") for word in (f"--{front}-token-file", self.folder / "token")]
        with Launched(PROGRAM, 1, *files) as cluster:
            for header in ("", "Bearer", "Bearer " + token[:-1], "Bearer " + token * 2, token):
                self.assertEqual(call(cluster.http(1), "/openapi.json", headers={"Authorization": header})[0], 401)
            self.assertEqual(call(cluster.http(1), "/openapi.json", headers={"Authorization": "bearer " + token})[0], 200)
            for header, challenge in (("Basic YQ==", "Bearer"), ("Bearer guess", 'Bearer error="invalid_token"')):
                response = fetch(cluster.http(1), "GET", "/openapi.json", headers={"Authorization": header})
                self.assertEqual(response.getheader("WWW-Authenticate"), challenge)
            self.assertRegex(raw(cluster.lines(1), b"TOKEN guess\nR\n"), r"^ERROR refused [^\n]*\n$")
            self.assertEqual(say(cluster.lines(1), ["TOKEN " + token, "R"])[0], ["OK", "1"])
            self.assertNotIn(token, cluster.run("logs").stdout)

    def certificate(self, name, issuer=None):
        """Returns the files of a certificate and its key. Without an issuer, it is self-signed."""
        signing = ["-CA", issuer[0], "-CAkey", issuer[1]] if issuer else []
        files = self.folder / f"{name}.pem", self.folder / f"{name}.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", f"/CN={name}",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-out", files[0], "-keyout", files[1], *signing], check=True, capture_output=True)
        return files

    def test_tls_serves_those_with_a_certificate_and_takes_up_a_new_one(self):
        server, root = self.certificate("front"), self.certificate("root")
        intermediate, stranger = self.certificate("intermediate", root), self.certificate("stranger", root)
        client = self.certificate("client", intermediate)

        def exchange(port, data, identity=client):
            context = ssl.create_default_context(cafile=server[0])
            if identity:
                context.load_cert_chain(*identity)
            with contextlib.suppress(OSError), context.wrap_socket(socket.create_connection(("127.0.0.1", port), 20), server_hostname="127.0.0.1",
                                                                   suppress_ragged_eofs=False) as connection, connection.makefile("rb") as replies:
                connection.sendall(data)
                return replies.read().decode()
            return ""

        self.assertIn("--http-tls-key", self.refusal("--http-port", str(free_base()), "--http-tls-cert", server[0]))
        files = [word for front in ("http", "lines") for kind, file in zip(("cert", "key", "ca"), (*server, intermediate[0]))
                 for word in (f"--{front}-tls-{kind}", file)]
        body = b'{"amount": 4}'.ljust(100_000)
        request = b"POST /services/echo/add HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body)
        with Launched(PROGRAM, 1, *files) as cluster:
            self.assertRegex(exchange(cluster.http(1), request), r"(?s)^HTTP/1.1 200.*\n4\n$")
            self.assertRegex(exchange(cluster.lines(1), b"R\n" * 5000 + b"x" * ((1 << 20) + 1)), r"^(1\n){5000}ERROR refused .*too long.*\n$")
            for identity in (None, stranger):
                self.assertEqual(exchange(cluster.http(1), request, identity) + exchange(cluster.lines(1), b"R\n", identity), "")
            self.assertNotIn("1", say(cluster.lines(1), ["R"] * 9)[0])
            self.certificate("front")
            until(lambda: exchange(cluster.http(1), request), "it has the new certificate", 10)

    def test_a_front_is_off_unless_it_is_asked_for(self):
        with Launched(PROGRAM, 1, http=False) as cluster:
            tree = cluster.run("tree").stdout
        self.assertIn("lines-front", tree)
        self.assertNotIn("http-front", tree)


if __name__ == "__main__":
    unittest.main()

# SPDX-License-Identifier: BSD-3-Clause
"""A server that behaves as awkwardly as the documentation of S3 allows. It checks signatures with code of its own."""
import base64
import calendar
import email.utils
import hashlib
import hmac
import http.server
import itertools
import json
import re
import threading
import time
import urllib.parse
from xml.sax.saxutils import escape


class FakeS3(http.server.ThreadingHTTPServer):
    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.objects, self.clock_offset, self.region, self.counter = {}, 0, "eu-north-1", itertools.count()
        self.credential_requests = itertools.count()
        self.credentials = ("first-id", "first/secret+key", "first-session-token")
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def handle_error(self, *_):
        """Nodes that stop leave their requests unfinished."""


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def respond(self, status, body=b"", **headers):
        self.send_response_only(status)
        date = email.utils.formatdate(time.time() + self.server.clock_offset, usegmt=True)
        for name, value in {"Date": date, "Content-Length": len(body), **headers}.items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()
        self.wfile.write(body)

    def refuse(self, status, code, message="", **headers):
        self.respond(status, f'<?xml version="1.0"?>\n<Error><Code>{code}</Code><Message>{escape(message)}</Message></Error>'.encode(), **headers)

    def signature(self, path, query, scope, names, body):
        pairs = sorted((urllib.parse.quote(name, safe=""), urllib.parse.quote(value, safe="")) for name, value in query.items())
        canonical = [self.command, urllib.parse.quote(path), "&".join(map("=".join, pairs)), *(f"{name}:{self.headers[name]}" for name in names.split(";")),
                     "", names, hashlib.sha256(body).hexdigest()]
        key = ("AWS4" + self.server.credentials[1]).encode()
        for part in scope.split("/"):
            key = hmac.digest(key, part.encode(), "sha256")
        text = ["AWS4-HMAC-SHA256", self.headers["x-amz-date"], scope, hashlib.sha256("\n".join(canonical).encode()).hexdigest()]
        return hmac.digest(key, "\n".join(text).encode(), "sha256").hex()

    def serve(self):
        server, body = self.server, self.rfile.read(int(self.headers["Content-Length"] or 0))
        if self.path == "/credentials":
            if next(server.credential_requests) % 2 == 0:
                return self.respond(503)
            fields = dict(zip(("AccessKeyId", "SecretAccessKey", "Token"), server.credentials), Expiration="2999-01-01T00:00:00Z")
            return self.respond(200 if self.headers["Authorization"] == "pod-token" else 401, json.dumps(fields).encode())
        url = urllib.parse.urlsplit(self.path)
        path, query = urllib.parse.unquote(url.path), dict(urllib.parse.parse_qsl(url.query))
        pattern = r"AWS4-HMAC-SHA256 Credential=[^/]+/(.*), ?SignedHeaders=(.*), ?Signature=(.*)"
        scope, names, signature = re.fullmatch(pattern, self.headers["Authorization"]).groups()
        turn = next(server.counter) % 11
        if turn == 3:
            return self.refuse(503, "SlowDown")
        if turn == 7:
            self.close_connection = True
            return None
        if self.headers["x-amz-security-token"] != server.credentials[2] or "x-amz-security-token" not in names:
            return self.refuse(400, "ExpiredToken", f"The token {self.headers['x-amz-security-token']} has expired.")
        if scope.split("/")[1] != server.region:
            return self.refuse(400, "AuthorizationHeaderMalformed", x_amz_bucket_region=server.region)
        if abs(calendar.timegm(time.strptime(self.headers["x-amz-date"], "%Y%m%dT%H%M%SZ")) - time.time() - server.clock_offset) > 900:
            return self.refuse(403, "RequestTimeTooSkewed")
        if signature != self.signature(path, query, scope, names, body):
            return self.refuse(403, "SignatureDoesNotMatch")
        bucket, _, key = path[1:].partition("/")
        if bucket != "bucket":
            return self.refuse(404, "NoSuchBucket", "The specified bucket does not exist")
        return self.execute(key, query, body)

    def execute(self, key, query, body):
        objects = self.server.objects
        if self.command == "PUT":
            if self.headers["Content-MD5"] != base64.b64encode(hashlib.md5(body).digest()).decode():
                return self.refuse(400, "InvalidRequest", "Object Lock requires Content-MD5.")
            objects[key] = body
            return self.respond(200)
        if self.command == "DELETE":
            objects.pop(key, None)
            return self.respond(204)
        if key:
            return self.respond(200, objects[key]) if key in objects else self.refuse(404, "NoSuchKey")
        # The first page is empty, and the others have three objects.
        token = query.get("continuation-token")
        after = token[3:] if token else ""
        rest = sorted((name, len(content)) for name, content in objects.copy().items() if name.startswith(query["prefix"]) and name > after)
        page = rest[:3] if token else []
        text = "".join(f"<Contents><Key>{escape(name)}</Key><Size>{size}</Size></Contents>" for name, size in page)
        if len(page) < len(rest):
            text += f"<IsTruncated>true</IsTruncated><NextContinuationToken>{escape('+/=' + (page[-1][0] if page else ''))}</NextContinuationToken>"
        return self.respond(200, f'<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/">{text}</ListBucketResult>'.encode())

    do_GET = do_PUT = do_DELETE = serve

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: the manual's configuration of nginx serves pages, WebSockets and event streams, also through an outage.
Method: a real nginx runs that configuration, with only its addresses and certificate replaced."""
import os
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest

import web
from nodes import until

MANUAL = pathlib.Path(__file__).parents[3] / "docs/reverse-proxy.md"
NGINX = shutil.which("nginx", path=os.environ["PATH"] + ":/usr/sbin")


def is_listening(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Proxy(unittest.TestCase):
    def start_nginx(self, cluster, port):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        files = web.certificate(folder)
        site = MANUAL.read_text().split("```nginx\n")[1].split("```")[0]
        site = re.sub(r"n(\d)\.internal:8200", lambda found: f"127.0.0.1:{cluster.http(int(found[1]))}", site)
        site = site.replace("listen 443", f"listen 127.0.0.1:{port}").replace("/etc/ssl/shop.crt", files[0]).replace("/etc/ssl/shop.key", files[1])
        paths = "".join(f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (folder / "nginx.conf").write_text(f"daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {paths} {site} }}")
        nginx = self.enterContext(subprocess.Popen([NGINX, "-p", folder, "-c", "nginx.conf", "-e", "stderr"]))
        self.addCleanup(nginx.kill)
        until(lambda: is_listening(port), "nginx listens")
        return ssl.create_default_context(cafile=files[0])

    def test_the_configuration_in_the_manual(self):
        cluster = self.enterContext(web.launch(3))
        port = cluster.http(4)
        tls = self.start_nginx(cluster, port)

        def check_streams():
            for node in (1, 2, 3):
                web.wait_for_topics(cluster.http(node))
            web.wait_for_topics(port, tls)
            for is_websocket in (False, True):
                with web.Subscriber(port, is_websocket, "Origin: https://localhost\r\n", tls) as subscriber:
                    web.fetch(port, "POST", "/topics/news", {"number": 7}, tls=tls)
                    self.assertEqual(next(data for name, data in iter(subscriber.next, None) if name != "missed")["number"], 7)

        check_streams()
        for scheme, status in (("https", 201), ("http", 403)):
            self.assertEqual(web.fetch(port, "POST", "/things", headers={"Origin": f"{scheme}://127.0.0.1:{port}"}, tls=tls).status, status)
        cluster.run("down")
        self.assertEqual(web.fetch(port, "POST", "/things", tls=tls).status, 502)
        response = web.fetch(port, "GET", "/topics/news.html", headers={"Accept": "text/event-stream"}, tls=tls)
        self.assertEqual((response.status, response.headers["Content-Type"], response.text), (200, "text/event-stream", "retry: 2000\n\n"))
        self.assertEqual(cluster.run("up", *cluster.up).returncode, 0)
        check_streams()


if __name__ == "__main__":
    if not NGINX:
        print("skipped: install nginx")
        sys.exit(77)
    unittest.main()

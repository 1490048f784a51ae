# SPDX-License-Identifier: BSD-3-Clause
"""Goal: files stream through real nodes in bounded memory, appear whole or not at all, and never run in a browser."""
import concurrent.futures
import pathlib
import random
import re
import socket
import subprocess
import unittest

from ledger_case import LedgerCase
from nodes import sized, until

FILES = "/accounts/a/receipts"
FILE_BYTES_MAX = 64 << 20


def form(*parts):
    body = b"".join(b"--edge\r\nContent-Disposition: form-data; " + header + b"\r\n\r\n" + content + b"\r\n" for header, content in parts)
    return body + b"--edge--\r\n"


class Files(LedgerCase):
    def begin_upload(self, size, sent, *headers):
        connection = self.enterContext(socket.create_connection(("127.0.0.1", self.cluster.http(1)), 30))
        lines = [f"PUT {FILES}/f HTTP/1.1", "Host: localhost", "Authorization: Bearer ann", f"Content-Length: {size}", *headers, "", ""]
        connection.sendall("\r\n".join(lines).encode() + sent)
        return connection

    def stored_chunks(self):
        return self.cli_json("keys verify", "account")["items"]

    def peak_memory(self):
        return max(int(re.findall(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[0]) << 10 for pid in self.pids())

    def test_uploads_forms_and_ranges(self):
        self.launch()
        content = random.Random(1).randbytes(700_000)
        for size in (0, 1, 128 << 10, (128 << 10) + 1, len(content)):
            self.assertEqual(self.must("PUT", FILES + "/f", content[:size]).json(), {"name": "f", "size": size})
            self.assertEqual(self.must("GET", FILES + "/f", node=2).body, content[:size])
        for wanted, part in (("0-0", content[:1]), ("131000-655400", content[131000:655401]), ("-5", content[-5:]), ("699990-", content[-10:])):
            self.assertEqual(self.must("GET", FILES + "/f", headers={"Range": "bytes=" + wanted}, status=206).body, part)
        self.must("GET", FILES + "/f", headers={"Range": "bytes=700000-"}, status=416)
        head = self.must("HEAD", FILES + "/f").headers
        self.assertEqual(head["Content-Length"], "700000")
        self.must("GET", FILES + "/f", headers={"If-None-Match": head["ETag"]}, status=304)
        self.must("PUT", FILES + "/f", iter([content[:9], content[9:300_000]]))  # This is sent in chunks.
        self.assertEqual(self.must("GET", FILES + "/f", headers={"Range": "bytes=5-", "If-Range": head["ETag"]}).body, content[:300_000])
        self.must("GET", FILES + "/f", user="bob", status=404)
        self.must("PUT", FILES + "/f", b"x", user="", status=401)

        (self.folder / "Beleg ü.png").write_bytes(content)
        subprocess.run(["curl", "-sSf", "-o", "/dev/null", "-H", "Authorization: Bearer ann", "-F", "note=lunch", "-F", f"file=@{self.folder}/Beleg ü.png",
                        f"http://127.0.0.1:{self.cluster.http(3)}{FILES}"], check=True)
        image = self.must("GET", FILES + "/Beleg%20%C3%BC.png")
        self.assertEqual((image.body, image.headers["Content-Type"]), (content, "image/png"))
        as_form, file = {"Content-Type": "multipart/form-data; boundary=edge"}, (b'name="f"; filename="g"', content)
        for body, problem in ((form(file)[:-12], "ends before"), (form(file, file), "several files"), (form((b'name="f"', b"x")), "no file"),
                              (form(*[(b'name="f"', b"")] * 1001), "1000 parts"), (form((b'name="f"; filename=".."', b"x")), "other than"),
                              (form((file[0] + b"\r\nContent-Transfer-Encoding: base64", b"eA==")), "encoded file")):
            self.assertIn(problem, self.must("POST", FILES, body, headers=as_form, status=400).json()["error"])
        self.assertEqual([entry["name"] for entry in self.must("GET", FILES).json()], ["Beleg ü.png", "f"])
        self.assertEqual(self.must("POST", FILES, form((rb'name="f"; filename="a\"b"', b"")), headers=as_form).json()["name"], 'a"b')
        self.must("DELETE", FILES + "/f", headers={"If-Match": '"other"'}, status=400)
        self.assertTrue(self.must("DELETE", FILES + "/f").json())
        self.must("DELETE", "/accounts/a")
        self.assertEqual(self.must("GET", FILES).json(), [])
        until(lambda: self.stored_chunks() == 0, "all chunks are erased")

    def test_no_upload_is_served_as_a_page_or_a_script(self):
        self.launch(nodes=1)
        for kind in ("text/html", "TEXT/HTML; charset=utf-8", "image/svg+xml", "application/xhtml+xml", "text/xml", "text/javascript", "text/css",
                     "image/png, text/html", ""):
            self.must("PUT", FILES + "/page.html", b"<script>alert(1)</script>", headers={"Content-Type": kind})
            headers = self.must("GET", FILES + "/page.html").headers
            names = "Content-Type", "Content-Disposition", "X-Content-Type-Options", "Content-Security-Policy"
            self.assertEqual([headers[name].split(";")[0] for name in names], ["application/octet-stream", "attachment", "nosniff", "sandbox"])

    def test_a_broken_upload_leaves_the_earlier_file(self):
        self.launch()
        self.must("PUT", FILES + "/f", b"earlier")
        connection = self.begin_upload(9 << 20, bytes(2 << 20))
        until(lambda: self.stored_chunks() > 8, "a part is stored")
        self.assertEqual(self.must("GET", FILES + "/f", node=2).body, b"earlier")
        connection.close()
        until(lambda: self.stored_chunks() == 1, "the part is removed")
        for size in (FILE_BYTES_MAX + 1, 2 * FILE_BYTES_MAX):
            self.assertRegex(self.begin_upload(size, b"", "Expect: 100-continue").recv(999), b"^HTTP/1.1 413 ")

        self.begin_upload(9 << 20, bytes(2 << 20))
        self.kill(1)
        until(lambda: self.call("GET", FILES + "/f", node=2).body == b"earlier", "the file is served again")

    def test_a_repeated_idempotency_key_does_not_replace_a_newer_file(self):
        self.launch()
        once, content = {"Idempotency-Key": "first"}, bytes(600_000)
        self.begin_upload(len(content), content[:300_000], "Idempotency-Key: first").close()
        first = self.must("PUT", FILES + "/f", content, headers=once).body
        self.assertEqual(self.must("GET", FILES + "/f").body, content)
        self.must("PUT", FILES + "/f", b"newer", headers={"Content-Type": 'text/plain; charset="ISO-8859-1"'})
        self.assertEqual(self.must("PUT", FILES + "/f", content, headers=once, node=2).body, first)
        newer = self.must("GET", FILES + "/f")
        self.assertEqual((newer.body, newer.headers["Content-Type"]), (b"newer", "text/plain; charset=ISO-8859-1"))
        until(lambda: self.stored_chunks() == 1, "the repeated upload is removed")

    def test_the_largest_files_need_little_memory(self):
        self.launch("--storage-memory-mib", 32, nodes=1)
        until(lambda: re.search(r"bulwark_keyed_on_disk\{.*\} 1", self.cli("metrics")), "the keys are on disk")
        content = random.Random(2).randbytes(FILE_BYTES_MAX)
        self.must("PUT", FILES + "/first", content)
        before, names = self.peak_memory(), [f"{FILES}/{number}" for number in range(sized(3, 10))]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            list(pool.map(lambda name: self.must("PUT", name, content), names))
            self.assertTrue(all(pool.map(lambda name: self.must("GET", name).body == content, names)))
        self.assertLess(self.peak_memory() - before, 2 * FILE_BYTES_MAX)
        self.assertIn(b"64 MiB", self.must("PUT", FILES + "/first", iter([content, b"!"]), status=413).body)


if __name__ == "__main__":
    unittest.main()

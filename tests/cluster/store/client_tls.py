# SPDX-License-Identifier: BSD-3-Clause
"""Goal: clients work over TLS as without it; new certificates are loaded and bad files are named; garbage affects no other client.
Method: real nodes with certificates made by openssl; redis-py and bare sockets."""
import contextlib
import random
import shutil
import socket
import ssl
import subprocess

from nodes import until
from stores import NODES, LONG_TIMEOUTS, PROGRAM, Launched, StoreTest, main, make_certificate, repeating, served


def read_to_end(connection):
    """Reads until the node closes the connection."""
    with connection.makefile("rb") as stream, contextlib.suppress(ConnectionResetError):
        return stream.read()
    return b""


class WithTls(StoreTest):
    def setUp(self):
        self.folder = self.scratch()
        self.first, self.second = make_certificate(self.folder, "first"), make_certificate(self.folder, "second")
        self.files = self.folder / "in-use.crt", self.folder / "in-use.key"
        for source, file in zip(self.first, self.files):
            shutil.copy(source, file)
        trusted = self.folder / "trusted"
        trusted.write_text(self.first[0].read_text() + self.second[0].read_text())
        self.context = ssl.create_default_context(cafile=trusted)
        self.store = self.enterContext(Launched(*LONG_TIMEOUTS, "--resp-cert", self.files[0], "--resp-key", self.files[1]))
        self.store.login = {"ssl": True, "ssl_ca_certs": trusted}
        self.store.await_serving()

    def plain(self):
        return socket.create_connection(("127.0.0.1", self.store.port(1)), 20)

    def secure(self):
        return self.context.wrap_socket(self.plain(), server_hostname="127.0.0.1", suppress_ragged_eofs=False)

    def name_shown(self):
        with self.secure() as connection:
            return connection.getpeercert()["subject"][0][0][1]

    def test_large_values_and_long_pipelines_pass(self):
        client, value = self.store.client(1, decode_responses=False), random.Random(1).randbytes(1 << 20)
        pipeline = client.pipeline(transaction=False)
        for number in range(20):
            pipeline.set(number, value)
        self.assertTrue(all(pipeline.execute()))
        for number in range(40):
            pipeline.get(number % 20)
        self.assertTrue(pipeline.execute() == [value] * 40)
        for _ in range(5000):
            pipeline.incr("count")
        self.assertEqual(pipeline.execute(), [*range(1, 5001)])
        client.set("large", value)
        with self.secure() as connection:
            connection.sendall(b"GET large\r\nQUIT\r\n")
            self.assertTrue(read_to_end(connection) == b"$1048576\r\n" + value + b"\r\n+OK\r\n")

    def test_a_command_may_come_byte_by_byte_and_by_either_version(self):
        for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
            self.context.maximum_version = version
            with self.secure() as connection:
                for byte in b"*2\r\n$4\r\nECHO\r\n$2\r\nhi\r\nQUIT\r\n":
                    connection.sendall(bytes([byte]))
                self.assertEqual(read_to_end(connection), b"$2\r\nhi\r\n+OK\r\n")

    def test_new_files_are_taken_up_and_bad_ones_are_not(self):
        with self.secure() as old_connection:
            shutil.copy(self.second[0], self.files[0])
            until(lambda: self.assertEqual(self.name_shown(), "first") or str(self.files[1]) in self.store.logs(), "the key is said not to fit")
            shutil.copy(self.second[1], self.files[1])
            until(lambda: self.name_shown() == "second", "the new certificate is shown")
            self.files[0].unlink()
            self.assertEqual(self.name_shown(), "second")
            old_connection.sendall(b"PING\r\n")
            self.assertEqual(old_connection.recv(100), b"+PONG\r\n")

    def test_plain_text_and_nonsense_harm_nobody(self):
        client, rng = self.store.client(1), random.Random(2)
        with repeating(lambda: client.incr("count")):
            for sent in (b"SET plain 1\r\n", b"*1\r\n$4\r\nPING\r\n", b"GET / HTTP/1.1\r\n\r\n", *(rng.randbytes(20000) for _ in range(20))):
                with self.plain() as connection:
                    connection.sendall(sent)
                    self.assertNotIn(b"+OK", read_to_end(connection))
            for _ in range(20):
                with self.plain() as connection:
                    connection.sendall(b"\x16\x03\x01\x02\x00\x01")  # This is the start of a ClientHello.
                with self.secure() as connection:
                    socket.socket.sendall(connection, b"\x17\x03\x03\x00\x20" + rng.randbytes(32))
                    self.assertRaises(OSError, connection.recv, 100)
            until(lambda: client.info("clients")["connected_clients"] <= 2, "their connections are gone")
        self.assertIsNone(client.get("plain"))

    def test_the_operator_needs_no_certificate(self):
        self.store.client(1).set("color", "blue")
        self.store.run("rolling-restart")
        self.store.run("snapshot save", self.folder / "backup")
        self.store.expect_equal_states()
        self.assertEqual([served(lambda: self.store.client(node).get("color")) for node in NODES], ["blue"] * len(NODES))


class WithBadFiles(StoreTest):
    def test_a_node_names_the_file_and_does_not_start(self):
        folder = self.scratch()
        (certificate, key), (_, other_key) = make_certificate(folder, "one"), make_certificate(folder, "other")
        for words, expected in ((("--resp-cert", folder / "missing", "--resp-key", key), folder / "missing"),
                                (("--resp-cert", key, "--resp-key", other_key), key),
                                (("--resp-cert", certificate, "--resp-key", other_key), other_key),
                                (("--resp-cert", certificate), "--resp-key")):
            result = subprocess.run([PROGRAM, "node", "--id", "1", "--data", folder / "n1", *words], capture_output=True, text=True, timeout=30, check=False)
            self.assertIn(str(expected), result.stdout + result.stderr)
            self.assertIn(result.returncode, (1, 2), result.stdout + result.stderr)


if __name__ == "__main__":
    main()

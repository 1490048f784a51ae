# SPDX-License-Identifier: BSD-3-Clause
"""Goal: each option is honoured or rejected, settings survive a restart, and other machines are served after one command.
Method: machines in network namespaces, and the lines that the program prints."""
import contextlib
import socket
import ssl
import subprocess
import unittest

from islands import NamespacePort, address, ip, within
from machines import LONG_TIMEOUTS, Machines
from nodes import until

CLIENT = 9


class Settings(Machines):
    def ask_by_tls(self, machine, ca, name=None):
        with contextlib.suppress(OSError), within(self.network.namespaces[CLIENT]), socket.create_connection((address(machine), 7100), 5) as plain:
            with ssl.create_default_context(cadata=ca).wrap_socket(plain, server_hostname=name or address(machine)) as connection:
                connection.sendall(b"AUTH SECRET\r\n")
                return connection.recv(100) == b"+OK\r\n"
        return False

    def shell(self, machine, script, stdin=""):
        with within(self.network.namespaces[machine]):
            return subprocess.run(["sh", "-c", script], input=stdin, cwd=self.folder, capture_output=True, text=True, timeout=30, check=False).stdout

    def test_client_tls_is_one_command_for_all_nodes(self):
        self.create_cluster(2, *LONG_TIMEOUTS)
        self.network.add(CLIENT)
        self.assertEqual(self.redis(1, "CONFIG SET requirepass SECRET"), "+OK")
        ca = self.cli_json(1, "client-tls", "on", "--names", "store.example, 192.0.2.7")["ca"]
        self.assertIn("store.example", self.cli_json(1, "client-tls", "on")["names"])
        self.join(3, 1)
        self.stop(2)
        self.start(2, "node")
        for machine in (1, 2, 3):
            for name in (None, "store.example", "192.0.2.7"):
                until(lambda: self.ask_by_tls(machine, ca, name), f"machine {machine} serves as {name}", 20)
        self.assertFalse(self.ask_by_tls(1, ca, "other.example"))
        self.cli(1, "client-tls", "off")
        until(lambda: not any(self.ask_by_tls(machine, ca) for machine in (1, 2, 3)), "other machines are served no more")
        self.assertEqual(self.redis(1, "AUTH SECRET"), "+OK")
        self.stop(2)
        self.start(2, "node", "--resp", "0.0.0.0:7100")
        until(lambda: "127.0.0.1 only until" in self.cli(1, "status", code=None), "status says that --resp waits for TLS")

    def test_the_printed_lines_work(self):
        self.create_cluster(1, "--client-tls")
        self.network.add(CLIENT)
        script = self.cli(1, "client-tls").strip()
        self.assertIn("DENIED", self.shell(CLIENT, script + " dbsize", "any\n"))
        self.assertEqual(self.shell(1, script.splitlines()[-2].lstrip("# ")), "OK\n")
        self.assertRegex(self.shell(CLIENT, script + " sentinel get-master-addr-by-name mymaster", "SECRET\n"), f"{address(1)}\n7100\n$")

    def test_a_bare_start_has_the_options_of_create(self):
        self.network.add(1)
        ip(self.network.namespaces[1], "link add second type bridge", "addr add 10.78.0.1/24 dev second", "link set second up")
        config = self.folder / "node.toml"
        config.write_text('address = ""\njoin = []\nmonitor = "0.0.0.0:7350"\n')
        created = self.cli(1, "create", "shop", "--config", config, "--monitor-allowed-hosts", "Ops.example, b.example", "--no-start")
        self.assertIn(f"chose {address(1)}, not 10.78.0.1", created)
        self.start(1, "node")
        until(lambda: self.http_get(1, "/readyz", 7350).startswith("HTTP/1.1 200"), "it serves at the configured port")
        for path, host, status in (("/", "elsewhere.example:7350", 403), ("/metrics", "elsewhere.example:7350", 200), ("/", "ops.example:7350", 200),
                                   ("/", "proxy.example", 200), ("/", f"{address(1)}:7350", 200)):
            with NamespacePort(self.network.namespaces[1], 7350).connect(15) as connection:
                connection.sendall(f"GET {path} HTTP/1.1\r\nHost: {host}\r\n\r\n".encode())
                self.assertEqual(int(connection.recv(12)[9:]), status, (path, host))

    def test_options_without_an_effect_are_rejected(self):
        self.cli(1, "create", "shop", "--no-start")
        for line, cause in (("node --address 0.0.0.0", "no other machine can dial"), ("node --address= --zone=a", "--address"),
                            ("node --cluster-id other", "belongs to shop"), ("node --set-aside", "expected --join"), ("node --listen 10.77.0.1:0", "port 0"),
                            ("node --id 1 --data unused --zone a", "no effect"), ("status --dir a --context b", "only one"), ("metrics -o json", "text format"),
                            ("snapshot restore file --context b --nodes 3", "on this machine"), ("log inspect n1 --context b", "this machine only"),
                            ("login a b --context c", "does not accept"), ("node --id 1 --data unused --join a --set-aside", "no effect"),
                            ("invite --revoke a --uses 2", "excludes"), ("client-tls off --names a", "is valid only with")):
            self.assertIn(cause, self.cli(1, *line.split(), code=2))
        self.assertIn("--context has no effect", self.cli(1, "version", "--context", "b"))

    def test_a_remote_restore_takes_effect_at_once(self):
        backup = self.folder / "backup"
        self.create_cluster(1)
        self.assertEqual(self.redis(1, "INCR n"), ":1")
        self.cli(1, "snapshot", "save", backup)
        self.start(2, "create", "copy")
        self.await_ready(2)
        self.cli(CLIENT, *self.invitation(2, "--person", "operator", "--may", "operate"))
        self.cli(CLIENT, "snapshot", "restore", backup, "--context", "copy")
        self.await_ready(2)
        self.assertEqual(self.redis(2, "INCR n"), ":2")
        self.stop(2)
        self.start(2)
        self.await_ready(2)
        self.assertEqual(self.redis(2, "INCR n"), ":3")


if __name__ == "__main__":
    unittest.main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: passwords and users outlast leaders, restarts and backups, and are written nowhere in the clear; the operator's
commands need none; another machine is served only with one.
Method: real nodes, all of whose files are searched; for the other machine, two network namespaces."""
import contextlib
import subprocess

from islands import Network, address, within
from stores import NODES, PROGRAM, Launched, StoreTest, main, make_certificate, redis, repeating, served

SECRETS = DEFAULT_PASSWORD, READER_PASSWORD, WRONG, MISPLACED = "secret-of-default", "secret-of-reader", "secret-wrong", "secret-misplaced"


class WhoGetsIn(StoreTest):
    def protect(self, store):
        admin = store.client(1)
        served(lambda: admin.set("open:door", "green"))
        admin.execute_command("ACL SETUSER", "reader", "on", ">" + READER_PASSWORD, "~open:*", "+@read")
        admin.config_set("requirepass", DEFAULT_PASSWORD)
        store.login = {"password": DEFAULT_PASSWORD}

    def expect_protected(self, store):
        store.await_serving()
        for node in NODES:
            reader = store.client(node, username="reader", password=READER_PASSWORD)
            self.assertEqual(served(lambda: reader.get("open:door")), "green")
            self.assertRaises(redis.exceptions.NoPermissionError, reader.get, "other")
            self.assertRaises(redis.exceptions.NoPermissionError, reader.set, "open:door", "red")
            self.assertRaises(redis.AuthenticationError, store.client(node, password=None).get, "open:door")
            self.assertRaisesRegex(redis.ResponseError, "WRONGPASS", store.client(node, password=WRONG).get, "open:door")

    def test_users_outlast_a_leader_a_restart_and_a_backup(self):
        store, backup = self.enterContext(Launched()), self.scratch() / "backup"
        self.protect(store)
        self.expect_protected(store)
        store.run("kill", f"n{store.leader()}")
        self.expect_protected(store)
        store.await_healthy()
        store.run("rolling-restart")
        store.expect_equal_states()
        store.run("snapshot save", backup)
        store.run("down")
        store.run("up", "--detach")
        self.expect_protected(store)
        restored = self.enterContext(Launched(restore=backup))
        restored.login = store.login
        self.expect_protected(restored)

    def test_a_node_that_has_yet_to_read_its_log_lets_no_stranger_in(self):
        store, got_in = self.enterContext(Launched()), []
        self.protect(store)
        self.expect_protected(store)

        def stranger(*words):
            def step():
                with contextlib.suppress(redis.RedisError):
                    got_in.append((words, store.client(1, password=None).execute_command(*words)))

            return step

        with repeating(stranger("GET", "open:door"), stranger("STALE", 60_000, "GET", "open:door"), stranger("SET", "open:door", "red")):
            for victim in ("n1", "n1/replica") * 3:
                store.run("kill", victim)
                store.await_serving()
                store.await_healthy()
        self.assertEqual(got_in, [])

    def test_no_password_is_written_down(self):
        store = self.enterContext(Launched("--log-level", "trace"))
        self.protect(store)
        self.expect_protected(store)
        admin, reader = store.client(1), store.client(1, username="reader", password=READER_PASSWORD)
        reader.get("open:door")
        outputs = []
        for words in (("AUTH", MISPLACED, "x"), ("HELLO", 2, "AUTH", "reader", WRONG), ("ACL", "SETUSER", "reader", "<" + WRONG),
                      ("CONFIG", "SET", "requirepass", WRONG, "nonsense", 1), ("SESSION", "s", 1, "CONFIG", "SET", "requirepass", WRONG, "x")):
            with self.assertRaises(redis.ResponseError) as refused:
                admin.execute_command(*words)
            outputs.append(refused.exception)
        self.assertRaises(redis.ResponseError, admin.pipeline().config_set("requirepass", WRONG).execute)
        outputs += admin.client_list(), admin.acl_list(), admin.acl_getuser("reader"), admin.config_get("*"), admin.info("all")
        outputs += store.run("metrics"), store.run("events"), store.run("snapshot save", store.folder / "backup")
        self.assertIn("a login from 127.0.0.1 has failed", store.logs())
        store.run("down")
        written = {path: path.read_bytes() for path in store.folder.rglob("*") if path.is_file()}
        self.assertGreater(sum(b"open:door" in content for content in written.values()), len(NODES), "the search is blind")
        for secret in SECRETS:
            self.assertNotIn(secret, str(outputs))
            self.assertEqual([name for name, content in written.items() if secret.encode() in content], [], secret)

    def serve_a_network(self, *extra):
        """Starts a node on machine 1. Returns a function that sends it a command from machine 1 or 2."""
        network, folder = Network(), self.scratch()
        self.addCleanup(network.close)
        network.add(1)
        network.add(2)
        with within(network.namespaces[1]):
            self.node = self.enterContext(subprocess.Popen(
                [PROGRAM, "node", "--id", "1", "--data", folder / "n1", "--resp", "0.0.0.0:7100", *extra],
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
        self.addCleanup(self.node.kill)

        def command(machine, *words, **options):
            with within(network.namespaces[machine]):
                client = redis.Redis("127.0.0.1" if machine == 1 else address(1), 7100, socket_timeout=20, decode_responses=True, **options)
                return served(lambda: client.execute_command(*words))

        return command

    def test_another_machine_is_served_only_with_a_password(self):
        certificate, key = make_certificate(self.scratch(), "store", address(1))
        command, tls = self.serve_a_network("--resp-cert", certificate, "--resp-key", key), {"ssl": True, "ssl_ca_certs": certificate}
        command(1, "SET", "color", "blue", **tls)
        for words in (("GET", "color"), ("CONFIG", "SET", "requirepass", WRONG), ("EVAL", "return 1", 0), ("INFO",)):
            for login in ({}, {"password": WRONG}):
                self.assertRaisesRegex(redis.ResponseError, "DENIED", command, 2, *words, **tls, **login)
        command(1, "CONFIG", "SET", "requirepass", DEFAULT_PASSWORD, **tls)
        self.assertRaises(redis.AuthenticationError, command, 2, "GET", "color", **tls)
        tls["password"] = DEFAULT_PASSWORD
        self.assertEqual(command(2, "GET", "color", **tls), "blue")
        self.assertEqual(command(2, "SENTINEL", "get-master-addr-by-name", "mymaster", **tls), [address(1), "7100"])
        command(1, "CONFIG", "SET", "requirepass", "", **tls)
        self.assertRaisesRegex(redis.ResponseError, "DENIED", command, 2, "GET", "color", **tls)

    def test_without_tls_no_other_machine_is_served_unless_that_is_asked_for(self):
        self.serve_a_network()
        self.assertIn("--resp-cert", self.node.communicate(timeout=30)[0])
        self.assertEqual(self.node.returncode, 2)
        self.assertEqual(self.serve_a_network("--insecure")(2, "INCR", "visits"), 1)


if __name__ == "__main__":
    main()

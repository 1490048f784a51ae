# SPDX-License-Identifier: BSD-3-Clause
"""Goal: MONITOR shows what clients send and no password, and `redis-cli --rdb` fetches a snapshot of the store as a file that Redis loads.
Method: redis-py, redis-cli and a real Redis with real nodes."""
import itertools
import re
import shutil
import subprocess
import sys
import time

from nodes import until
from stores import LONG_TIMEOUTS, Launched, StoreTest, main, others, redis, repeating

if not shutil.which("redis-server") or not shutil.which("redis-cli"):
    print("skipped: install redis-server and redis-tools")
    sys.exit(77)


def monitor(client):
    """Returns a raw connection, because redis-py's Monitor would reconnect silently."""
    connection = client.connection_pool.get_connection("MONITOR")
    connection.send_command("MONITOR")
    assert connection.read_response() == "OK"
    return connection


def shown_until(connection, last):
    """Returns the commands that MONITOR shows before `last`."""
    lines = iter(lambda: re.fullmatch(r"\d{10}\.\d{6} \[0 127\.0\.0\.1:\d+\] (.*)", connection.read_response())[1], last)
    return list(lines)


class Monitor(StoreTest):
    def setUp(self):
        self.store = self.enterContext(Launched(*LONG_TIMEOUTS))
        self.node = others(self.store.leader())[0]
        self.client = self.store.client(self.node)

    def expect_closed(self, connection):
        with self.assertRaisesRegex(redis.ConnectionError, "closed|reset"):
            shown_until(connection, None)

    def test_shows_each_command_once_as_it_was_sent(self):
        watchers = [monitor(self.client), monitor(self.client)]
        self.client.set('a"\\', b"\r\n+OK\x00\xff")
        self.client.pipeline(transaction=False).get("p").ping().expire("p", 5).execute()
        with self.client.pipeline() as guarded:
            guarded.watch("n")
            guarded.multi()
            guarded.incr("n").execute()
        self.client.execute_command("SESSION", "s", 1, "DBSIZE")
        self.store.client(others(self.node)[0]).get("elsewhere")
        self.client.echo("end")
        added_by_library = '"UNWATCH"', '"CLIENT" "SETINFO"'
        for watcher in watchers:
            self.assertEqual([line for line in shown_until(watcher, '"ECHO" "end"') if not line.startswith(added_by_library)], [
                r'"SET" "a\"\\" "\r\n+OK\x00\xff"', '"GET" "p"', '"PING"', '"EXPIRE" "p" "5"', '"WATCH" "n"', '"MULTI"', '"INCRBY" "n" "1"',
                '"EXEC"', '"SESSION" "s" "1" "DBSIZE"'])
        self.assertEqual([entry["flags"] for entry in self.client.client_list()].count("O"), 2)
        watchers[0].send_command("RESET")
        until(lambda: watchers[0].read_response() == "RESET", "it is reset")
        self.client.echo("unseen")
        watchers[0].send_command("PING")
        self.assertEqual(watchers[0].read_response(), "PONG")

    def test_shows_no_password(self):
        watcher = monitor(self.client)
        connection = self.client.connection_pool.get_connection("AUTH")
        for line in ("ACL SETUSER u on >secret +@all", "ACL SETUSR u >secret", "CONFIG SET masterauth secret", "AUHT secret", "AUTH u secret",
                     "HELLO 2 AUTH u secret", "HELLO 2 AUHT u secret", "SESSION s 1 AUTH secret", "MULTI", "AUTH secret", "DISCARD", "ECHO end"):
            connection.send_command(*line.split())
            try:
                connection.read_response()
            except redis.ResponseError:
                pass
        shown = shown_until(watcher, '"ECHO" "end"')
        self.assertIn('"AUTH" "(redacted)" "(redacted)"', shown)
        self.assertNotIn("secret", "".join(shown))

    def test_who_may_not_read_all_or_does_not_read_is_disconnected(self):
        self.client.execute_command("ACL", "SETUSER", "u", "on", ">secret", "+monitor", "~*")
        user = self.store.client(self.node, username="u", password="secret")
        denied = monitor(user)
        self.client.execute_command("ACL", "SETUSER", "u", "resetkeys", "~some:*")
        self.expect_closed(denied)
        with self.assertRaises(redis.exceptions.NoPermissionError):
            monitor(user)
        lazy = monitor(self.client)
        for _ in range(30):
            self.assertEqual(self.client.set("large", "\0" * 1_000_000), True)
        self.assertNotIn("O", [entry["flags"] for entry in self.client.client_list()])
        self.expect_closed(lazy)


class Dump(StoreTest):
    def redis_with(self, file):
        socket = file.parent / "socket"
        server = subprocess.Popen(["redis-server", "--port", "0", "--unixsocket", socket, "--dir", file.parent, "--dbfilename", file.name,
                                   "--save", ""], stdout=subprocess.DEVNULL)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        client = redis.Redis(unix_socket_path=str(socket))

        def has_loaded():
            self.assertIsNone(server.poll(), "Redis has refused the file")
            try:
                return client.ping()
            except redis.ConnectionError:
                return False

        until(has_loaded, "Redis has loaded the file")
        return client

    def dumped(self, store, node):
        file = self.scratch() / "dump.rdb"
        result = subprocess.run(["redis-cli", "-p", str(store.port(node)), "--rdb", file], capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertNotIn("error", result.stderr)
        return self.redis_with(file)

    def test_redis_loads_what_the_store_held_at_one_moment(self):
        store = self.enterContext(Launched(*LONG_TIMEOUTS))
        node = others(store.leader())[0]
        client = store.client(node, decode_responses=False)
        self.assertEqual(self.dumped(store, node).dbsize(), 0)
        content = {b"": b"", b"\0\r\n\xff": bytes(range(256)), b"number": b"007", b"k" * 65_536: b"long key",
                   **{b"size:%d" % size: b"v" * size for size in (63, 64, 16_383, 16_384, 1 << 20)},
                   **{b"key:%d" % number: b"%d" % number * 50 for number in range(10_000)}}
        client.mset(content)
        self.assertEqual(self.dumped(store, node).mget(content), list(content.values()))  # The store still has the format of 0.1.0.
        client.set("lasting", 1, ex=1000)
        client.set("ended", 1, px=1)
        client.execute_command("FUNCTION", "LOAD", "#!lua name=l\nredis.register_function('f', function() return 7 end)")
        numbers = itertools.count()

        def change_both_ends():
            client.mset(dict.fromkeys(("a", "z"), next(numbers)))

        change_both_ends()
        time.sleep(0.05)  # The reported wall time may be off by 20 ms.
        with repeating(change_both_ends):
            copy = self.dumped(store, node)
        self.assertEqual(copy.mget(content), list(content.values()))
        self.assertEqual(copy.dbsize(), len(content) + 3)
        self.assertEqual(copy.get("a"), copy.get("z"))
        self.assertAlmostEqual(copy.execute_command("PEXPIRETIME", "lasting"), client.execute_command("PEXPIRETIME", "lasting"), delta=100)
        self.assertEqual((copy.ttl("a"), copy.execute_command("FCALL", "f", 0)), (-1, 7))


if __name__ == "__main__":
    main()

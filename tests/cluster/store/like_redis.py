# SPDX-License-Identifier: BSD-3-Clause
"""Goal: COMMAND, ACL rules, and the replies of Sentinel and Cluster are what clients of Redis 7.0 expect.
Method: every command and field of a real Redis is compared; the deliberate differences are listed here."""
import itertools
import shutil
import subprocess
import sys

from nodes import until
from stores import LONG_TIMEOUTS, Bare, StoreTest, main, redis, served

# Users rely on these categories, which Redis does not give.
EXTRA_CATEGORIES = {"memory|usage": {"@keyspace"}, **{f"cluster|{name}": {"@connection"} for name in ("info", "myid", "nodes", "shards", "slots")}}
NEED_ALL_KEYS = ("monitor", "sync")
LATER_ARITIES = {"command|getkeys": -3}  # As in Redis 7.2.


def raw_caller(client):
    client.response_callbacks.clear()
    return client.execute_command


def command_table(call):
    return {row[0]: row for command in call("COMMAND") for row in (command, *command[9])}


def fields(flat):
    return dict(zip(flat[::2], flat[1::2]))


def comparable(row, extra_categories=()):
    key_specs = [{name: value for name, value in fields(spec).items() if name != "notes"} for spec in row[8]]
    return [row[0], LATER_ARITIES.get(row[0], row[1]), *row[2:6], {*row[6], *extra_categories}, row[7], key_specs]


class LikeRedis(StoreTest):
    def setUp(self):
        self.store = self.enterContext(Bare(*LONG_TIMEOUTS))
        self.store.await_serving()
        self.ours = raw_caller(self.store.client(1))
        self.ports = itertools.count(self.store.base + 110)

    def start_redis(self, *words, config=""):
        port, folder = next(self.ports), self.scratch()
        (folder / "config").write_text(f"port {port}\nbind 127.0.0.1\n{config}\n")
        process = self.enterContext(subprocess.Popen(["redis-server", folder / "config", *words], cwd=folder, stdout=subprocess.DEVNULL))
        self.addCleanup(process.kill)
        client = redis.Redis("127.0.0.1", port, decode_responses=True)
        served(client.ping)
        return raw_caller(client), port

    def test_commands_and_their_permissions(self):
        theirs, _ = self.start_redis()
        expected, found = command_table(theirs), command_table(self.ours)
        common = sorted(expected.keys() & found.keys())
        self.assertGreater(len(common), 270)
        for name in common:
            self.assertEqual(comparable(found[name]), comparable(expected[name], EXTRA_CATEGORIES.get(name, ())))
        self.assertCountEqual(self.ours("COMMAND", "LIST"), found)
        for sign in "+-":
            self.assertEqual(self.ours("ACL", "SETUSER", "everything", *(sign + name for name in expected)), "OK")
        for first, second in itertools.product(("~", "%R~", "%W~", "~other"), repeat=2):
            for call in (self.ours, theirs):
                call("ACL", "SETUSER", "user", "reset", "+@all", "&*", first + "2", second + "1")
            for name in common:
                if not expected[name][9] and name not in NEED_ALL_KEYS:
                    count = abs(expected[name][1]) + ("movablekeys" in expected[name][2])
                    words = [*name.split("|"), *["2", "1"] * 4][:count]
                    self.assertEqual(self.ours("ACL", "DRYRUN", "user", *words), theirs("ACL", "DRYRUN", "user", *words), (first, second, words))

    def test_sentinel_replies_have_all_fields(self):
        master, port = self.start_redis()
        self.start_redis(config=f"replicaof 127.0.0.1 {port}")
        until(lambda: "slave0" in master("INFO", "replication"), "the replica is known")
        for _ in range(2):
            sentinel, _ = self.start_redis("--sentinel", config=f"sentinel monitor mymaster 127.0.0.1 {port} 1")
        for words in (["masters"], ["replicas", "mymaster"], ["sentinels", "mymaster"]):
            found, expected = (fields(until(lambda: call("SENTINEL", *words), "there are some")[0]) for call in (self.ours, sentinel))
            self.assertLessEqual(expected.keys(), found.keys())
            self.assertEqual([name for name, value in expected.items() if value.isdigit() and not found[name].isdigit()], [])

    def test_cluster_replies_have_all_fields(self):
        theirs, _ = self.start_redis(config=f"cluster-enabled yes\ncluster-port {next(self.ports)}")
        theirs("CLUSTER", "ADDSLOTSRANGE", 0, 16383)

        def shapes(call):
            return ([type(part) for part in call("CLUSTER", "SLOTS")[0][2]], fields(call("CLUSTER", "SHARDS")[0][3][0]).keys(),
                    {line.split(":")[0] for line in call("CLUSTER", "INFO").split()}, len(call("CLUSTER", "NODES").splitlines()[0].split()),
                    [call("CLUSTER", "KEYSLOT", key) for key in ("", "order:1", "a{b}c", "{}b}", "a{b", "ü")])

        self.assertEqual(shapes(self.ours), shapes(theirs))


if __name__ == "__main__":
    if not shutil.which("redis-server") or b"v=7.0." not in subprocess.check_output(["redis-server", "--version"]):
        print("skipped: install redis-server 7.0")
        sys.exit(77)
    main()

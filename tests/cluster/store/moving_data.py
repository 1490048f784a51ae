# SPDX-License-Identifier: BSD-3-Clause
"""Goal: all types move from Redis into a cluster, through its backup, and back to Redis. A bad file imports nothing. Keyspace events match Redis.
Method: real servers. `moving_data.py --fill PORT` has filled the servers that saved the RDB files in this folder, and
`--fill-newer PORT` those of the files named `*-newer.rdb`."""
import pathlib
import re
import subprocess
import sys

from nodes import until
from stores import LONG_TIMEOUTS, Launched, StoreTest, main, redis, served

YEAR_2100_MS = 4_102_444_800_000
SAMPLES = [0, 12, 13, -1, 127, 128, -4096, 4095, 40_000, -2**23, 2**31, -2**63, "007", "", "a" * 63, b"\0\xff\r\n"]
LONG_SAMPLES = ["b" * size for size in (64, 125, 126, 300, 4096, 16_378, 70_000)]
DUMPS = {"redis-8.8": "000568656c6c6f0e00112907093607347b", "valkey-9.1": "000568656c6c6f5000ac5816e7fb6647fe"}  # DUMP of "hello"
EVENTS = """set k 1 ex 100; incr k; append k 1; persist k; rename k j; copy j k; move k 1; getdel j; setbit k 1 1; bitop not j k; expire j -1
    hset h f 1; hincrby h f 1; hdel h none; hdel h f; rpush l 3 2 1; lset l 0 4; sort l store m; lmove l m left left; ltrim l 0 0; blpop l 0; lrem m 0 4
    sadd s a; sadd s a; sunionstore t s; smove s u a; spop t; sinterstore u s; zadd z 1 a 2 b; zincrby z 1 a; zpopmin z; zremrangebyscore z 0 9
    xadd x 1 f v; xgroup create x g 0; xreadgroup group g c streams x >; xack x g 1; xadd x maxlen 1 2 f v; xdel x 2; xgroup destroy x g; del x"""


def fill(port):
    client = redis.Redis("127.0.0.1", port)
    for name, members in (("integers", SAMPLES[:12]), ("small", SAMPLES), ("large", [*SAMPLES, *LONG_SAMPLES, *range(600)])):
        client.rpush(f"list:{name}", *members)
        client.sadd(f"set:{name}", *members)
        client.hset(f"hash:{name}", mapping={member: member for member in members})
        client.zadd(f"zset:{name}", {**{member: place / 10 for place, member in enumerate(members)}, "last": "inf"})
    for place, value in enumerate([*SAMPLES, *LONG_SAMPLES], 1):
        client.set(f"string:{place}", value)
        client.xadd("stream", {f"field{place % 2}": value}, f"{place * 1000}-{30 - place}")
    client.xgroup_create("stream", "group", 0)
    client.xgroup_create("empty stream", "group", 0, mkstream=True)
    for consumer in ("first", "second"):
        client.xreadgroup("group", consumer, {"stream": ">"}, 3)
    client.xdel("stream", "2000-28")
    client.pexpireat("hash:small", YEAR_2100_MS)
    client.move("list:small", 15)


def fill_newer(port):
    """Uses what Redis 8 and Valkey 9 have added. Only the keys named `bad:*` cannot be imported."""
    client = redis.Redis("127.0.0.1", port)
    lines = ["pfadd visitors a", "setrange bad:long 1048576 x", "xadd stream 1 f v", "xgroup create stream g 0", "xreadgroup group g c streams stream >"]
    for size in (1, 100):
        for key in (f"bad:hash{size}", f"hash{size}"):
            lines += [f"hset {key} f {'v' * size} g 1", f"hpexpireat {key} {YEAR_2100_MS} fields 1 f"]
        lines.append(f"hpersist hash{size} fields 1 f")
    if "valkey_version" not in client.info():
        lines += ["xnack stream g fail ids 1 1-0", "xadd stream idmp producer first * f v", "vadd bad:vectors values 2 1 2 e",
                  "arinsert bad:array short 7 1.5 a-much-longer-element"]
    client.response_callbacks.clear()
    for line in lines:
        client.execute_command(*line.split())


def content(port):
    def value(client, key):
        readers = {b"string": client.get, b"set": client.smembers, b"hash": client.hgetall, b"list": lambda _: client.lrange(key, 0, -1),
                   b"zset": lambda _: client.zrange(key, 0, -1, withscores=True),
                   b"stream": lambda _: (client.xrange(key), client.xpending(key, "group"), client.xinfo_groups(key)[0]["last-delivered-id"])}
        return readers[client.type(key)](key), round(client.execute_command("EXPIRETIME", key), -2)

    clients = [redis.Redis("127.0.0.1", port, database) for database in (0, 15)]
    return [{key: value(client, key) for key in served(client.keys)} for client in clients]


class MovingData(StoreTest):
    def setUp(self):
        self.folder = self.scratch()
        self.port = self.redis_server(self.folder)
        self.redis = redis.Redis("127.0.0.1", self.port)

    def test_in_through_a_backup_and_out(self):
        fill(self.port)
        expected = content(self.port)
        self.redis.function_load("#!lua name=library\nredis.register_function('answer', function() return 42 end)")
        self.redis.save()
        with Launched(*LONG_TIMEOUTS, restore=self.folder / "dump.rdb") as store:
            self.assertEqual(content(store.port(2)), expected)
            self.assertEqual(store.client(3).fcall("answer", 0), 42)
            store.expect_equal_states()
            store.run("snapshot save", self.folder / "backup")
        exported = self.scratch()
        with Launched(*LONG_TIMEOUTS, restore=self.folder / "backup") as store:
            subprocess.run(["redis-cli", "-p", str(store.port(2)), "--rdb", exported / "dump.rdb"], check=True, capture_output=True)
        self.assertEqual(content(self.redis_server(exported)), expected)

    def test_files_of_other_versions(self):
        fill(self.port)
        for version in ("redis-6.2", "redis-7.4", "redis-8.8", "valkey-9.1"):
            with Launched(*LONG_TIMEOUTS, restore=pathlib.Path(__file__).with_name(f"{version}.rdb")) as store:
                self.assertEqual(content(store.port(1)), content(self.port))

    def test_a_bad_file_names_the_key_and_imports_nothing(self):
        self.redis.rpush("orders", "first", "second")
        self.redis.save()
        good = (self.folder / "dump.rdb").read_bytes()
        self.redis.rpush("orders", "x" * 2**21)
        self.redis.save()
        type_at = good.index(b"orders") - 2
        store = Launched()
        self.addCleanup(store.__exit__)
        for data, cause in ((good[:good.index(b"second")], "ends too early"), (good.replace(b"first", b"worst"), "checksum"),
                            (good[:type_at] + b"\7" + good[type_at + 1:], "not supported"), ((self.folder / "dump.rdb").read_bytes(), "limit")):
            (self.folder / "bad.rdb").write_bytes(data)
            self.assertRegex(store.run("snapshot restore", self.folder / "bad.rdb", code=1), f'key "orders".*{cause}')
            self.assertFalse((store.folder / "n1").exists())

    def test_unsupported_keys_are_named_together_and_can_be_skipped(self):
        for version, own_types in (("redis-8.8", ["array", "vectors"]), ("valkey-9.1", [])):
            file = pathlib.Path(__file__).with_name(f"{version}-newer.rdb")
            store = Launched(*LONG_TIMEOUTS, restore=file)
            refusal = store.run("snapshot verify", file, code=1)
            self.assertCountEqual(re.findall(r'"bad:(\w+)"', refusal), ["long", "hash1", "hash100", *own_types])
            self.assertIn("--skip-unsupported", refusal)
            self.assertRegex(store.run("snapshot verify", file, "--skip-unsupported"), '(?s)"visitors".*HyperLogLog.*bad:long.* 4 keys')
            store.restore += ("--skip-unsupported",)
            with store:
                client = store.client(1)
                self.assertCountEqual(served(client.keys), ["visitors", "stream", "hash1", "hash100"])
                self.assertEqual(client.hgetall("hash1"), {"f": "v", "g": "1"})
                self.assertEqual(client.xclaim("stream", "g", "next", 0, ["1-0"]), [("1-0", {"f": "v"})])
                self.assertEqual([client.restore("moved", 0, bytes.fromhex(DUMPS[version])), client.get("moved")], ["OK", "hello"])

    def test_an_append_only_file_is_named_as_such(self):
        self.redis.config_set("appendonly", "yes")
        until(lambda: list(self.folder.glob("appendonlydir/*.manifest")), "the append-only file exists")
        self.redis.set("key", 1)
        store = Launched()
        self.addCleanup(store.__exit__)
        for path in (self.folder / "appendonlydir", *self.folder.glob("appendonlydir/appendonly*")):
            self.assertRegex(store.run("snapshot verify", path, code=1), "append-only file.*redis-cli --rdb")

    def test_keyspace_events(self):
        def events(writer, reader):
            writer.config_set("notify-keyspace-events", "KEA")
            subscription = reader.pubsub()
            subscription.psubscribe("*")
            subscription.get_message(timeout=20)
            writer.response_callbacks.clear()
            for line in [*EVENTS.replace("\n", ";").split(";"), "set last 1 px 50"]:
                writer.execute_command(*line.split())
            seen = []
            while (b"__keyevent@0__:expired", b"last") not in seen:
                message = subscription.get_message(timeout=20)
                seen.append((message["channel"], message["data"]))
            return seen

        with Launched(*LONG_TIMEOUTS) as store:
            self.assertEqual(events(store.client(1), store.client(2, decode_responses=False)), events(self.redis, self.redis))


if __name__ == "__main__":
    if sys.argv[1:2] == ["--fill"]:
        fill(int(sys.argv[2]))
    elif sys.argv[1:2] == ["--fill-newer"]:
        fill_newer(int(sys.argv[2]))
    else:
        main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: all types move from Redis into a cluster, through its backup, and back to Redis. A bad file imports nothing. Keyspace events match Redis.
Method: real servers. `moving_data.py --fill PORT` has filled the Redis versions that saved the RDB files in this folder."""
import pathlib
import subprocess
import sys

from stores import LONG_TIMEOUTS, Launched, StoreTest, main, redis, served

YEAR_2100_MS = 4_102_444_800_000
SAMPLES = [0, 12, 13, -1, 127, 128, -4096, 4095, 40_000, -2**23, 2**31, -2**63, "007", "", "a" * 63, b"\0\xff\r\n"]
LONG_SAMPLES = ["b" * size for size in (64, 125, 126, 300, 4096, 16_378, 70_000)]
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
        for version in ("6.2", "7.4"):
            with Launched(*LONG_TIMEOUTS, restore=pathlib.Path(__file__).with_name(f"redis-{version}.rdb")) as store:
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
    else:
        main()

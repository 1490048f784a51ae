# SPDX-License-Identifier: BSD-3-Clause
"""Goal: a subscriber at any node receives each later message once and in order, or loses its connection.
Method: redis-py against real nodes, whose leader is killed and whose replicas read their logs again."""
import itertools
import os

from nodes import sized, until
from stores import NODES, LONG_TIMEOUTS, Bare, Launched, StoreTest, main, others, redis, served


def subscriber(client, *channels):
    """Returns a raw connection, because redis-py's PubSub would reconnect silently."""
    connection = client.connection_pool.make_connection()  # One from the pool may be closed together with the client.
    connection.send_command("SUBSCRIBE", *channels)
    for count, channel in enumerate(channels, 1):
        assert connection.read_response() == ["subscribe", channel, count]
    return connection


def receive(connection, count):
    return [connection.read_response()[-1] for _ in range(count)]


class Messages(StoreTest):
    def expect_closed(self, connection):
        with self.assertRaisesRegex(redis.ConnectionError, "closed|reset"):
            connection.read_response()

    def test_all_hear_the_same_through_a_failover_until_the_majority_is_lost(self):
        store = self.enterContext(Bare(*LONG_TIMEOUTS))
        store.await_serving()
        leader = store.leader()
        clients, numbers = [store.client(node) for node in others(leader)], itertools.count(1)
        served(lambda: clients[0].publish("news", "too soon"))
        listeners = [subscriber(client, "news") for client in clients]
        for number in itertools.islice(numbers, 200):
            if number == 100:
                store.kill(leader)
            served(lambda: clients[number % 2].execute_command("SESSION", "sender", number, "PUBLISH", "news", number))
        for listener in listeners:
            self.assertEqual(receive(listener, 200), [str(number) for number in range(1, 201)])
        store.kill(others(leader)[0])
        self.expect_closed(listeners[1])

    def test_a_message_does_not_overtake_an_unconfirmed_subscription(self):
        preempted = {node: {"LD_PRELOAD": os.environ["PREEMPTION_SHIM"]} for node in NODES}
        store = self.enterContext(Bare(*LONG_TIMEOUTS, environments=preempted))
        store.await_serving()
        for node in NODES:
            publisher, listener = store.client(node), subscriber(store.client(node), "first")
            numbers = range(sized(200, 2000))
            for number in numbers:
                listener.send_command("SUBSCRIBE", f"{node}:{number}")
                self.assertEqual(publisher.publish(f"{node}:{number}", number), 1)
            # To await each message would take a heartbeat at a follower. Confirmations are integers, and messages are text.
            received = receive(listener, 2 * len(numbers))
            self.assertEqual([item for item in received if isinstance(item, str)], list(map(str, numbers)))
            self.assertEqual([item for item in received if isinstance(item, int)], [number + 2 for number in numbers])
            for number in numbers:
                self.assertLess(received.index(number + 2), received.index(str(number)))

    def test_subscribers_are_counted_on_all_nodes(self):
        store = self.enterContext(Bare(*LONG_TIMEOUTS))
        store.await_serving()
        clients = [store.client(node) for node in NODES]
        listeners = [subscriber(client, "news") for client in clients]
        by_pattern = clients[0].pubsub()
        by_pattern.psubscribe("n*")
        many = [f"result:{number}" for number in range(sized(15_000, 130_000))]
        for first in range(0, len(many), 5000):
            listeners[2].send_command("SUBSCRIBE", *many[first:first + 5000])
            self.assertEqual(receive(listeners[2], 5000)[-1], first + 5001)
        for client in clients:
            until(lambda: client.pubsub_numsub("news", many[-1]) == [("news", 3), (many[-1], 1)] and client.pubsub_numpat() == 1, "all are counted", 10)
            self.assertEqual([client.publish("news", "a"), *client.pipeline().publish("news", "b").execute()], [4, 4])
        store.kill(3)
        until(lambda: clients[0].pubsub_channels() == ["news"], "the subscribers of the dead node are gone")
        store.start(3)
        until(lambda: served(lambda: clients[2].publish("news", "c")) == 3, "the restarted node counts those of the others")

    def test_a_log_that_is_read_again_repeats_nothing(self):
        store = self.enterContext(Launched(*LONG_TIMEOUTS))
        node = others(store.leader())[0]
        client = store.client(node)
        listener = subscriber(client, "news")
        self.assertEqual([client.publish("news", "first"), client.publish("other", "unheard")], [1, 0])
        client.pipeline().publish("news", "queued").eval("redis.call('PUBLISH', 'news', 'scripted')", 0).execute()
        store.run("kill", f"n{node}/replica")
        store.await_serving()
        store.client(others(node)[0]).publish("news", "last")
        self.assertEqual(receive(listener, 4), ["first", "queued", "scripted", "last"])

    def test_who_loses_a_channel_is_killed_or_does_not_read_is_disconnected(self):
        store = self.enterContext(Launched(*LONG_TIMEOUTS))
        admin = store.client(NODES[0])
        admin.execute_command("ACL", "SETUSER", "reader", "on", ">secret", "+@pubsub", "resetchannels", "&news")
        reader = store.client(NODES[1], username="reader", password="secret")
        with self.assertRaises(redis.exceptions.NoPermissionError):
            subscriber(reader, "other")
        denied, killed = subscriber(reader, "news"), subscriber(admin, "news")
        admin.execute_command("ACL", "SETUSER", "reader", "resetchannels")
        self.expect_closed(denied)
        self.assertEqual(admin.client_kill_filter(_type="pubsub"), 1)
        self.expect_closed(killed)
        self.addCleanup(subscriber(admin, "large").disconnect)
        counts = [admin.publish("large", "x" * 1_000_000) for _ in range(100)]
        self.assertEqual(counts[0], 1)
        until(lambda: admin.pubsub_numsub("large") == [("large", 0)], "the subscriber that does not read is gone")


if __name__ == "__main__":
    main()

# SPDX-License-Identifier: BSD-3-Clause
"""Goal: unmodified Celery, RQ, Sidekiq and BullMQ run every acknowledged job while nodes are killed and restarted.
Method: all clients use node 1. First the leaders are killed, which must cost no job and no worker. Then node 1 is killed too, and a library may
lose the jobs that it was popping. The test shows that it loses them with a real Redis as well.
It runs in the long tier, and needs sidekiq in PATH, bullmq and ioredis in NODE_PATH, and celery and rq for the interpreter BULWARK_JOB_PYTHON."""
import contextlib
import os
import pathlib
import re
import select
import signal
import socket
import socketserver
import subprocess
import sys
import threading
import time

from nodes import sized, until
from stores import LONG_TIMEOUTS, Launched, StoreTest, main, repeating, served

JOBS, KILLS_PER_HALF = 10_000, 5
PYTHON = os.environ.get("BULWARK_JOB_PYTHON", sys.executable)
ELEMENT = re.compile(rb"\*2|\$\d")  # A pop returns a key and an element, and a move returns only the element.
SCRIPTS = pathlib.Path(__file__).with_suffix("")


class Library(contextlib.AbstractContextManager):
    """Runs a producer and a worker, and restarts them as a service manager would."""

    def __init__(self, command, port, folder):
        self.command, self.folder, self.processes, self.worker_starts = command, folder, {}, 0
        self.environment = {**os.environ, "REDIS_URL": f"redis://127.0.0.1:{port}/0", "DONE_FILE": str(folder / "done")}
        (folder / "done").touch()

    def __exit__(self, kind, *_):
        for role in list(self.processes):
            self.stop(role)
        if kind:
            print((self.folder / "log").read_text()[-5000:])

    def stop(self, role):
        process = self.processes.pop(role)
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()

    def running(self, role):
        if role in self.processes and self.processes[role].poll() is not None:
            self.stop(role)
        if role not in self.processes:
            self.worker_starts += role == "work"
            with open(self.folder / "log", "ab") as log:
                self.processes[role] = subprocess.Popen([*self.command, role], env=self.environment, start_new_session=True, bufsize=0,
                                                        stdin=subprocess.PIPE, stdout=log if role == "work" else subprocess.PIPE, stderr=log)
        return self.processes[role]

    def enqueue(self, number):
        def is_acknowledged():
            producer = self.running("enqueue")
            with contextlib.suppress(BrokenPipeError):
                producer.stdin.write(b"%d\n" % number)
            return producer.stdout.readline() == b"enqueued\n"

        until(is_acknowledged, "the job is enqueued")

    def done(self):
        self.running("work")
        return set(map(int, (self.folder / "done").read_text().split()))


class BreakingRelay(socketserver.BaseRequestHandler):
    """Breaks one connection, instead of passing on the first element that a blocking pop or move returns."""

    def handle(self):
        with socket.create_connection(("127.0.0.1", self.server.target)) as upstream, contextlib.suppress(OSError):
            is_popping = False
            while data := (source := select.select([self.request, upstream], [], [])[0][0]).recv(65536):
                if source is self.request:
                    is_popping = any(command in data.upper() for command in (b"BRPOP", b"BLPOP", b"BLMOVE"))
                    upstream.sendall(data)
                elif is_popping and ELEMENT.match(data) and not self.server.has_broken:
                    self.server.has_broken = True
                    return
                else:
                    self.request.sendall(data)


class JobLibraries(StoreTest):
    def require(self, *probe):
        if subprocess.run(["env", *probe], capture_output=True, check=False).returncode != 0:
            self.skipTest(f"{probe} fails")

    def process_under_kills(self, store, library, numbers, victims):
        waiting = list(reversed(numbers))

        def produce():
            if waiting:
                library.enqueue(waiting[-1])
                waiting.pop()

        with repeating(produce):
            for kill in range(KILLS_PER_HALF):
                victim = f"n{victims[kill % len(victims)]}"
                store.await_healthy()
                until(lambda: store.run("leader move", victim, code=None) and f"n{store.leader()}" == victim, "the victim leads")
                goal = numbers[len(numbers) * (kill + 1) // (KILLS_PER_HALF + 1)]
                until(lambda: len(library.done()) >= goal, "jobs are processed", 300)
                store.run("kill", victim)
            until(lambda: numbers[-1] in library.done() and not waiting, "the last job has run", 300)

    def check(self, *command, popped_at_once):
        with Launched() as store, Library(command, store.port(1), self.scratch()) as library:
            self.process_under_kills(store, library, range(JOBS // 2), (2, 3))
            until(lambda: len(library.done()) == JOBS // 2, "every job has run")
            self.assertEqual(library.worker_starts, 1)
            self.process_under_kills(store, library, range(JOBS // 2, JOBS), (1,))
            until(lambda: len(library.done()) >= JOBS - KILLS_PER_HALF * popped_at_once, "the jobs have run", 150)
            store.expect_equal_states()
            time.sleep(3)
            print(f"{len(library.done())} of {JOBS} jobs have run, {store.client(1).hlen('unacked')} await a visibility timeout, "
                  f"and the worker has started {library.worker_starts} times")
        if popped_at_once:
            self.expect_loss_with_redis(command)

    def expect_loss_with_redis(self, command):
        relay = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), BreakingRelay))
        relay.target, relay.has_broken, relay.daemon_threads = self.redis_server(self.scratch()), False, True
        threading.Thread(target=relay.serve_forever).start()
        self.addCleanup(relay.shutdown)
        with Library(command, relay.server_address[1], self.scratch()) as library:
            library.enqueue(1)
            library.enqueue(2)
            until(library.done, "a job has run")
            time.sleep(3)
            self.assertTrue(relay.has_broken, "the library fetches jobs with a command that the relay does not know")
            self.assertEqual(len(library.done()), 1)

    def test_celery(self):
        # Celery 5.2 stops fetching jobs after it has reconnected, with Redis too.
        self.require(PYTHON, "-c", "import celery; assert celery.VERSION >= (5, 5)")
        self.check(PYTHON, SCRIPTS / "celery_jobs.py", popped_at_once=4 * os.cpu_count())

    def test_rq(self):
        self.require(PYTHON, "-c", "import rq")
        self.check(PYTHON, SCRIPTS / "rq_jobs.py", popped_at_once=1)

    def test_rq_empties_a_queue_of_a_million_jobs(self):
        self.require(PYTHON, "-c", "import rq")
        copy_job = """local first = redis.call('lindex', KEYS[1], 0)
                      for number = ARGV[1], ARGV[1] + 4999 do
                        local id = redis.sha1hex(number):sub(1, #first)
                        redis.call('copy', 'rq:job:' .. first, 'rq:job:' .. id)
                        redis.call('rpush', KEYS[1], id)
                      end"""
        with Launched(*LONG_TIMEOUTS) as store:
            def on_queue(call):
                program = f"import redis, rq; print(rq.Queue(connection=redis.Redis('127.0.0.1', {store.port(1)})).{call})"
                return subprocess.check_output([PYTHON, "-c", program], text=True)

            on_queue("enqueue('os.getpid')")
            client = store.client(1)
            for first in range(0, 1_000_000, 5000):
                client.eval(copy_job, 1, "rq:queue:default", first)
            self.assertEqual(int(on_queue("empty()")), 1_000_001)
            self.assertEqual(served(client.keys), ["rq:queues"])

    def test_sidekiq(self):
        self.require("sidekiq", "--version")
        self.check("ruby", SCRIPTS / "sidekiq_jobs.rb", popped_at_once=10)

    def test_bullmq(self):
        self.require("node", "-e", "require('bullmq')")
        self.check("node", SCRIPTS / "bullmq_jobs.js", popped_at_once=0)


if __name__ == "__main__":
    if sized(True, False):
        print("skipped: this test belongs to the long tier")
        sys.exit(77)
    main()

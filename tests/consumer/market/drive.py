#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the market on three nodes, kills one under load, and checks that no money or stock was lost or duplicated.

Usage: drive.py PROGRAM BASE_PORT. The nodes use the loopback ports from BASE_PORT + 1 to BASE_PORT + 103.
"""
import collections
import http.client
import http.server
import json
import pathlib
import random
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor

USERS = [f"u{number}" for number in range(10)]
ITEMS = [f"i{number}" for number in range(4)]
INITIAL_CENTS = 20_000
INITIAL_PIECES = 4
TRANSFERS = 60
ORDERS = 20
LOAD_SECONDS = 3
TIMEOUT_SECONDS = 60


def until(description, condition):
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not (result := condition()):
        assert time.monotonic() < deadline, f"timed out waiting until {description}"
        time.sleep(0.1)
    return result


class PaymentHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        cents = int(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(self.server.apply(self.path, self.headers["Idempotency-Key"], cents))
        self.end_headers()

    def log_message(self, *_):
        pass


class PaymentService(http.server.HTTPServer):
    """Declines prices that end in 7. For prices that end in 3, the first request takes effect but returns an error."""

    request_queue_size = 128

    def __init__(self):
        super().__init__(("127.0.0.1", 0), PaymentHandler)
        self.paid = {}
        self.voided = set()
        self.shipped = set()
        self.failed_once = set()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def apply(self, path, order, cents):
        if path == "/void":
            self.voided.add(order)
            self.paid.pop(order, None)
        elif path == "/ship":
            self.shipped.add(order)
        elif cents % 10 == 7 or order in self.voided:
            return 402
        else:
            self.paid[order] = cents
        if cents % 10 == 3 and order not in self.failed_once:
            self.failed_once.add(order)
            return 500
        return 200


class Market:
    def __init__(self, program, directory, base_port):
        self.program = program
        self.directory = directory
        self.base_port = base_port
        self.http_base_port = base_port + 10

    def run(self, command, *arguments):
        return subprocess.run([self.program, command, "--dir", self.directory, *map(str, arguments)], capture_output=True, text=True)

    def output(self, *arguments):
        result = self.run(*arguments)
        assert result.returncode == 0, result
        return result.stdout

    def start(self, payment_port):
        self.output("up", "--nodes", 3, "--detach", "--base-port", self.base_port, "--", "--monitor", "off",
                    "--http-base-port", self.http_base_port, "--payment-port", payment_port, "--confirm-seconds", 6)

    def logs(self):
        return [path.read_text() for path in sorted(self.directory.glob("n?.log"))]

    def request(self, method, path, body=None):
        """Returns the status and the body. All requests are idempotent, so failures are retried on a random node."""
        def attempt():
            connection = http.client.HTTPConnection("127.0.0.1", self.http_base_port + random.randint(1, 3), timeout=15)
            try:
                connection.request(method, path, None if body is None else json.dumps(body))
                response = connection.getresponse()
                return (response.status, json.loads(response.read())) if response.status < 500 else None
            except (OSError, http.client.HTTPException):
                return None
            finally:
                connection.close()

        return until(f"{method} {path} is answered", attempt)

    def call(self, method, path, body=None):
        status, answer = self.request(method, path, body)
        assert status == 200, (method, path, status, answer)
        return answer

    def open_auctions(self):
        return [auction["id"] for auction in self.call("GET", "/auctions")]


def deposit(market):
    for user in USERS * 2:  # The second deposit is a duplicate, and must have no effect.
        assert market.call("POST", f"/wallets/{user}/deposits", {"id": "first", "amount": INITIAL_CENTS}) is True
    for item in ITEMS:
        market.call("POST", f"/stock/{item}/deposits", {"id": "first", "amount": INITIAL_PIECES})


def check_bidding(market):
    """An actor and an HTTP client watch an auction, and both see the next bid."""
    def newer_auction():
        auction = market.call("GET", "/auctions/sofa?after=1")
        return auction if auction["version"] > 1 else None

    market.call("PUT", "/auctions/sofa", {"title": "a sofa"})
    assert market.open_auctions() == ["sofa"]
    market.output("ask", "ticker", "sofa")
    threading.Timer(0.5, market.call, ["POST", "/auctions/sofa/bids", {"user": "u1", "cents": 70}]).start()
    auction = until("the watcher sees the bid", newer_auction)
    assert (auction["cents"], auction["closed_at"]) == (70, None), auction
    until("the ticker logs the bid", lambda: any("ticker sofa: u1 70" in log for log in market.logs()))


def transfer(market, number):
    time.sleep(LOAD_SECONDS * number / TRANSFERS)
    generator = random.Random(number)
    request = {"from": generator.choice(USERS), "to": generator.choice(USERS), "cents": generator.randint(1, 9000)}
    return request, market.call("PUT", f"/transfers/t{number}", request)


def buy(market, number):
    """Places an order, and returns its final state. Every fifth order is never confirmed."""
    time.sleep(LOAD_SECONDS * number / ORDERS)
    generator = random.Random(number)
    path = f"/orders/o{number}"
    market.call("PUT", path, {"user": generator.choice(USERS), "item": generator.choice(ITEMS), "cents": 100 + number})
    if number % 5:
        until(f"{path} is paid or rejected", lambda: market.call("GET", path)["state"] not in ("reserving", "charging", "paying"))
        market.request("POST", f"{path}/confirmation")  # A cancelled order rejects the confirmation.
    until(f"{path} is finished", lambda: market.call("GET", path)["ended_at"])
    return market.call("GET", path)


def run_load_with_kill(market):
    with ThreadPoolExecutor(TRANSFERS + ORDERS) as pool:
        transfers = [pool.submit(transfer, market, number) for number in range(TRANSFERS)]
        orders = {f"o{number}": pool.submit(buy, market, number) for number in range(ORDERS)}
        time.sleep(1)
        market.output("kill", "n1")
    until("the cluster is healthy", lambda: market.run("status").returncode == 0)
    return [future.result() for future in transfers], {name: future.result() for name, future in orders.items()}


def check_balances(market, payments, transfers, orders):
    sold = {name: order["purchase"] for name, order in orders.items() if order["state"] == "shipped"}
    assert sold, orders
    cents = dict.fromkeys(USERS, INITIAL_CENTS)
    pieces = dict.fromkeys(ITEMS, INITIAL_PIECES)
    for request, succeeded in transfers:
        assert isinstance(succeeded, bool), succeeded
        if succeeded:
            cents[request["from"]] -= request["cents"]
            cents[request["to"]] += request["cents"]
    for purchase in sold.values():
        cents[purchase["user"]] -= purchase["cents"]
        pieces[purchase["item"]] -= 1
    assert cents == {user: market.call("GET", f"/wallets/{user}") for user in USERS}, "a wallet is wrong"
    assert pieces == {item: market.call("GET", f"/stock/{item}") for item in ITEMS}, "the stock is wrong"
    assert min(cents.values()) >= 0 and min(pieces.values()) >= 0
    prices = {name: purchase["cents"] for name, purchase in sold.items()}
    until("the payment service agrees", lambda: payments.paid == prices and payments.shipped == set(sold))
    report = market.call("PUT", "/reports/last")
    assert (report["wallets"], report["cents"]) == (len(USERS), sum(cents.values())), report


def check_commands(market):
    assert subprocess.check_output([market.program, "echo", "hello"], text=True) == "hello\n"
    until("the nightly report is scheduled", lambda: re.search(r"report/\d+", market.run("jobs", "list", "--state", "waiting").stdout))
    metrics = market.output("metrics")
    assert "market_transfers_total" in metrics and "market_step_seconds_bucket" in metrics
    market.output("hash")


def check_market(market, payments):
    deposit(market)
    assert market.request("GET", "/orders/none")[0] == 404
    check_bidding(market)
    market.call("PUT", "/auctions/lamp", {"title": "a lamp", "seconds": 5})
    transfers, orders = run_load_with_kill(market)
    check_balances(market, payments, transfers, orders)
    until("a reminder closes the short auction", lambda: market.open_auctions() == ["sofa"])
    assert market.call("GET", "/auctions/lamp")["closed_at"]
    assert market.call("GET", "/auctions/sofa")["leader"] == "u1"
    check_commands(market)
    outcomes = collections.Counter(order["problem"] or order["state"] for order in orders.values())
    print(f"market: all balances are correct; orders: {dict(outcomes)}")


def main():
    program, base_port = sys.argv[1:]
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)  # The exception stops the cluster below.
    payments = PaymentService()
    with tempfile.TemporaryDirectory() as directory:
        market = Market(program, pathlib.Path(directory, "cluster"), int(base_port))
        try:
            market.start(payments.server_port)
            check_market(market, payments)
        except Exception:
            for log in market.logs():
                print(log[-3000:], file=sys.stderr)
            raise
        finally:
            market.run("down")


if __name__ == "__main__":
    main()

#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Keeps the PostgreSQL table `accounts` equal to the accounts of the ledger example.

The cursor of the change feed is committed together with the rows, so either side, and this script, may be killed at any time.
"""
import argparse
import contextlib
import http.client
import itertools
import json
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
from typing import Any

import psycopg2  # type: ignore[import]

PAGE_SIZE = 1000
IDLE_PAUSE, RETRY_PAUSE_MIN, RETRY_PAUSE_MAX = 0.2, 0.1, 5.0
TABLES = """
    CREATE TABLE IF NOT EXISTS accounts (key text PRIMARY KEY, owner text, email text, status text, cents bigint, tags text[]);
    CREATE TABLE IF NOT EXISTS accounts_cursor (next text NOT NULL);
"""


class MissedChanges(Exception):
    """The feed no longer has all changes after the cursor."""


class Ledger:
    """Reads from one node, and moves to the next after a failure."""

    def __init__(self, urls: list[str]) -> None:
        self.urls = itertools.cycle(urls)
        self.url = next(self.urls)

    def page(self, path: str, after: str) -> Any:
        query = urllib.parse.urlencode({"after": after, "limit": PAGE_SIZE})
        request = urllib.request.Request(f"{self.url}{path}?{query}", headers={"Authorization": "Bearer auditor"})
        try:
            with urllib.request.urlopen(request, timeout=15) as response:
                return json.load(response)
        except (OSError, http.client.HTTPException) as problem:
            if isinstance(problem, urllib.error.HTTPError) and problem.code == http.HTTPStatus.GONE:
                raise MissedChanges(json.load(problem)["error"]) from problem
            self.url = next(self.urls)
            raise


def sql_text(text: str) -> str:
    """PostgreSQL cannot store the character NUL."""
    return text.replace("\0", "\N{REPLACEMENT CHARACTER}")


def write_row(database: Any, key: str, state: dict[str, Any] | None) -> None:
    database.execute("DELETE FROM accounts WHERE key = %s", [sql_text(key)])
    if state is not None:
        texts = [sql_text(text) for text in (key, state["owner"], state["email"], state["status"])]
        database.execute("INSERT INTO accounts VALUES (%s, %s, %s, %s, %s, %s)", [*texts, state["cents"], list(map(sql_text, state["tags"]))])


def copy_all(ledger: Ledger, database: Any) -> None:
    """Takes the cursor first, so the feed repeats whatever changes during the scan."""
    cursor = ledger.page("/audit/changes", "")["next"]
    database.execute("DELETE FROM accounts; DELETE FROM accounts_cursor; INSERT INTO accounts_cursor VALUES (%s)", [cursor])
    after = ""
    while True:
        page = ledger.page("/audit/accounts", after)
        for entry in page["entries"]:
            write_row(database, entry["key"], entry["state"])
        if not (after := page["next"]):
            return


def apply_page(ledger: Ledger, database: Any) -> bool:
    """Returns whether more changes are waiting."""
    database.execute("LOCK TABLE accounts_cursor; SELECT next FROM accounts_cursor")  # A second copy of this script takes turns.
    try:
        if (stored := database.fetchone()) is None:
            raise MissedChanges("the table is new")
        page = ledger.page("/audit/changes", stored[0])
    except MissedChanges as reason:
        print(f"copying all accounts: {reason}", file=sys.stderr)
        copy_all(ledger, database)
        return True
    for change in page["changes"]:
        write_row(database, change["key"], change["state"])
    database.execute("UPDATE accounts_cursor SET next = %s", [page["next"]])
    return bool(page["has_more"])


def follow(ledger: Ledger, postgres: str) -> None:
    pause = RETRY_PAUSE_MIN
    while True:
        try:
            with contextlib.closing(psycopg2.connect(postgres)) as connection, connection.cursor() as database:
                database.execute(TABLES)
                while True:
                    has_more = apply_page(ledger, database)
                    connection.commit()
                    pause = RETRY_PAUSE_MIN
                    time.sleep(0 if has_more else IDLE_PAUSE)
        except (OSError, http.client.HTTPException, MissedChanges, psycopg2.Error) as problem:
            print(f"trying again in {pause:g} s: {str(problem).strip()}", file=sys.stderr)
            time.sleep(pause)
            pause = min(2 * pause, RETRY_PAUSE_MAX)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("postgres", help="a connection string, such as 'dbname=reports'")
    parser.add_argument("urls", nargs="+", help="the addresses of the nodes, such as http://127.0.0.1:8301")
    arguments = parser.parse_args()
    with contextlib.suppress(KeyboardInterrupt):
        follow(Ledger(arguments.urls), arguments.postgres)

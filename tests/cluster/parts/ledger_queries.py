# SPDX-License-Identifier: BSD-3-Clause
"""Goal: routes and commands offer the indexes and collections of real nodes, and show each user only their own data."""
import unittest

from ledger_case import LedgerCase


class Queries(LedgerCase):
    def keys(self, query, user="ann"):
        return [entry["key"] for entry in self.must("GET", "/accounts" + query, user=user, node=2).json()["entries"]]

    def test_routes_and_commands_find_accounts(self):
        self.launch()
        for user, key, cents in (("ann", "a", 30), ("ann", "b", -5), ("ann", "c", 12), ("bob", "a", 20)):
            self.must("PUT", f"/accounts/{key}", {"email": f"{user}.{key}@example.com", "tags": ["new", key]}, user=user)
            self.must("POST", f"/accounts/{key}/bookings", {"cents": cents}, user=user)
        self.assertEqual(self.keys(""), ["ann/b", "ann/c", "ann/a"])
        self.assertEqual(self.keys("?cents.at_least=0&descending=true"), ["ann/a", "ann/c"])
        self.assertEqual(self.keys("", user="bob"), ["bob/a"])
        cursor = self.must("GET", "/accounts?limit=2").json()["next"]
        self.assertEqual(self.keys(f"?after={cursor}"), ["ann/a"])
        self.must("GET", f"/accounts?after={cursor}", user="bob", status=400)
        for query in ("owner=bob", "owner.above=a", "cents=many", "cents=1&cents=2", "email=x", "limit=0", "after=x", "after=" + cursor[:-4],
                      "order_by=email"):
            with self.subTest(query):
                self.must("GET", "/accounts?" + query, status=400)
        self.must("GET", "/audit/count?tags=new", status=403)
        self.assertEqual(self.must("GET", "/audit/count?tags=new&status=open", user="auditor").json(), 4)
        self.assertIn(b"index_by(", self.must("GET", "/audit/count?status=open", user="auditor", status=400).body)
        self.assertIn(b"email", self.must("PUT", "/accounts/b", {"email": "ann.a@example.com"}, user="bob", status=409).body)
        self.assertIn("cents.at_least", str(self.must("GET", "/openapi.json").json()["paths"]["/accounts"]))

        found = self.cli_json("keys find", "account", "owner=ann", "cents>-5", "--descending")
        self.assertEqual([row["key"] for row in found["keys"]], ["ann/a", "ann/c"])
        self.assertEqual(self.cli("keys find", "account", "tags=a", "--count"), "2\n")
        self.assertIn("index_by(", self.cli("keys find", "account", "cents=1", code=1))
        self.assertIn("emial", self.cli("keys find", "account", "emial=x", code=1))
        self.assertEqual({row["state"] for row in self.cli_json("keys indexes", "account")["indexes"]}, {"ready"})
        self.assertEqual(self.cli("keys verify", "account"), "checked 4 keys, 16 index entries and 8 items\n")

    def test_an_account_is_replayed_from_its_history(self):
        self.launch(nodes=1)
        self.must("PUT", "/accounts/a", {"email": "ann@example.com"})
        for cents in range(1, 6):
            self.must("POST", "/accounts/a/bookings", {"cents": cents})
        self.must("POST", "/accounts/a/freeze")
        self.must("POST", "/accounts/a/bookings", {"cents": 1}, status=409)
        self.assertEqual([self.must("GET", f"/accounts/a?at={at}").json()["cents"] for at in (1, 4, 7)], [0, 6, 15])
        page = self.must("GET", "/accounts/a/history?descending=true&limit=2").json()
        self.assertEqual(([item["position"] for item in page["items"]], page["next"], page["total"]), ([7, 6], 5, 7))
        self.assertEqual(self.must("GET", "/accounts/a/history", user="bob").json()["items"], [])
        self.assertRegex(self.cli("keys show", "account", "ann/a"), r"history +collection +7")
        self.cli("keys delete", "account", "ann/a")
        self.assertEqual(self.must("GET", "/accounts/a/history").json()["total"], 0)


if __name__ == "__main__":
    unittest.main()

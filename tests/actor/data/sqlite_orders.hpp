// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <sqlite3.h>

#include "orders.hpp"

namespace orders {

/// Keeps the same data as the service "order" in SQLite, which decides what each request must yield.
class sqlite_orders {
 public:
  using value = std::variant<std::monostate, std::int64_t, double, std::string>;

  sqlite_orders() {
    sqlite3_open(":memory:", &database_);
    for (const auto* table :
         {"TABLE orders(key PRIMARY KEY, customer, total, state, delivered, weight, city, zip, email)",
          "UNIQUE INDEX emails ON orders(email) WHERE length(email) > 0",
          "TABLE tags(key, tag, UNIQUE(key, tag))",
          "TABLE items(key, position, value, UNIQUE(key, position))", "TABLE used(key, position)"})
      run(std::string{"CREATE "} + table);
  }
  sqlite_orders(const sqlite_orders&) = delete;
  sqlite_orders& operator=(const sqlite_orders&) = delete;
  ~sqlite_orders() { sqlite3_close(database_); }

  /// Returns the first column of each row. Throws std::domain_error for a duplicate.
  texts run(const std::string& sql, const std::vector<value>& values = {}) {
    sqlite3_stmt* statement = nullptr;
    if (sqlite3_prepare_v2(database_, sql.c_str(), -1, &statement, nullptr) != SQLITE_OK)
      throw std::runtime_error{sql + ": " + sqlite3_errmsg(database_)};
    int parameter = 0;
    for (const auto& bound : values) bind(statement, ++parameter, bound);
    texts rows;
    int status = 0;
    while ((status = sqlite3_step(statement)) == SQLITE_ROW) {
      const auto* const text = reinterpret_cast<const char*>(sqlite3_column_text(statement, 0));
      rows.emplace_back(text, sqlite3_column_bytes(statement, 0));
    }
    sqlite3_finalize(statement);
    if (status != SQLITE_DONE) throw std::domain_error{sqlite3_errmsg(database_)};
    return rows;
  }

  /// Applies all edits or none, and returns which.
  bool apply(const std::vector<std::pair<std::string, edit>>& edits) try {
    run("BEGIN");
    for (const auto& [key, message] : edits) apply(key, message);
    run("COMMIT");
    return true;
  } catch (const std::domain_error&) {
    run("ROLLBACK");
    return false;
  }

  texts history(const std::string& key, const std::string& rest = "ORDER BY position") {
    return run("SELECT position || '=' || value FROM items WHERE key = ? " + rest, {key});
  }

  static value value_of(const std::optional<std::chrono::sys_seconds>& time) {
    return time ? value{time->time_since_epoch().count()} : value{};
  }

 private:
  /// Strings are blobs, so that SQLite compares their bytes.
  static void bind(sqlite3_stmt* statement, int parameter, const value& bound) {
    if (const auto* number = std::get_if<std::int64_t>(&bound))
      sqlite3_bind_int64(statement, parameter, *number);
    if (const auto* number = std::get_if<double>(&bound)) sqlite3_bind_double(statement, parameter, *number);
    if (const auto* text = std::get_if<std::string>(&bound))
      sqlite3_bind_blob(statement, parameter, text->data(), static_cast<int>(text->size()), nullptr);
  }

  void erase_from(const texts& tables, const std::string& key) {
    for (const auto& table : tables) run("DELETE FROM " + table + " WHERE key = ?", {key});
  }

  void apply(const std::string& key, const edit& message) {
    if (message.erases || message.value) erase_from({"orders", "tags"}, key);
    if (message.erases || message.clears) erase_from({"items", "used"}, key);
    if (const auto& state = message.value; state && *state != order{}) {
      run("INSERT INTO orders VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?)",
          {key, state->customer, state->total, static_cast<std::int64_t>(state->state),
           value_of(state->delivered), state->weight, state->address.city, state->address.zip, state->email});
      for (const auto& tag : state->tags) run("INSERT OR IGNORE INTO tags VALUES(?, ?)", {key, tag});
    }
    for (const auto& [given, text] : message.items) {
      const std::int64_t position = given.value_or(
          1 +
          std::stoll(run("SELECT coalesce(max(position), 0) FROM used WHERE key = ? AND position > 0", {key})
                         .at(0)));
      run("DELETE FROM items WHERE key = ? AND position = ?", {key, position});
      if (!text) continue;
      run("INSERT INTO items VALUES(?, ?, ?)", {key, position, *text});
      run("INSERT INTO used VALUES(?, ?)", {key, position});
    }
    if (message.throws) throw std::domain_error{"the handler fails"};
  }

  sqlite3* database_ = nullptr;
};

}  // namespace orders

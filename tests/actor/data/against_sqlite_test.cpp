// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/random.hpp"
#include "bulwark/consensus/ask_once.hpp"
#include "sqlite_orders.hpp"

// Goal: queries, counts, unique values, collections and the change feed agree with SQLite. Method: one client
// makes random writes, transactions and deletions in both, and compares a random query right after each,
// through faults, deploys of indexes, splits and a restore.
namespace orders {

namespace {

using namespace std::string_literals;
using sql_value = sqlite_orders::value;

/// Has one query in both languages.
struct twin_query {
  std::size_t index = 0;  ///< This is its position in all_indexes().
  query wanted{};
  std::string where = "1";
  std::vector<sql_value> values{};
  texts order_columns{};
};

class random_client {
 public:
  explicit random_client(std::uint64_t seed) : random_{seed} {}

  /// The unique index always stays.
  application next_release() {
    declared_ = {true, chance(4) != 0, chance(4) != 0, chance(4) != 0, chance(4) != 0};
    return release();
  }

  [[nodiscard]] application release() const {
    keyed_options options{.change_retention = 24h};
    for (std::size_t index = 0; index < declared_.size(); ++index)
      if (declared_[index]) options.indexes.push_back(all_indexes()[index]);
    return order_application(options);
  }

  void step(test_cluster& cluster) {
    if (cursor_.empty()) follow_feed(cluster);
    const auto key = write(cluster);
    compare_query(cluster);
    compare_history(cluster, key);
    if (chance(5) == 0) follow_feed(cluster);
  }

  /// A restored cluster refuses the cursor. The mirror stays right, because nothing has changed since.
  void forget_cursor() { cursor_.clear(); }

  void compare_everything(test_cluster& cluster) {
    for (int round = 0; round < 15; ++round) compare_query(cluster);
    follow_feed(cluster);
    const auto page =
        cluster.await_with_retries([](const services& names) { return scan_keys<order>(names, "order"); });
    EXPECT_EQ(keys_of(page), model_.run("SELECT key FROM orders ORDER BY key"));
    std::map<std::string, order> states;
    for (const auto& [key, state] : page.entries) {
      states[key] = state;
      compare_history(cluster, key);
    }
    // The feed shows a transaction once its keys have saved it, which the scan has awaited.
    follow_feed(cluster);
    EXPECT_TRUE(mirror_ == states);
    verified(cluster);
  }

 private:
  std::uint64_t chance(std::uint64_t choices) { return random_() % choices; }
  template <class T>
  T one_of(std::initializer_list<T> choices) {
    return choices.begin()[chance(choices.size())];
  }

  std::string text() { return one_of({""s, "a"s, "a\0"s, "a\0b"s, "ab"s, "\xff"s}); }
  std::int32_t total() { return one_of({INT32_MIN, -256, -1, 0, 1, 255, 256, INT32_MAX}); }
  stage state() { return one_of({stage::cancelled, stage::open, stage::paid}); }
  std::chrono::sys_seconds time() { return std::chrono::sys_seconds{one_of({-1s, 0s, 1s, 4'000'000'000s})}; }
  double weight() { return one_of({-1e300, -1.5, -1e-300, -0.0, 0.0, 1e-300, 2.0, 1e300}); }
  std::uint16_t zip_code() { return one_of<std::uint16_t>({0, 255, 256, 32768, 65535}); }
  std::string email() { return chance(3) == 0 ? "" : std::to_string(chance(25)); }
  std::string key() { return one_of({"k"s, "k\0"s, "\xffk"s}) + std::to_string(chance(12)); }

  edit random_edit() {
    edit message{.erases = chance(10) == 0, .clears = chance(15) == 0, .reads = true};
    if (chance(4) != 0) {
      message.value = order{text(), total(), state(), {}, {}, weight(), {text(), zip_code()}, email()};
      if (chance(3) != 0) message.value->delivered = time();
      for (auto tags = chance(4); tags > 0; --tags) message.value->tags.push_back(text());
    }
    if (chance(20) == 0) message.value = order{};
    for (auto items = chance(4); items > 0; --items) {
      auto& item = message.items.emplace_back(item_change{.value = std::to_string(chance(1000))});
      if (chance(2) == 0) item.position = static_cast<std::int64_t>(chance(12)) - 3;
      if (item.position && chance(2) == 0) item.value.reset();
    }
    return message;
  }

  /// Returns the last key that it has written to.
  std::string write(test_cluster& cluster) {
    std::vector<std::pair<std::string, edit>> edits{{key(), random_edit()}};
    for (auto calls = chance(2) * chance(4); calls > 0; --calls) {
      auto& [next_key, message] =
          edits.emplace_back(chance(3) == 0 ? edits.front().first : key(), random_edit());
      message.throws = chance(10) == 0;
    }
    // Until a transaction ends, its keys keep the values that they have given up. So only one changes its
    // value.
    for (auto& [edited_key, message] : edits)
      if (edited_key != edits.front().first && message.value) message.value->email.clear();
    if (edits.size() > 1)
      std::stable_partition(edits.begin(), edits.end(),
                            [first = edits.front().first](const auto& step) { return step.first == first; });

    const auto name = std::to_string(++requests_);
    std::optional<texts> answer;
    const auto attempt = [&](const services& names) {
      const auto& [first_key, message] = edits.front();
      const auto sent = edits.size() == 1 ? ask_once(names.keyed("order")[first_key], 10s, name, message)
                                          : send_together(names, name, edits);
      return sent.then([](texts history) { return std::optional{std::move(history)}; })
          .otherwise([](const caf::error& error) -> later<std::optional<texts>> {
            if (outcome_of(error) == request_outcome::refused) return std::optional<texts>{};
            return error;
          });
    };
    answer = cluster.await_with_retries(attempt);
    EXPECT_EQ(answer.has_value(), model_.apply(edits)) << "request " << name;
    if (answer) {
      EXPECT_EQ(*answer, model_.history(edits.back().first)) << "request " << name;
    }
    return edits.back().first;
  }

  template <class Field, class Value>
  void add_equal(twin_query& twin, const Field& field, const std::string& column, const Value& value,
                 sql_value bound) {
    twin.wanted = twin.wanted.where(field, value);
    twin.where +=
        column == "tags" ? " AND key IN (SELECT key FROM tags WHERE tag = ?)" : " AND " + column + " IS ?";
    twin.values.push_back(std::move(bound));
  }

  /// Adds an equal value, or up to two bounds. `draw` returns a value for both databases.
  template <class Field, class Draw>
  void add_last_field(twin_query& twin, const Field& field, const std::string& column, const Draw& draw) {
    twin.order_columns.push_back(column);
    twin.wanted = twin.wanted.order_by(field);
    if (const auto [value, bound] = draw(); chance(5) == 0)
      return add_equal(twin, field, column, value, bound);
    for (auto bounds = chance(3); bounds > 0; --bounds) {
      const auto [value, bound] = draw();
      if (bound == sql_value{}) continue;
      const auto choice = chance(4);
      twin.wanted = std::array{twin.wanted.at_least(field, value), twin.wanted.above(field, value),
                               twin.wanted.at_most(field, value), twin.wanted.below(field, value)}[choice];
      twin.where += " AND " + column + std::array{" >= ?", " > ?", " <= ?", " < ?"}[choice];
      twin.values.push_back(bound);
    }
  }

  twin_query random_query() {
    const auto both = [](auto value) { return std::pair{value, sql_value{value}}; };
    twin_query twin{chance(5)};
    const auto some_text = text();
    const auto some_state = state();
    if (twin.index == 0) {
      add_last_field(twin, &order::email, "email", [&] { return both(email()); });
    } else if (twin.index == 1 && chance(2) == 0) {
      add_last_field(twin, &order::customer, "customer", [&] { return both(text()); });
      twin.order_columns.push_back("total");
    } else if (twin.index == 1) {
      add_equal(twin, &order::customer, "customer", some_text, some_text);
      add_last_field(twin, &order::total, "total", [&] { return both(total()); });
    } else if (twin.index == 2) {
      add_equal(twin, &order::state, "state", some_state, static_cast<std::int64_t>(some_state));
      add_last_field(twin, &order::delivered, "delivered", [&] {
        const auto value = chance(4) == 0 ? std::nullopt : std::optional{time()};
        return std::pair{value, sqlite_orders::value_of(value)};
      });
    } else if (twin.index == 3) {
      add_equal(twin, &order::tags, "tags", some_text, some_text);
      add_last_field(twin, &order::weight, "weight", [&] { return both(weight()); });
    } else {
      add_equal(twin, city, "city", some_text, some_text);
      add_last_field(twin, zip, "zip", [&] { return both(zip_code()); });
    }
    return twin;
  }

  void compare_query(test_cluster& cluster) {
    auto twin = random_query();
    const bool is_descending = chance(2) == 0;
    const auto wanted = twin.wanted.descending(is_descending).limit(one_of({1, 3, 100}));
    if (!declared_[twin.index]) {
      EXPECT_THAT(
          failure_of(cluster, [&](const services& names) { return find_keys(names, "order", wanted); }),
          testing::Not("it succeeded"));
      return;
    }
    auto sql = "SELECT key FROM orders WHERE " + twin.where + " ORDER BY ";
    for (const auto& column : twin.order_columns) sql += column + (is_descending ? " DESC, " : ", ");
    sql += is_descending ? "key DESC" : "key";
    const auto expected = model_.run(sql, twin.values);

    const auto compare_count = [&] {
      EXPECT_EQ(cluster.await_with_retries(
                    [&](const services& names) { return count_keys(names, "order", wanted); }),
                expected.size())
          << sql;
    };
    if (chance(2) == 0) compare_count();
    texts found;
    scan_page<order> page;
    do {
      page = cluster.await_with_retries(
          [&](const services& names) { return find_keys(names, "order", wanted.after(page.next)); });
      std::ranges::copy(keys_of(page), std::back_inserter(found));
    } while (!page.next.empty() && found.size() <= expected.size());
    EXPECT_EQ(found, expected) << sql;
  }

  void compare_history(test_cluster& cluster, const std::string& key) {
    item_range range{.to = static_cast<std::int64_t>(chance(20)) - 3,
                     .descending = chance(2) == 0,
                     .limit = one_of({2U, 100U})};
    const auto expected = model_.history(
        key, (range.descending ? "AND position >= " : "AND position <= ") + std::to_string(*range.to) +
                 (range.descending ? " ORDER BY position DESC" : " ORDER BY position"));
    texts found;
    do {
      const auto page = history_of(cluster, key, range);
      EXPECT_EQ(page.total, model_.history(key).size());
      std::ranges::copy(texts_of(page), std::back_inserter(found));
      range.from = page.next;
    } while (range.from && found.size() <= expected.size());
    EXPECT_EQ(found, expected);
  }

  void follow_feed(test_cluster& cluster) {
    for (bool has_more = true; has_more;) {
      const auto page = cluster.await_with_retries([&](const services& names) {
        return read_changes<order>(names, "order", {cursor_, 7});
      });
      for (const auto& [changed_key, changed, version, time] : page.changes) {
        EXPECT_LT(std::exchange(versions_[changed_key], version), version);
        mirror_.erase(changed_key);
        if (changed) mirror_[changed_key] = *changed;
      }
      cursor_ = page.next;
      has_more = page.has_more;
    }
  }

  random_stream random_;
  sqlite_orders model_;
  std::array<bool, 5> declared_{};
  int requests_ = 0;
  std::string cursor_;
  std::map<std::string, order> mirror_;
  std::map<std::string, std::uint64_t> versions_;
};

void run_against_sqlite(std::uint64_t seed) {
  random_client client{seed};
  test_cluster_options options;
  options.moves_keys_to_disk = seed % 4 != 0;
  {
    test_cluster cluster{3, client.next_release(), options};
    for (const std::uint32_t partitions : {0, 2, 4}) {
      if (partitions > 0) {
        cluster.rolling_upgrade(client.next_release());
        cluster.enable_partitions(partitions);
      }
      cluster.under_faults([&] {
        for (int step = 0; step < 40; ++step) {
          client.step(cluster);
          cluster.advance(150ms);
        }
      });
      client.compare_everything(cluster);
    }
    options.backup = cluster.node(1).await(cluster.node(1).backup());
  }
  test_cluster restored{3, client.release(), options};
  client.forget_cursor();
  client.compare_everything(restored);
  for (int step = 0; step < 10; ++step) client.step(restored);
  client.compare_everything(restored);
}

TEST(against_sqlite, every_answer_is_the_same_through_faults_deploys_splits_and_a_restore) {
  for (std::uint64_t seed = 1; seed <= test::sized(4U, 60U); ++seed)
    explore({.seeds = 1, .first_seed = seed}, [seed] { run_against_sqlite(seed); });
}

}  // namespace

}  // namespace orders

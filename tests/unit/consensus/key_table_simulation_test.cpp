// SPDX-License-Identifier: BSD-3-Clause
// Goal: the key table answers as its reference model does, and its shards end up evenly spread.
// Method: seeded histories with repeated, stale and reordered exchanges, expiring leases, saves by hosts that
// do not own the key, a full table and restores.
#include <gmock/gmock.h>

#include <array>
#include <set>

#include "bulwark/consensus/core/holder_ids.hpp"
#include "bulwark/consensus/core/key_table.hpp"
#include "simulated_holders.hpp"
#include "tier.hpp"

namespace bulwark::consensus::keys {
namespace {

/// The reference model of key_table. It has no index.
struct table_model {
  [[nodiscard]] std::vector<std::uint32_t> shards_of(std::uint64_t host) const {
    std::vector<std::uint32_t> shards;
    for (std::uint32_t shard = 0; shard < shard_count; ++shard)
      if (owners[shard].host == host) shards.push_back(shard);
    return shards;
  }

  /// Returns the hosts that accept shards, the least loaded first.
  [[nodiscard]] std::vector<holder> candidates() const {
    auto hosts = leases.holders;
    std::erase_if(hosts, [&](const holder& host) { return draining.contains(host.id); });
    std::ranges::stable_sort(hosts, {}, [&](const holder& host) { return shards_of(host.id).size(); });
    return hosts;
  }

  [[nodiscard]] std::vector<std::uint32_t> surplus_of(std::uint64_t host) const {
    const auto hosts = candidates();
    if (hosts.empty()) return {};
    auto shards = shards_of(host);
    if (draining.contains(host)) return shards;
    if (shards.size() >= shards_of(hosts.front().id).size() + 2 && shards.size() > shard_count / hosts.size())
      return {shards.front()};
    return {};
  }

  static bool is_stored(const kept_key& value) { return value.size() > 0; }

  /// Returns the keys by shard, and then by time.
  [[nodiscard]] std::vector<std::string> due_keys(std::uint64_t host, std::int64_t now_ms,
                                                  bool of_suspects) const {
    std::vector<std::string> keys;
    for (const auto& [key, value] : values) {
      if (value.alarms.empty() || owners[shard_of(key)].host != host) continue;
      if (value.alarms[0].due_ms <= now_ms && (value.alarms[0].crashes >= 2) == of_suspects)
        keys.push_back(key);
    }
    std::ranges::stable_sort(keys, {}, [&](const auto& key) {
      return std::pair{shard_of(key), values.at(key).alarms[0].due_ms};
    });
    return keys;
  }

  [[nodiscard]] std::int64_t median_clock(std::int64_t fallback) const {
    std::multiset<std::int64_t> times;
    for (const auto& [host, time] : clocks) times.insert(time);
    return times.empty() ? fallback : *std::next(times.begin(), (std::ssize(times) - 1) / 2);
  }

  void execute_version_2(const exchange& command) {
    clocks[command.host.id] = command.now_ms;
    if (defaults.empty() && version > 1) untracked_default = 1;
    if (command.default_state.size() > 0 && std::ranges::count(defaults, command.default_state) == 0)
      defaults.push_back(command.default_state);
    schemas.insert(command.schemas.begin(), command.schemas.end());
    for (auto [key, request, record, is_receipt] : command.handled) {
      record.expires_ms = std::max(command.now_ms, median_clock(0)) + command.retention_ms;
      if (owners[shard_of(key)].host == command.host.id) requests[scoped_name(key, request)] = record;
    }
    std::erase_if(requests, [&](const auto& entry) {
      return entry.second.expires_ms <= std::min(command.now_ms, median_clock(0));
    });
  }

  void blame(std::uint64_t host, std::int64_t now_ms) {
    auto keys = due_keys(host, clocks[host], false);
    if (!isolated[host].empty()) keys.push_back(isolated[host]);
    for (const auto& key : keys) {
      auto& reminders = values[key].alarms;
      auto& first = reminders.front();
      if (first.name.empty()) continue;
      if (++first.crashes == 5) {
        dead[scoped_name(key, first.name)] = {key, first.name, now_ms};
        reminders.erase(reminders.begin());
      } else if (first.crashes >= 2) {
        first.due_ms = now_ms + std::array{2000, 4000, 8000}.at(first.crashes - 2);
      }
      std::ranges::stable_sort(reminders, {}, &alarm::due_ms);
    }
  }

  [[nodiscard]] std::size_t bytes() const {
    std::size_t sum = 0;
    for (const auto& [key, value] : values) {
      if (!is_stored(value)) continue;
      sum += 160 + key.size() + value.state.size();
      for (const auto& reminder : value.alarms) sum += 64 + reminder.name.size();
      for (const auto& reply : value.answers) sum += 96 + reply.request.size() + reply.answer.size();
    }
    return sum;
  }

  void release(const std::vector<std::uint32_t>& shards, std::uint64_t host) {
    for (const auto shard : shards) {
      if (shard >= shard_count || owners[shard].host != host) continue;
      owners[shard] = {};
      ++version;
    }
  }

  void execute(const exchange& command) {
    if (command.retention_ms > 0) execute_version_2(command);
    for (const auto& [key, value] : command.saves)
      if (owners[shard_of(key)].host == command.host.id) values[key] = value;
    std::erase_if(values, [](const auto& entry) { return entry.second == kept_key{}; });
    release(command.given_up, command.host.id);
    if (command.drains) draining.insert(command.host.id);
    auto leaving = command.silent;
    if (command.leaves) leaving.push_back(command.host);
    for (const auto& host : leaving) {
      if (!leases.evict(host)) continue;
      if (host != command.host && clocks.contains(host.id)) blame(host.id, command.now_ms);
      clocks.erase(host.id);
      draining.erase(host.id);
      release(shards_of(host.id), host.id);
    }
    for (const auto shard : shards_of(0))
      if (const auto hosts = candidates(); !hosts.empty())
        owners[shard] = {hosts.front().id, hosts.front().node, ++version};
    auto suspects = due_keys(command.host.id, command.now_ms, true);
    if (!command.may_isolate || suspects.empty()) suspects = {""};
    if (std::ranges::count(suspects, isolated[command.host.id]) == 0)
      isolated[command.host.id] = suspects.front();
  }

  std::map<std::string, kept_key> values;
  std::array<grant, shard_count> owners{};
  simulated::lease_model leases;
  std::set<std::uint64_t> draining;
  std::uint64_t version = 1;
  std::map<std::uint64_t, std::int64_t> clocks;
  std::map<std::uint64_t, std::string> isolated;
  std::map<std::string, request_record> requests;
  std::map<std::string, dead_reminder> dead;
  std::vector<packed> defaults;
  std::set<std::string> schemas;
  std::uint32_t untracked_default = 0;
};

class table_simulation {
 public:
  explicit table_simulation(std::uint64_t seed)
      : random_{seed}, version_2_from_ms_{seed % 2 == 0 ? 0 : 100} {}

  void step() {
    ++now_ms_;
    key_snapshot_.step(table_.kept.shards[shard_of("k1")].keys, std::identity{});
    request_snapshot_.step(table_.kept.requests.entries, std::identity{});
    reset_snapshot_.step(table_.kept.defaults.reset_keys, std::identity{});
    const delete_dead_reminder deletion{any_key(), "first"};
    EXPECT_EQ(table_.apply(deletion), model_.dead.erase(scoped_name(deletion.key, deletion.name)) > 0);
    const auto choice = below(20);
    if (choice < 15 || sent_.empty()) {
      sent_.push_back(any_exchange());
      if (deliver(sent_.back()).is_dismissed) hosts_.restart(sent_.back().host.id);
    } else if (choice < 19) {
      deliver(simulated::pick_recent(sent_, random_));
    } else {
      key_table restored{bytes_max};
      restored.kept = table_.kept;
      table_ = restored;
    }
  }

  /// Without further faults, hosts that give up what they are asked to must reach an even spread.
  void settle() {
    for (std::uint32_t round = 0; round < shard_count; ++round)
      for (auto host : std::vector{model_.leases.holders}) {
        ++host.turn;
        deliver({.host = host, .given_up = model_.surplus_of(host.id)});
      }
    const auto hosts = model_.candidates();
    for (const auto& host : hosts)
      EXPECT_LE(model_.shards_of(host.id).size() - shard_count / hosts.size(), 1u);
  }

  std::set<std::string> seen;

 private:
  static constexpr std::size_t bytes_max = 3500;

  std::uint32_t below(std::uint64_t bound) { return static_cast<std::uint32_t>(random_.below(bound)); }
  std::string any_key() { return "k" + std::to_string(below(20)); }

  exchange any_exchange() {
    exchange command{hosts_.next_sender(), now_ms_, model_.version - below(2)};
    for (auto count = below(4); count > 0; --count) {
      kept_key value;
      if (below(2) == 0) value.state = {"s", std::to_string(now_ms_)};
      if (below(2) == 0) value.alarms = {{"first", now_ms_ + below(9)}, {"second", now_ms_ + 9}};
      if (below(4) == 0) value.answers = {{"request", {"s", "reply"}}};
      command.saves.push_back({any_key(), value});
      command.loads.push_back(any_key());
    }
    command.given_up = model_.surplus_of(command.host.id);
    if (below(4) == 0) command.given_up = {below(shard_count), shard_count};
    command.silent = hosts_.suspects(model_.leases);
    command.drains = below(50) == 0;
    command.leaves = below(50) == 0;
    if (now_ms_ >= version_2_from_ms_) add_version_2_fields(command);
    return command;
  }

  void add_version_2_fields(exchange& command) {
    command.now_ms += below(20) == 0 ? 1000 : below(3);
    command.retention_ms = 30;
    for (auto& [key, value] : command.saves) {
      if (value.state.form.empty()) value.default_version = below(3);
      if (!value.alarms.empty()) value.alarms[0].crashes = static_cast<std::uint8_t>(std::min(below(7), 4u));
      if (!value.alarms.empty() && below(9) == 0) value.alarms[0].name.clear();
      command.handled.push_back({key, "request", {1, {"s", std::to_string(now_ms_)}}});
      command.lookups.push_back(scoped_name(any_key(), "request"));
    }
    if (below(2) == 0) command.default_state = {"s", std::to_string(below(3))};
    command.known_defaults = below(4);
    command.schemas = {std::to_string(below(3))};
    command.known_schemas = below(4);
    command.may_isolate = below(4) != 0;
  }

  void compare_version_2_reply(const exchange& command, const view& reply) {
    const auto now_ms = std::min(command.now_ms, model_.median_clock(command.now_ms));
    std::vector<request_record> records;
    for (const auto& id : command.lookups) {
      const bool is_known = model_.requests.contains(id) && model_.requests[id].expires_ms > now_ms;
      records.push_back(is_known ? model_.requests[id] : request_record{});
      if (is_known) seen.insert("remembered");
    }
    EXPECT_EQ(reply.requests, records);
    std::size_t request_bytes = 0;
    for (const auto& [id, record] : model_.requests) request_bytes += 176 + id.size() + record.answer.size();
    EXPECT_EQ(reply.usage.request_bytes, request_bytes);
    EXPECT_EQ(reply.usage.key_bytes, model_.bytes());
    EXPECT_EQ(reply.schemas.size(),
              command.known_schemas == model_.schemas.size() ? 0 : model_.schemas.size());
    EXPECT_EQ(reply.defaults,
              command.known_defaults == model_.defaults.size() ? std::vector<packed>{} : model_.defaults);
    EXPECT_EQ(reply.untracked_default, model_.untracked_default);
    EXPECT_EQ(reply.has_suspects, !model_.due_keys(command.host.id, command.now_ms, true).empty());
    EXPECT_EQ(reply.isolated_key, model_.isolated[command.host.id]);
    std::vector<dead_reminder> dead;
    dead.reserve(model_.dead.size());
    for (const auto& [id, reminder] : model_.dead) dead.push_back(reminder);
    EXPECT_EQ(table_.answer(list_dead_reminders{}).reminders, dead);
    EXPECT_EQ(reply.usage.first_dead_reminder, dead.empty() ? dead_reminder{} : dead.front());
    if (!dead.empty()) seen.insert("dead letter");
  }

  view deliver(const exchange& command) {
    const auto verdict = model_.leases.admit(command.host);
    if (verdict == exchange_is::fresh) model_.execute(command);
    if (verdict == exchange_is::repeated) seen.insert("repeated");
    auto reply = table_.apply(command);
    EXPECT_EQ(reply.is_dismissed, verdict == exchange_is::outdated);
    if (!reply.is_dismissed) compare_reply(command, reply);
    compare_state();
    return reply;
  }

  void compare_reply(const exchange& command, const view& reply) {
    EXPECT_EQ(reply.version, model_.version);
    ASSERT_EQ(reply.grants.size(), command.known_version == model_.version ? 0 : shard_count);
    for (std::size_t shard = 0; shard < reply.grants.size(); ++shard) {
      const auto &actual = reply.grants[shard], &expected = model_.owners[shard];
      ASSERT_EQ(std::tie(actual.host, actual.node, actual.token),
                std::tie(expected.host, expected.node, expected.token));
    }
    std::vector<kept_key> loaded(command.loads.size());
    for (std::size_t index = 0; index < loaded.size(); ++index)
      if (model_.values.contains(command.loads[index])) loaded[index] = model_.values[command.loads[index]];
    EXPECT_EQ(reply.loaded, loaded);
    const auto due = model_.due_keys(command.host.id, command.now_ms, false);
    EXPECT_EQ(reply.due, due);
    EXPECT_EQ(reply.is_version_2, command.retention_ms > 0);
    if (reply.is_version_2) compare_version_2_reply(command, reply);
    EXPECT_EQ(reply.to_give_up, model_.surplus_of(command.host.id));
    EXPECT_EQ(reply.hosts, model_.leases.holders);
    EXPECT_EQ(reply.is_full, model_.bytes() >= bytes_max);
    if (reply.is_full) seen.insert("full");
    if (!due.empty()) seen.insert("due");
    if (reply.to_give_up.size() > 1) seen.insert("draining");
  }

  void compare_state() {
    std::map<std::uint32_t, std::pair<std::uint32_t, std::uint64_t>> expected,
        actual;  // shards and keys by node
    for (const auto& owner : model_.owners) ++expected[owner.node].first;
    for (const auto& [key, value] : model_.values)
      if (table_model::is_stored(value)) ++expected[model_.owners[shard_of(key)].node].second;
    const auto counted = table_.answer(count{});
    for (const auto& share : counted.hosts) actual[share.node] = {share.shards, share.keys};
    EXPECT_EQ(actual, expected);
    EXPECT_EQ(counted.bytes, model_.bytes());
    EXPECT_EQ(table_.kept.draining, model_.draining);
  }

  random_stream random_;
  const std::int64_t version_2_from_ms_;
  simulated::snapshot_check<large_map<std::string, kept_key>> key_snapshot_;
  simulated::snapshot_check<large_map<std::string, request_record>> request_snapshot_;
  simulated::snapshot_check<large_map<std::string, std::uint32_t>> reset_snapshot_;
  table_model model_;
  key_table table_{bytes_max};
  simulated::random_holders hosts_{random_};
  std::vector<exchange> sent_;
  std::int64_t now_ms_ = 0;
};

TEST(key_table_simulation, agrees_with_its_reference_model) {
  std::set<std::string> seen;
  for (int seed = 1; seed <= bulwark::test::sized(8, 500); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    table_simulation simulation(seed);
    for (int step = 0; step < 300; ++step) {
      simulation.step();
      ASSERT_FALSE(HasFailure()) << "step " << step;
    }
    simulation.settle();
    seen.merge(simulation.seen);
  }
  EXPECT_THAT(seen, testing::ElementsAre("dead letter", "draining", "due", "full", "remembered", "repeated"));
}

TEST(key_table_limits, replies_are_bounded_and_the_table_is_full_exactly_at_its_limit) {
  key_table table{161 + kept_bytes_max};
  table.apply({.host = {1, 1, 1}});
  const auto reply = table.apply({.host = {1, 1, 2},
                                  .saves = {{"k", {{{}, std::string(kept_bytes_max, 'v')}}}},
                                  .loads = std::vector<std::string>(9, "k")});
  EXPECT_TRUE(reply.is_full);
  EXPECT_EQ(reply.loaded.size(), 8u);

  exchange many{.host = {1, 1, 3}, .now_ms = 1};
  for (int key = 0; key < 1100; ++key) many.saves.push_back({std::to_string(key), {{}, {{"wake", 1}}}});
  EXPECT_EQ(table.apply(many).due.size(), 1024u);
}

TEST(key_table_limits, expired_requests_are_erased_in_bounded_steps_and_lookups_fill_one_reply) {
  key_table table;
  table.apply({.host = {1, 1, 1}});
  exchange command{.host = {1, 1, 2}, .retention_ms = 10};
  for (int id = 0; id < 5000; ++id) command.handled.push_back({"k", std::to_string(id), {1}});
  command.handled.push_back({"k", "large", {1, {{}, std::string(kept_bytes_max, 'v')}}});
  command.lookups.assign(9, scoped_name("k", "large"));
  EXPECT_EQ(table.apply(command).requests.size(), 8u);
  table.apply({.host = {1, 1, 3}, .now_ms = 9, .retention_ms = 10});
  table.apply({.host = {1, 1, 4}, .now_ms = 10, .retention_ms = 10, .handled = {{"k", "new", {1}}}});
  EXPECT_EQ(table.kept.requests.entries.size(), 5002u - 36);
  EXPECT_TRUE(table.kept.requests.entries.contains(scoped_name("k", "0")))
      << "the sweep goes on where it was";
  for (const std::uint64_t turn : {5, 6, 7})
    table.apply({.host = {1, 1, turn}, .now_ms = 10, .retention_ms = 10, .needs_room = true});
  EXPECT_EQ(table.kept.requests.entries.size(), 1u);
  EXPECT_NE(scoped_name("ab", "c"), scoped_name("a", "bc"));
}

TEST(key_table_limits, a_reset_key_that_cannot_be_noted_marks_its_default_as_untracked) {
  default_history history{.reset_bytes = default_history::reset_bytes_max - 81};
  history.set("a", 1);
  history.set("a", 2);
  EXPECT_EQ(history.untracked, 0u);
  history.set("b", 2);
  history.set("c", 3);
  EXPECT_EQ(history.untracked, 2u);
  EXPECT_THAT(history.reset_keys, testing::ElementsAre(testing::Pair("a", 2)));
}

TEST(key_table_limits, defaults_schemas_and_listed_dead_letters_are_bounded) {
  key_table table;
  auto& kept = table.kept;
  for (const char filler : {'a', 'b', 'c'}) {
    kept.defaults.add({"s", std::string(default_history::states_bytes_max / 2 - 41, filler)});
    kept.schemas.add({std::string(schema_store::bytes_max / 2, filler)});
  }
  EXPECT_EQ(kept.defaults.states.size(), 2u);
  EXPECT_EQ(kept.schemas.by_fingerprint.size(), 2u);
  for (int key = 0; key < 1001; ++key) kept.dead_reminders[scoped_name(std::to_string(key), "wake")] = {};
  EXPECT_EQ(table.answer(list_dead_reminders{}).reminders.size(), 1000u);
}

TEST(holder_ids, only_another_process_with_the_same_lock_is_known_to_be_dead) {
  constexpr std::uint64_t lock = 0x1234'5678'0000'0000, copied_lock = 0x1234'5679'0000'0000;
  holder_ids own{lock, 0xfff'ffff};
  const auto first = own.next(), second = own.next();
  EXPECT_NE(first, second);
  EXPECT_FALSE(own.is_of_dead_process(first)) << "its handlers may still run in this process";
  EXPECT_FALSE(own.is_of_dead_process(second));
  EXPECT_TRUE(own.is_of_dead_process(holder_ids(lock, 1).next()));
  EXPECT_FALSE(own.is_of_dead_process(holder_ids(copied_lock, 1).next()));
  EXPECT_NE(holder_ids(0, 0).next(), 0u);
}

TEST(silence_watch, evicts_after_exactly_the_silence_and_counts_a_gap_as_one_second) {
  const auto is_evicted_after = [](const std::vector<int>& gaps_ms) {
    silence_watch watch;
    instant now{std::chrono::hours{1}};
    watch.saw({{1, 1, 1}}, now);
    for (const auto gap : gaps_ms) watch.saw({{1, 1, 1}}, now += std::chrono::milliseconds{gap});
    return !watch.silent().empty();
  };
  EXPECT_TRUE(is_evicted_after({1000, 1000, 3000, 500}));
  EXPECT_FALSE(is_evicted_after({1000, 1000, 3000, 499}));
  EXPECT_FALSE(is_evicted_after({1000, 1000, 3001, 1000})) << "a gap longer than a lease restarts the count";
}

}  // namespace
}  // namespace bulwark::consensus::keys

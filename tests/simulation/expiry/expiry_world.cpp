// SPDX-License-Identifier: BSD-3-Clause
#include "expiry_world.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/kv/core/batch.hpp"

namespace bulwark::test {

using namespace std::chrono_literals;
using consensus::answer;
using consensus::outcome;
using consensus::request_kind;

namespace {

constexpr duration to_live_max = 100s;

std::string batch_of(kv::command_id id, const std::vector<std::string_view>& arguments) {
  kv::batch_writer batch{{}, {.is_extended = true}};
  batch.add(id, arguments);
  return std::move(batch).take();
}

std::string name_of_key(std::size_t key) { return "key" + std::to_string(key); }

}  // namespace

expiry_world::expiry_world(std::uint64_t seed, bool trace, clock_rule rule)
    : dice_{random_stream::at(seed ^ 0x656e64)},
      group_{seed, trace,
             [this](std::size_t which, std::unique_ptr<consensus::state_machine> registers) {
               return make_store(which, std::move(registers));
             }},
      watch_{group_, time_checker{group_.found()}, rule},
      voters_{group_.group_of(0).voters()},
      walls_jump_{dice_.below(4) > 0} {}

std::unique_ptr<consensus::state_machine> expiry_world::make_store(
    std::size_t which, std::unique_ptr<consensus::state_machine> registers) {
  auto& one = nodes_.at(which);
  const auto drift = steady_drift * (static_cast<double>(dice_.below(3)) - 1);
  const node_clocks clocks{++lives_, 1s * dice_.below(1'000'000), 1 + drift, &one.wall_error};
  auto store = std::make_unique<watched_store>(watch_, clocks, std::move(registers));
  one.store = store.get();
  one.is_ticking = false;
  return store;
}

std::string expiry_world::run() {
  look_for_ticks();
  for (int round = 0; round < 6; ++round) {
    be_busy(one_of({2s, 6s}));
    if (dice_.below(3) == 0) stop_most_or_all();
    const auto idle = one_of({1s, 1s, 10s, 80s});
    if (dice_.below(4) == 0) cut_off(any_node(), idle);
    group_.run(idle);
    if (dice_.below(2) > 0) continue;
    take_lock();
    group_.at(one_of({5ms, 100ms, 1s}), [this] { lose_leader(); });
  }
  be_busy(2s);
  calm_down();
  auto& seen = watch_.checker.seen();
  seen["a snapshot is installed"] += group_.seen().of(happening::snapshot_installed);
  seen["a snapshot is restored"] += group_.seen().of(happening::snapshot_restored);
  seen["a read goes by a lease"] += group_.seen().of(happening::leased_read);
  seen["a stale read stays at its node"] += group_.seen().of(happening::stale_read_here);
  return group_.found().first();
}

void expiry_world::calm_down() {
  group_.run(4s);
  group_.heal();
  const auto is_empty = [this] {
    return std::all_of(nodes_.begin(), nodes_.begin() + static_cast<std::ptrdiff_t>(voters_),
                       [](const node& one) {
                         const auto totals = one.store->totals();
                         return totals.keys == 0 && !totals.asks_the_time;
                       });
  };
  group_.run(5s);
  group_.run_until(is_empty, to_live_max + 10s);
  group_.found().expect(is_empty(), "calm, but keys that have ended are not erased");
  group_.run(1s);
  const auto logged = watch_.checker.logged();
  group_.run(3s);
  group_.found().expect(watch_.checker.logged() == logged, "no key is left, and the log goes on growing");
}

void expiry_world::look_for_ticks() {
  for (std::size_t which = 0; which < voters_; ++which) {
    auto& one = nodes_.at(which);
    if (!group_.is_up(which) || one.is_ticking) continue;
    const auto totals = one.store->totals();
    if (!totals.asks_the_time && totals.tick_due > one.store->steady()) continue;
    const auto status = group_.member_at(which).core().status();
    const bool leads = status.role == consensus::replica_role::leader;
    one.is_ticking = leads || (totals.asks_the_time && status.leader != consensus::ballot{});
    if (one.is_ticking)
      group_.request(which, request_kind::write, kv::machine::tick(one.store->life()),
                     [&one](const answer&) { one.is_ticking = false; });
  }
  group_.at(200ms, [this] { look_for_ticks(); });
}

// -- clients -----------------------------------------------------------------------------------------

void expiry_world::be_busy(duration how_long) {
  const auto pace = 10ms + one_of({20ms, 100ms, 1s});
  for (auto when = group_.draw(pace); when < how_long; when += group_.draw(pace))
    group_.at(when, [this] {
      const auto what = dice_.below(6);
      what == 0 ? write_key() : what < 3 ? take_lock() : read_key();
    });
  const auto faults = one_of({1s, 4s}) + 300ms;
  for (auto when = group_.draw(faults); when < how_long; when += group_.draw(faults))
    group_.at(when, [this] { disturb(); });
  group_.run(how_long);
}

void expiry_world::set(const std::string& key, std::function<void(std::size_t write)> then) {
  const auto most = key.starts_with("lock") ? one_of({100ms, 1s, 3s}) : one_of({100ms, 1s, 10s, to_live_max});
  const auto to_live = std::chrono::floor<std::chrono::milliseconds>(most) + 1ms;
  const auto write = watch_.checker.on_sent(group_.now(), to_live);
  const auto value = std::to_string(write), ms = std::to_string(to_live.count());
  group_.say("write " + value + " is " + key + " for " + ms + " ms");
  group_.request(any_node(), request_kind::write, batch_of(kv::command_id::set, {key, value, "NX", "PX", ms}),
                 [write, then = std::move(then)](const answer& got) {
                   if (got.result == outcome::done && got.reply.ends_with("OK")) then(write);
                 });
}

void expiry_world::write_key() {
  const auto key = keys_.size();
  keys_.emplace_back();
  set(name_of_key(key), [this, key](std::size_t write) { keys_[key] = {write, group_.now()}; });
}

/// A client holds a lock from its answer until its time to live has passed since it asked.
void expiry_world::take_lock() {
  const auto lock = dice_.below(holders_.size());
  set("lock" + std::to_string(lock), [this, lock](std::size_t write) {
    count("a lock is taken");
    auto& holder = holders_.at(lock);
    if (!watch_.checker.has_time_left(write, group_.now())) return;
    if (holder && watch_.checker.has_time_left(*holder, group_.now()))
      group_.found().add("early: two hold a lock, by the writes " + std::to_string(*holder) + " and " +
                         std::to_string(write));
    holder = write;
  });
}

void expiry_world::read_key() {
  if (keys_.empty()) return;
  const auto key = keys_.size() - 1 - dice_.below(std::min<std::size_t>(keys_.size(), 12));
  const bool is_stale = dice_.below(2) == 0;
  const auto at_most = is_stale ? one_of({100ms, 3s}) : duration{};
  read(any_node(), is_stale ? request_kind::stale_read : request_kind::read, key, at_most,
       group_.now() - at_most);
}

void expiry_world::read(std::size_t which, request_kind kind, std::size_t key, duration at_most,
                        instant from) {
  const auto take = [this, which, kind, key, from](const answer& got) {
    if (got.result != outcome::done) return;
    if (kv::needs_log(got.reply)) {
      count("a read goes on by the log");
      group_.found().expect(kind != request_kind::write, "the log does not know the time");
      return read(which, request_kind::write, key, {}, from);
    }
    auto& known = keys_[key];
    if (write_shown_in(got.reply)) {
      count("a read shows a key");
      if (known.seen_gone < from) group_.found().add(name_of_key(key) + " was seen gone, and is back");
    } else if (known.acknowledged < from) {
      count("a read misses a key");
      watch_.checker.on_gone(known.write, group_.now(), "is missed by a read");
      known.seen_gone = std::min(known.seen_gone, group_.now());
    }
  };
  group_.request(which, kind, batch_of(kv::command_id::get, {name_of_key(key)}), take, at_most);
}

// -- faults ------------------------------------------------------------------------------------------

void expiry_world::disturb() {
  const auto leader = group_.leader().value_or(any_node());
  switch (dice_.below(11)) {
    case 0: return jump_wall(leader);
    case 1:
    case 2: return jump_wall(any_node());
    case 3: return crash(any_node(), one_of({10ms, 3s}));
    case 4: return cut_off(any_node(), one_of({1s, 4s}));
    case 5: return group_.pause(any_node(), one_of({100ms, 3s}));
    case 6: return group_.stall_storage(any_node(), one_of({2s}));
    case 7:
    case 8: return pass_the_lead_around();
    default: return lose_leader();
  }
}

void expiry_world::jump_wall(std::size_t which) {
  if (!walls_jump_) return;
  count("a wall clock jumps");
  const auto far = one_of({0s, 5s, 1h, 24h * 365 * 20});
  nodes_.at(which).wall_error = dice_.below(2) == 0 ? far : -far;
}

void expiry_world::crash(std::size_t which, duration how_long) {
  group_.crash(which, dice_.below(3) > 0);
  group_.at(how_long, [this, which] { group_.restart(which); });
}

void expiry_world::cut_off(std::size_t which, duration how_long) {
  for (std::size_t other = 0; other < voters_; ++other) {
    if (other == which) continue;
    group_.set_link(which, other, false);
    group_.at(how_long, [this, which, other] { group_.set_link(which, other, true); });
  }
}

void expiry_world::lose_leader() {
  const auto leader = group_.leader();
  if (!leader) return;
  switch (dice_.below(4)) {
    case 0: return crash(*leader, one_of({10ms, 3s}));
    case 1: return cut_off(*leader, one_of({1s, 4s}));
    case 2: return group_.pause(*leader, one_of({3s}));
    default: return group_.transfer_leadership(*leader, any_node());
  }
}

/// With few entries from each leader, whose stamps are overtaken by the next one.
void expiry_world::pass_the_lead_around() {
  for (auto when = duration{}; when < 1s; when += one_of({30ms, 300ms}))
    group_.at(when, [this] {
      group_.transfer_leadership(group_.leader().value_or(0), any_node());
      if (dice_.below(3) == 0) group_.pause(any_node(), one_of({300ms}));
      group_.at(one_of({10ms, 100ms}), [this] { write_key(); });
    });
}

void expiry_world::stop_most_or_all() {
  const auto how_long = one_of({100ms, 3s, 3s, 2min});
  const auto how = dice_.below(3);
  count(how == 0 ? "all nodes crash" : how == 1 ? "all nodes but one crash" : "all nodes are cut off");
  const auto spared = how == 1 ? any_node() : voters_;
  for (std::size_t which = 0; which < voters_; ++which)
    if (which != spared) how == 2 ? cut_off(which, how_long) : crash(which, how_long + one_of({50ms}));
  group_.run(how_long);
}

}  // namespace bulwark::test

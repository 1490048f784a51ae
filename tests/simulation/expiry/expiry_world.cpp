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

constexpr duration ttl_max = 100s;

std::string batch_of(kv::command_id id, const std::vector<std::string_view>& arguments) {
  kv::batch_writer batch{{}, {.is_extended = true}};
  batch.add(id, arguments);
  return std::move(batch).take();
}

std::string name_of_key(std::size_t key) { return "key" + std::to_string(key); }

}  // namespace

expiry_world::expiry_world(std::uint64_t seed, bool trace, clock_rule rule)
    : random_{random_stream::at(seed ^ 0x656e64)},
      group_{seed, trace,
             [this](std::size_t index, std::unique_ptr<consensus::state_machine> registers) {
               return make_store(index, std::move(registers));
             }},
      watch_{group_, time_checker{group_.found()}, rule},
      voters_{group_.group_of(0).voters()},
      walls_jump_{random_.below(4) > 0} {}

std::unique_ptr<consensus::state_machine> expiry_world::make_store(
    std::size_t index, std::unique_ptr<consensus::state_machine> registers) {
  auto& node_state = nodes_.at(index);
  const auto drift = steady_drift * (static_cast<double>(random_.below(3)) - 1);
  const node_clocks clocks{++incarnations_, 1s * random_.below(1'000'000), 1 + drift, &node_state.wall_error};
  auto store = std::make_unique<watched_store>(watch_, clocks, std::move(registers));
  node_state.store = store.get();
  node_state.is_ticking = false;
  return store;
}

std::string expiry_world::run() {
  send_due_ticks();
  for (int round = 0; round < 6; ++round) {
    run_load(one_of({2s, 6s}));
    if (random_.below(3) == 0) stop_most_or_all();
    const auto idle = one_of({1s, 1s, 10s, 80s});
    if (random_.below(4) == 0) cut_off(any_node(), idle);
    group_.run(idle);
    if (random_.below(2) > 0) continue;
    take_lock();
    group_.at(one_of({5ms, 100ms, 1s}), [this] { lose_leader(); });
  }
  run_load(2s);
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
                       [](const node& node_state) {
                         const auto totals = node_state.store->totals();
                         return totals.keys == 0 && !totals.asks_the_time;
                       });
  };
  group_.run(5s);
  group_.run_until(is_empty, ttl_max + 10s);
  group_.found().expect(is_empty(), "calm, but keys that have ended are not erased");
  group_.run(1s);
  const auto logged = watch_.checker.logged();
  group_.run(3s);
  group_.found().expect(watch_.checker.logged() == logged, "no key is left, and the log goes on growing");
}

void expiry_world::send_due_ticks() {
  for (std::size_t index = 0; index < voters_; ++index) {
    auto& node_state = nodes_.at(index);
    if (!group_.is_up(index) || node_state.is_ticking) continue;
    const auto totals = node_state.store->totals();
    if (!totals.asks_the_time && totals.tick_due > node_state.store->steady()) continue;
    const auto status = group_.member_at(index).core().status();
    const bool leads = status.role == consensus::replica_role::leader;
    node_state.is_ticking = leads || (totals.asks_the_time && status.leader != consensus::ballot{});
    if (node_state.is_ticking)
      group_.request(index, request_kind::write, kv::machine::tick(node_state.store->life()),
                     [&node_state](const answer&) { node_state.is_ticking = false; });
  }
  group_.at(200ms, [this] { send_due_ticks(); });
}

// -- clients -----------------------------------------------------------------------------------------

void expiry_world::run_load(duration how_long) {
  const auto pace = 10ms + one_of({20ms, 100ms, 1s});
  for (auto when = group_.draw(pace); when < how_long; when += group_.draw(pace))
    group_.at(when, [this] {
      const auto action = random_.below(6);
      if (action == 0) {
        write_key();
      } else if (action < 3) {
        take_lock();
      } else {
        read_key();
      }
    });
  const auto faults = one_of({1s, 4s}) + 300ms;
  for (auto when = group_.draw(faults); when < how_long; when += group_.draw(faults))
    group_.at(when, [this] { disturb(); });
  group_.run(how_long);
}

void expiry_world::set(const std::string& key, std::function<void(std::size_t write)> on_success) {
  const auto drawn_ttl =
      key.starts_with("lock") ? one_of({100ms, 1s, 3s}) : one_of({100ms, 1s, 10s, ttl_max});
  const auto ttl = std::chrono::floor<std::chrono::milliseconds>(drawn_ttl) + 1ms;
  const auto write = watch_.checker.on_sent(group_.now(), ttl);
  const auto value = std::to_string(write), ms = std::to_string(ttl.count());
  group_.say("write " + value + " is " + key + " for " + ms + " ms");
  group_.request(any_node(), request_kind::write, batch_of(kv::command_id::set, {key, value, "NX", "PX", ms}),
                 [write, on_success = std::move(on_success)](const answer& response) {
                   if (response.result == outcome::done && response.reply.ends_with("OK")) on_success(write);
                 });
}

void expiry_world::write_key() {
  const auto key = keys_.size();
  keys_.emplace_back();
  set(name_of_key(key), [this, key](std::size_t write) { keys_[key] = {write, group_.now()}; });
}

/// A client holds a lock from the reply until the TTL has passed, counted from when it sent the request.
void expiry_world::take_lock() {
  const auto lock = random_.below(holders_.size());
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
  const auto key = keys_.size() - 1 - random_.below(std::min<std::size_t>(keys_.size(), 12));
  const bool is_stale = random_.below(2) == 0;
  const auto staleness_max = is_stale ? one_of({100ms, 3s}) : duration{};
  read(any_node(), is_stale ? request_kind::stale_read : request_kind::read, key, staleness_max,
       group_.now() - staleness_max);
}

void expiry_world::read(std::size_t index, request_kind kind, std::size_t key, duration staleness_max,
                        instant from) {
  const auto on_response = [this, index, kind, key, from](const answer& response) {
    if (response.result != outcome::done) return;
    if (kv::needs_log(response.reply)) {
      count("a read goes on by the log");
      group_.found().expect(kind != request_kind::write, "the log does not know the time");
      return read(index, request_kind::write, key, {}, from);
    }
    auto& known = keys_[key];
    if (write_shown_in(response.reply)) {
      count("a read shows a key");
      if (known.seen_gone < from) group_.found().add(name_of_key(key) + " was seen gone, and is back");
    } else if (known.acknowledged < from) {
      count("a read misses a key");
      watch_.checker.on_gone(known.write, group_.now(), "is missed by a read");
      known.seen_gone = std::min(known.seen_gone, group_.now());
    }
  };
  group_.request(index, kind, batch_of(kv::command_id::get, {name_of_key(key)}), on_response, staleness_max);
}

// -- faults ------------------------------------------------------------------------------------------

void expiry_world::disturb() {
  const auto leader = group_.leader().value_or(any_node());
  switch (random_.below(11)) {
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

void expiry_world::jump_wall(std::size_t index) {
  if (!walls_jump_) return;
  count("a wall clock jumps");
  const auto offset = one_of({0s, 5s, 1h, 24h * 365 * 20});
  nodes_.at(index).wall_error = random_.below(2) == 0 ? offset : -offset;
}

void expiry_world::crash(std::size_t index, duration how_long) {
  group_.crash(index, random_.below(3) > 0);
  group_.at(how_long, [this, index] { group_.restart(index); });
}

void expiry_world::cut_off(std::size_t index, duration how_long) {
  for (std::size_t other = 0; other < voters_; ++other) {
    if (other == index) continue;
    group_.set_link(index, other, false);
    group_.at(how_long, [this, index, other] { group_.set_link(index, other, true); });
  }
}

void expiry_world::lose_leader() {
  const auto leader = group_.leader();
  if (!leader) return;
  switch (random_.below(4)) {
    case 0: return crash(*leader, one_of({10ms, 3s}));
    case 1: return cut_off(*leader, one_of({1s, 4s}));
    case 2: return group_.pause(*leader, one_of({3s}));
    default: return group_.transfer_leadership(*leader, any_node());
  }
}

/// Each leader writes only a few entries, whose timestamps the next leader overtakes.
void expiry_world::pass_the_lead_around() {
  for (auto when = duration{}; when < 1s; when += one_of({30ms, 300ms}))
    group_.at(when, [this] {
      group_.transfer_leadership(group_.leader().value_or(0), any_node());
      if (random_.below(3) == 0) group_.pause(any_node(), one_of({300ms}));
      group_.at(one_of({10ms, 100ms}), [this] { write_key(); });
    });
}

void expiry_world::stop_most_or_all() {
  const auto how_long = one_of({100ms, 3s, 3s, 2min});
  const auto fault = random_.below(3);
  constexpr std::array fault_names{"all nodes crash", "all nodes but one crash", "all nodes are cut off"};
  count(fault_names.at(fault));
  const auto spared = fault == 1 ? any_node() : voters_;
  for (std::size_t index = 0; index < voters_; ++index) {
    if (index == spared) continue;
    if (fault == 2) {
      cut_off(index, how_long);
    } else {
      crash(index, how_long + one_of({50ms}));
    }
  }
  group_.run(how_long);
}

}  // namespace bulwark::test

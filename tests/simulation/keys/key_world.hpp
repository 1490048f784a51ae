// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "simulated_host.hpp"

namespace bulwark::consensus::keys::simulation {

using namespace std::chrono_literals;

/// Connects hosts with a real key_table and with their clients, in virtual time.
class key_world {
 public:
  explicit key_world(std::uint64_t seed);

  void after(duration delay, std::function<void()> event) { events_.emplace(now + delay, std::move(event)); }
  void run_for(duration length);
  bool chance(unsigned percent) { return random.below(100) < percent; }
  bool fault(unsigned percent) { return has_faults && chance(percent); }
  duration up_to(duration limit) { return std::chrono::duration_cast<duration>(limit * random.next01()); }

  void add_host() { hosts.emplace_back(*this, hosts.size() + 1); }
  [[nodiscard]] view apply(exchange command);
  /// Returns the table's revision, or 0 if a guard has changed.
  [[nodiscard]] std::uint64_t commit(const std::vector<commit_offer>& offers);
  [[nodiscard]] grant owner_of(const std::string& key) const {
    return table.kept.shards[shard_of(key)].owner;
  }

  void send(const std::string& key, request_kind kind, handler_script script,
            const simulated_request::callback& on_reply = {});
  /// Tries the key's owner, or sometimes a host that may wrongly believe to own it.
  void route(std::unique_ptr<simulated_request> request);
  /// Checks the reply against the model, and passes it to the sender.
  void answer(const simulated_request& request, const key_reply& reply);

  /// Only the first decision for an attempt counts. Returns whether it has committed.
  bool decide(const attempt_id& attempt, bool commits) {
    return decisions_.emplace(attempt.number, commits).first->second;
  }
  /// Aborts the attempt unless it is decided.
  void send_decision(const std::string& key, const attempt_id& attempt);

  random_stream random;
  instant now{1h};
  bool has_faults = false, is_finalized = true, is_preemptible = false;
  std::uint64_t token_floor = 0;
  key_table table;
  key_table replica;  ///< It applies the same commands later.
  key_model model{table};
  std::deque<simulated_host> hosts;  ///< A host's ID is its position, from 1.
  int open_requests = 0;
  std::map<std::string, int> seen;  ///< Counts what has happened.

 private:
  template <class Command>
  auto replicate(const Command& command);

  named_machines guards_;
  instant replica_busy_until_{};
  std::multimap<instant, std::function<void()>> events_;
  std::map<std::uint64_t, bool> decisions_;
};

}  // namespace bulwark::consensus::keys::simulation

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <any>
#include <string_view>
#include <vector>

#include "key_request.hpp"

namespace bulwark::consensus::keys {

/// Carries out the decisions of a host_core. No function may call that core; results come as later events.
class host_effects {
 public:
  virtual ~host_effects() = default;

  // These two inputs are costly, so the core asks only when it needs them.
  [[nodiscard]] virtual std::int64_t time_of_day_ms() const = 0;
  /// While this returns a text, only work in progress may enlarge a key.
  [[nodiscard]] virtual std::string_view memory_problem() const = 0;
  /// While this holds, no reminder runs, and outboxes send only the commits of transactions.
  [[nodiscard]] virtual bool is_work_paused() const { return false; }

  /// Returns a request without a sender, for a timer.
  [[nodiscard]] virtual key_request_ptr make_request() = 0;
  /// Every request other than a timer ends with exactly one of these two calls.
  virtual void reply(const key_request& request, const key_reply& answer) = 0;
  virtual void reroute(key_request_ptr request) = 0;

  /// Passes the request to `actor`. If that is empty, it first starts one with this record and token. Returns
  /// false, and starts nothing, if the message or the record cannot be read.
  [[nodiscard]] virtual bool run_handler(key_request& request, std::any& actor, const kept_key& record,
                                         std::uint64_t token) = 0;
  virtual void kill_actor(const std::any& actor) = 0;

  /// Sends entries of the key's outbox, which all have one receiver.
  virtual void transmit(const std::string& key, const std::vector<outgoing>& entries, bool is_suspect) = 0;
  /// Asks whether the attempt has committed. The answer comes as a `commit` or an `abort` for the key.
  virtual void ask_arbiter(const std::string& key, const attempt_id& attempt) = 0;
  /// Sends the probe to the last key of its path.
  virtual void send_probe(key_control::deadlock_probe probe) = 0;
  virtual void find_unfinished_keys(migration::shard_mask shards) = 0;

  // These three read linearizably. Each ends with an event that names its question.
  virtual void find_stale_keys(std::uint64_t question, const key_data::check_rows& query) = 0;
  virtual void read_elements(std::uint64_t question, const key_data::read_elements& query,
                             duration delay) = 0;
  /// Searches all partitions for the keys that have these entries.
  virtual void find_owners(const std::string& key, std::uint64_t question,
                           const std::vector<std::string>& entries, duration delay) = 0;

  /// A traced request enters a phase. Both texts are literals.
  virtual void trace(key_request& request, std::string_view phase, std::string_view reason) = 0;
  virtual void log_suspect(const std::string& text) = 0;
  /// `retry_after` is set for a reminder.
  virtual void log_failure(const key_request& turn, const key_reply& cause, duration retry_after) = 0;
};

}  // namespace bulwark::consensus::keys

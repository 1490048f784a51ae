// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/kv/core/auth_throttle.hpp"
#include "bulwark/kv/core/conversation.hpp"
#include "bulwark/kv/core/machine.hpp"

namespace bulwark::kv {

/// Two replicas with real script engines, one log, and clocks that the test controls. The leader serves the
/// clients. Throws std::logic_error if the replicas answer an entry differently.
class store_rig final : public server_view {
 public:
  store_rig();

  machine& leader() { return *leader_; }
  machine& follower() { return *follower_; }
  [[nodiscard]] bool are_equal() const { return leader_->save() == follower_->save(); }

  /// Swaps the leader and the follower.
  void fail_over() { std::swap(leader_, follower_); }
  /// Restarts the follower from the leader's snapshot.
  void restore_follower();
  /// Creates a state machine that is outside the group, but uses the same clocks.
  [[nodiscard]] std::unique_ptr<machine> make_machine();

  void pass(std::int64_t ms);
  [[nodiscard]] bool is_tick_due() const { return leader_->totals().tick_due <= now.steady; }
  void tick() { write(machine::tick(0)); }
  std::string write(std::string batch);

  [[nodiscard]] server_facts facts() const override { return {.node = "n1"}; }
  [[nodiscard]] server_counts counts() const override { return {.keys_bytes = leader_->totals().bytes}; }
  [[nodiscard]] std::vector<client_record> clients() const override { return clients_; }
  [[nodiscard]] std::optional<resp_address> address_of(std::uint32_t) const override { return std::nullopt; }
  void update(const client_record& client) override;
  void count_commands(std::uint64_t) override {}
  [[nodiscard]] bool take_bytes(std::size_t) override { return true; }
  void give_back_bytes(std::size_t) override {}
  [[nodiscard]] std::shared_ptr<const store_settings> settings() const override;
  [[nodiscard]] std::string hash_of_password(std::string_view password) const override;
  [[nodiscard]] std::string secret_digits(std::size_t count) const override;
  [[nodiscard]] std::optional<duration> login_turn(const client_record& client) override;
  void note_denial(denied_attempt attempt) override { throttle_.note(std::move(attempt), now.steady); }
  [[nodiscard]] std::vector<denied_attempt> denials() const override { return throttle_.denials(now.steady); }

  [[nodiscard]] std::uint64_t applied_batches() const override { return leader_->totals().batches; }
  void with_blocked_clients(const std::function<void(blocked_clients&)>& use) override { use(blocked); }
  void with_subscription_gate(const std::function<void(subscription_gate&)>& use) override { use(gate); }

  blocked_clients blocked;
  std::string obstacle_to_types;
  bool is_finalized = true;  ///< Batches are bounded, unless the next fields describe an older cluster.
  subscription_gate gate;
  clock_reading now{instant{} + std::chrono::hours{1}, 1'800'000'000'000};
  conversation_limits limits;
  store_rules rules = store_rules::fourth;
  std::string obstacle;                                  ///< see machine_surroundings
  std::shared_ptr<const store_settings> stale_settings;  ///< If set, the clients' node sees only these.
  std::vector<std::string> log;
  std::vector<std::string> questions;

 private:
  std::uint64_t incarnations_ = 0;
  std::unique_ptr<machine> leader_, follower_;
  auth_throttle throttle_;
  std::vector<client_record> clients_;
};

/// A connection to a store_rig. Replies are RESP. A throttled login advances the clocks by its delay.
class store_client {
 public:
  explicit store_client(store_rig& store, client_record client = {});

  /// Splits `line` into words, and sends them as one command.
  std::string operator()(std::string_view line);
  std::string say(const std::vector<std::string>& words);
  /// Sends RESP commands as one pipeline.
  std::string send(const std::string& bytes);
  std::string eval(const std::string& script) { return say({"eval", script, "0"}); }
  /// Runs `lines` in a transaction, and returns the reply of EXEC.
  std::string transact(const std::vector<std::string>& lines);
  [[nodiscard]] bool is_closed() const { return conversation_.finished(); }
  conversation& connection() { return conversation_; }

  /// The outcomes of the next writes are unknown. Each element says whether that write is applied.
  std::deque<bool> lost_answers;

 private:
  store_rig& store_;
  conversation conversation_;
};

}  // namespace bulwark::kv

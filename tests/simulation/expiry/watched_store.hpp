// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "bulwark/kv/core/machine.hpp"
#include "simulated_cluster.hpp"
#include "time_checker.hpp"

namespace bulwark::test {

/// The correct rule, and the bugs that can be planted to show that the checks detect them.
enum class clock_rule {
  sound,
  leader_goes_by_its_wall_clock,
  each_new_leader_trusts_its_wall_clock,
  no_leader_trusts_its_wall_clock,
  new_leader_goes_on_where_the_log_stands,
  reads_go_by_the_last_entry,
  each_replica_stamps_for_itself,
};

/// The state that the stores of one world share.
struct store_watch {
  simulated_cluster& group;
  time_checker checker;
  clock_rule rule = clock_rule::sound;
  std::map<std::pair<std::uint64_t, std::uint32_t>, node_position> stamps{};  ///< By incarnation and salt.
  std::map<std::string, std::size_t> living{};                                ///< The write of each live key.
};

/// The clocks of one incarnation of a node.
struct node_clocks {
  std::uint64_t life = 0;
  duration steady_ahead{};
  double steady_rate = 1;
  const duration* wall_error = nullptr;
};

/// Returns the number of the write whose value is the only reply in `answer`.
[[nodiscard]] std::optional<std::size_t> write_shown_in(std::string_view answer);

/// Wraps the store's real state machine, and reports every call to the checker. It writes a digest of its
/// whole state into the registers, which the simulated cluster uses to compare replicas at equal slots. Each
/// batch has one command, and each value is the number of its write.
class watched_store final : public consensus::state_machine {
 public:
  watched_store(store_watch& watch, node_clocks clocks, std::unique_ptr<consensus::state_machine> registers);

  void stamp(consensus::bytes& batch) override;
  consensus::bytes apply(const consensus::bytes& batch) override;
  [[nodiscard]] consensus::bytes query(const consensus::bytes& batch) const override;
  [[nodiscard]] std::optional<consensus::bytes> save() const override;
  [[nodiscard]] bool restore(std::string_view saved) override;

  [[nodiscard]] std::uint64_t life() const { return clocks_.life; }
  [[nodiscard]] kv::machine_totals totals() const { return store_.totals(); }
  [[nodiscard]] instant steady() const;

 private:
  [[nodiscard]] kv::clock_reading read_clocks() const;
  [[nodiscard]] node_position position() const;
  [[nodiscard]] std::string digest() const;
  void advance_to(std::size_t applied);
  /// Checks all live keys after the first application of a command, which may have set `key`.
  void check_keys(std::string_view key);

  store_watch& watch_;
  node_clocks clocks_;
  std::unique_ptr<consensus::state_machine> registers_;
  kv::machine store_;
  std::size_t applied_ = 0;
  instant applied_at_{};
  bool is_cold_ = true;
  mutable std::optional<instant> clocks_stand_at_;
};

}  // namespace bulwark::test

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

/// What may be planted, to show that the checks find it.
enum class clock_rule {
  sound,
  leader_goes_by_its_wall_clock,
  each_new_leader_trusts_its_wall_clock,
  no_leader_trusts_its_wall_clock,
  new_leader_goes_on_where_the_log_stands,
  reads_go_by_the_last_entry,
  each_replica_stamps_for_itself,
};

/// What the stores of one world have in common.
struct store_watch {
  simulated_cluster& group;
  time_checker checker;
  clock_rule rule = clock_rule::sound;
  std::map<std::pair<std::uint64_t, std::uint32_t>, standpoint> stamps{};  ///< by life and salt
  std::map<std::string, std::size_t> living{};                             ///< keys, and their writes
};

/// The clocks of a node in one life.
struct node_clocks {
  std::uint64_t life = 0;
  duration steady_ahead{};
  double steady_rate = 1;
  const duration* wall_error = nullptr;
};

/// The number of the write whose value is the one reply in this answer.
[[nodiscard]] std::optional<std::size_t> write_shown_in(std::string_view answer);

/// The real machine of the store, of which the checker is told all. It writes a digest of its whole state
/// into the registers, by which the simulated cluster compares replicas at equal slots. A batch has one
/// command, and a value is the number of its write.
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
  [[nodiscard]] standpoint here() const;
  [[nodiscard]] std::string digest() const;
  void advance_to(std::size_t applied);
  /// Behind a command that nobody has applied before, which may have set that key.
  void look_at_keys(std::string_view key);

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

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <map>

#include "bulwark/consensus/core/joint_command.hpp"
#include "bulwark/consensus/core/state_machine.hpp"

namespace bulwark::consensus {

/// Joint commands are addressed to this name, and the guards are saved under it.
inline constexpr const char* joint_address = "/joint";

/// Keeps the guards of named_machines, and decides joint commands.
///
/// Saved:  a version (u8), the last value (u64), and each owner with its value (u64 each)
/// Bounds: Beyond `guards_max`, the oldest guard is deleted. That is safe, because it can only fail commands.
class guard_table final : public state_machine {
 public:
  static constexpr std::size_t guards_max = 16'384;
  using part_applier = std::function<bytes(std::string_view state, std::string_view payload)>;

  [[nodiscard]] bytes apply_joint(std::string_view command, const part_applier& apply_part);
  void revoke_all() { guards_.clear(); }
  /// Such a table is not saved, so that earlier releases can read the snapshot.
  [[nodiscard]] bool is_unused() const { return last_value_ == 0; }

  /// It takes nothing but joint commands, so these two answer as for an unknown state.
  bytes apply(const bytes& /*command*/) override { return {}; }
  [[nodiscard]] bytes query(const bytes& /*question*/) const override { return {}; }
  [[nodiscard]] std::optional<bytes> save() const override;
  [[nodiscard]] bool restore(std::string_view saved) override;

 private:
  [[nodiscard]] std::uint64_t value_for(std::uint64_t owner);

  std::map<std::uint64_t, std::uint64_t> guards_;
  std::uint64_t last_value_ = 0;
};

}  // namespace bulwark::consensus

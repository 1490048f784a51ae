// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <gtest/gtest.h>

#include "row_workload.hpp"
#include "storage/actors/row_machine.hpp"

namespace bulwark::consensus::rows::workload {

/// Each command but "idle" runs the next step of the workload. Commands and queries reply with the number of
/// steps, which is in memory. Each query but "memory" also checks that the rows match that number.
class workload_machine final : public state_machine {
 public:
  explicit workload_machine(row_access& rows) : rows_{rows} {}

  static std::unique_ptr<state_machine> make(row_access& rows) {
    return std::make_unique<workload_machine>(rows);
  }

  bytes apply(const bytes& command) override {
    if (command != "idle") write_step(steps_++, rows_.changes());
    return std::to_string(steps_);
  }
  bytes query(const bytes& question) const override {
    if (question == "memory") return std::to_string(steps_);
    const auto check = [steps = steps_](const row_view& view) {
      EXPECT_TRUE(has_rows_after(steps, view)) << "after " << steps << " steps";
      return std::to_string(steps);
    };
    return rows_.defer(check) ? "" : "unavailable";
  }
  bool may_take_long(std::string_view payload) const override { return payload == "slow"; }
  /// The padding makes a snapshot take several pieces.
  std::optional<bytes> save() const override { return std::to_string(steps_) + bytes(200, ' '); }
  bool restore(std::string_view saved) override {
    steps_ = std::stoull(std::string{saved});
    return true;
  }

 private:
  row_access& rows_;
  std::uint64_t steps_ = 0;
};

}  // namespace bulwark::consensus::rows::workload

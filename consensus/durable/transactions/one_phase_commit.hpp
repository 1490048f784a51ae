// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <vector>

#include "bulwark/actors/ask.hpp"
#include "keyed/group_writer.hpp"

namespace bulwark::detail {

/// Describes an attempt whose keys and name are all in one group.
struct one_phase_plan {
  struct held_key {
    caf::actor handle;
    std::string service;
    std::uint32_t calls = 0;
  };

  caf::actor writer;
  std::uint32_t group = 0;
  consensus::keys::attempt_id attempt;
  std::vector<held_key> keys;
  caf::actor arbiter;
  consensus::one_phase::offer_name name;
  instant offers_by;
};

struct one_phase_result {
  /// If this is empty, the attempt must commit in two phases, and still holds the keys that it has changed.
  std::optional<consensus::arbitration::decision> decided{};
  /// These keys were unchanged, and are free.
  std::vector<caf::actor> released{};
};

/// Collects the offers of the keys and the name, and has them applied in one command. Unless the result asks
/// for two phases, all keys have been told. The outcome of an error is `unknown` if the attempt may commit.
void commit_in_one_phase(const asking& context, one_phase_plan plan, later<one_phase_result>::taker callback);

}  // namespace bulwark::detail

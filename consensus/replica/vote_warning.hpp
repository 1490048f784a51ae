// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/replica.hpp"

namespace bulwark::consensus {

/// Shows a node warning, with the remedy, while a replica's disk is not admitted to vote. One replica_actor
/// owns it.
class vote_warning {
 public:
  vote_warning(node_id self, group_id group);
  ~vote_warning();
  vote_warning(const vote_warning&) = delete;
  vote_warning& operator=(const vote_warning&) = delete;

  void update(const replica_status& status, instant now);

 private:
  void show(const char* key_prefix, std::string text, bool is_problem);
  bool clear();

  const std::string node_;
  const std::string group_suffix_;
  std::optional<instant> blocked_since_;
  std::string active_key_;  ///< This is the key of the current warning, or empty if there is none.
};

}  // namespace bulwark::consensus

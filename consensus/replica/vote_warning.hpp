// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/replica.hpp"

namespace bulwark::consensus {

/// Says in the status of the process when a replica may not vote with its disk, and what leads on. Owned by
/// one replica_actor.
class vote_warning {
 public:
  vote_warning(node_id self, group_id group);
  ~vote_warning();
  vote_warning(const vote_warning&) = delete;
  vote_warning& operator=(const vote_warning&) = delete;

  void look(const replica_status& status, instant now);

 private:
  void tell(const char* about, std::string text, bool is_problem);
  bool take_back();

  const std::string node_;
  const std::string of_group_;
  std::optional<instant> since_;
  std::string told_;  ///< what its warning is about; empty: there is none
};

}  // namespace bulwark::consensus

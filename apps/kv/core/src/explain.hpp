// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

#include "bulwark/consensus/core/messages.hpp"

namespace bulwark::kv {

/// What a client is told that gets no reply of the machine.
inline std::string_view explain(consensus::outcome result) {
  using consensus::outcome;
  switch (result) {
    case outcome::no_leader: return "CLUSTERDOWN No leader with a quorum; nothing was done";
    case outcome::not_done: return "TRYAGAIN The replica gave no answer; nothing was done";
    case outcome::overloaded: return "BUSY Too many requests are waiting; nothing was done";
    case outcome::done: return "ERR The reply of the replica is malformed";
    case outcome::unknown: break;
  }
  return "TIMEOUT outcome unknown: the command may or may not be applied";
}

/// What the commands are told that a client had sent behind one with such an outcome: they were not executed.
inline std::string_view explain_rest(consensus::outcome result) {
  if (result == consensus::outcome::unknown)
    return "TRYAGAIN The outcome of an earlier command is unknown; nothing was done";
  return explain(result);
}

}  // namespace bulwark::kv

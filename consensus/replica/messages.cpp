// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/messages.hpp"

#include <caf/actor_system_config.hpp>
#include <cstdint>
#include <string>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/consensus/log_store.hpp"

namespace bulwark::consensus {

namespace {

log_error log_error_of(std::uint8_t code) { return static_cast<log_error>(code - 1); }

std::string name_of_log_error(std::uint8_t code) {
  switch (log_error_of(code)) {
    case log_error::no_space: return "log_without_room";
    case log_error::failed: return "log_failed";
    case log_error::damaged: return "log_damaged";
    case log_error::locked: return "log_locked";
    case log_error::foreign: return "foreign_log";
    case log_error::read_only: return "read_only_log";
  }
  return "unknown log error";
}

std::string meaning_of_log_error(std::uint8_t code) {
  switch (log_error_of(code)) {
    case log_error::no_space: return "the disk that holds the log is full";
    case log_error::failed: return "the log could not be read or written";
    case log_error::damaged: return "the log is corrupt";
    case log_error::locked: return "another process uses the log";
    case log_error::foreign: return "the log belongs to another node or cluster";
    case log_error::read_only: return "the disk that holds the log is read-only";
  }
  return "this program does not know the error";
}

}  // namespace

void add_consensus_messages(caf::actor_system_config& config) {
  describe_errors(config, category_of<log_error_code>, name_of_log_error, meaning_of_log_error);
  add_messages<caf::id_block::bulwark_consensus>(config);
}

}  // namespace bulwark::consensus

BULWARK_DEFINE_BLOCK(bulwark_consensus)

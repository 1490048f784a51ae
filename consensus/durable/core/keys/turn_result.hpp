// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "key_request.hpp"

namespace bulwark::consensus::keys {

enum class handler_outcome : std::uint8_t {
  succeeded,
  refused,    ///< It has returned an error that another attempt would get, too.
  failed,     ///< It has returned any other error.
  node_lost,  ///< It has returned an error because a node that it asked has died.
  unusable,   ///< This program cannot store or carry out its changes.
};

/// Says what a handler has done to its key.
struct turn_result {
  handler_outcome outcome = handler_outcome::succeeded;
  packed state{};  ///< This and the next field are as in kept_key.
  std::uint32_t default_version = 0;
  std::vector<alarm> alarms{};  ///< These reminders have changed. A due time of 0 cancels one.
  bool is_erased = false;       ///< The handler has erased the key before it made those changes.
  std::vector<outgoing> outbox{};
  std::optional<std::pair<std::string, std::int64_t>> label_and_retention{};
  std::vector<collection_edit> edits{};  ///< These follow the erasure, too.
  bool restarts_actor = false;           ///< The state was replaced behind the back of the handlers.

  // These are set for an idempotent call.
  packed reply{};
  bool is_reply_a_value = true;  ///< Any other reply is stored only if the key has changed.
};

/// Returns whether the handler's changes are discarded. An ordinary request keeps them even after an error.
[[nodiscard]] inline bool rolls_back(const key_request& turn, handler_outcome outcome) {
  if (outcome == handler_outcome::succeeded) return false;
  if (outcome == handler_outcome::unusable || turn.as<due_reminder>() || turn.passes_lock()) return true;
  return turn.as<outbox_message>() && outcome != handler_outcome::refused;
}

/// The outcome is "refused". "Not done" would invite automatic retries of a handler that has already run.
[[nodiscard]] inline host_error unsaved_state_error(const std::string& problem) {
  return {host_error::code::invalid, "the key's state was not saved: " + problem};
}

}  // namespace bulwark::consensus::keys

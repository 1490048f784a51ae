// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/relay.hpp"

/// Helps to pass messages and failures between processes of one program. This header is internal and is not
/// installed.
namespace bulwark::detail {

/// Stands for an exception of another process. error_of_exception() returns its error unchanged.
struct remote_exception {
  caf::error error;
};

/// Serializes a message for take_by_caf(). Returns an error that names the type if that is impossible.
[[nodiscard]] caf::error append_message(caf::actor_system& system, std::string& out, caf::message content);

/// Works like post_letter(), but wakes no thread. If the receiver was idle, the caller must run the result,
/// which is its turn. Otherwise the result is empty.
[[nodiscard]] std::function<void()> post_for_this_thread(const caf::actor& receiver, letter message);

}  // namespace bulwark::detail

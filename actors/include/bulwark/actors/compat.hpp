// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// What differs between CAF 0.17 and CAF 1, under names that are the same for both; see docs/library.md.
// Outside of this header, its two halves and actors/runtime nothing asks which one it is.

#include <caf/config.hpp>
#include <exception>
#include <string>
#include <typeinfo>
#include <utility>

#include "bulwark/actors/compat_version.hpp"
#include "bulwark/actors/core/exit_status.hpp"
#include "bulwark/actors/message_schemas.hpp"

namespace bulwark {

/// `to->enqueue()`, whatever that returns.
template <class Handle>
void hand_on(const Handle& to, caf::mailbox_element_ptr element, actor_host host) {
  to->enqueue(std::move(element), host);
}

/// As failure rules name it: "system", "exit", or the name given to BULWARK_ERROR_CODES.
[[nodiscard]] std::string category_text(error_category category);

/// Maps the reason of a down_msg or exit_msg. An empty error is a normal exit; CAF crashes on looking into
/// one. Of a failure it tells category and code; of an exception that ended a service_actor, the type and
/// its bases.
[[nodiscard]] exit_status describe_exit(const caf::error& reason);

/// Readable text of any error, the empty one included.
[[nodiscard]] std::string error_text(const caf::error& reason);

/// The name of a type as it is written in C++: "std::runtime_error". Category of a failure rule for it.
[[nodiscard]] std::string type_text(const std::type_info& type);

/// `sec::runtime_error` with the type, the words and the public bases of an exception, which describe_exit()
/// understands.
[[nodiscard]] caf::error error_of_exception(const std::exception_ptr& thrown);

/// The exit reason of an actor that ends as it was asked to; `text` tells people more and may be empty.
[[nodiscard]] caf::error shutdown_reason(std::string text = {});

/// Ends a local actor at once, ahead of its backlog and even if it traps exits. Only an actor that does not
/// return from a handler outlives it. (An ordinary exit message waits behind the backlog.)
void kill_now(const caf::actor& victim);

/// Answers a request with `problem`, in nobody's name; does nothing for any other message. That goes straight
/// to who asked, past all whom an answer would have to pass. (monitorable_actor::bounce answers
/// `request_receiver_down` whatever error it is given.)
void refuse(caf::mailbox_element& request, caf::error problem);
/// The same in the name of `by`.
void refuse(caf::mailbox_element& request, caf::error problem, const caf::strong_actor_ptr& by);

/// Whether a test runs the actors of this system and moves its clock.
[[nodiscard]] bool has_virtual_time(caf::actor_system& system);

/// Asks an actor to end, after the messages it already has.
void ask_to_stop(const caf::actor& whom);

}  // namespace bulwark

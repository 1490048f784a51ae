// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <utility>

#include "asking/encoded_value.hpp"
#include "bulwark/actors/complaints.hpp"
#include "runtime/elements.hpp"

namespace bulwark {

/// Applies attach_schemas() or resolve_schemas() to an answer. If that fails, the answer becomes an error.
inline void convert_answer(caf::actor_system& system, caf::mailbox_element_ptr& answer,
                           detail::message_converter convert) {
  auto content = take_content(*answer);
  try {
    content = convert(system, content);
  } catch (const schema_error& problem) {
    complain(problem.what(), std::string{"an answer between two releases was rejected: "} + problem.what());
    content = caf::make_message(caf::make_error(caf::sec::unexpected_response, std::string{problem.what()}));
  }
  answer = with_content(*answer, std::move(content));
}

/// Logs that a message could not be converted, and returns the error for its sender.
inline caf::error reject_message(const schema_error& problem) {
  complain(problem.what(), std::string{"a message between two releases was rejected: "} + problem.what());
  return caf::make_error(caf::sec::unexpected_message, std::string{problem.what()});
}

}  // namespace bulwark

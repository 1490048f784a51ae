// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// These functions create and inspect mailbox elements.

#include <caf/all.hpp>
#include <cstddef>
#include <utility>
#include <vector>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// Lists the composed actors that an answer must pass through. The list is always empty with CAF 1.
using answer_stages = std::vector<caf::strong_actor_ptr>;

#if CAF_MAJOR_VERSION == 0

[[nodiscard]] inline caf::mailbox_element_ptr new_element(caf::strong_actor_ptr sender, caf::message_id mid,
                                                          caf::message content, answer_stages stages = {}) {
  return caf::make_mailbox_element(std::move(sender), mid, std::move(stages), std::move(content));
}
[[nodiscard]] inline answer_stages stages_of(const caf::mailbox_element& element) { return element.stages; }
inline answer_stages take_stages(caf::mailbox_element& element) { return std::exchange(element.stages, {}); }

[[nodiscard]] inline bulwark::detail::part_type type_at(const message_content& content, std::size_t index) {
  return content.type(index);
}
[[nodiscard]] inline bulwark::detail::part_type first_type(const message_content& content) {
  return content.empty() ? caf::make_rtti_pair<caf::unit_t>() : content.type(0);
}
template <class T>
[[nodiscard]] bool begins_with(const message_content& content) {
  return !content.empty() && content.match_element<T>(0);
}
/// Returns whether the content has other owners, so that modifying it requires a copy.
[[nodiscard]] inline bool is_shared(const message_content& content) { return content.shared(); }
[[nodiscard]] inline caf::message without_first(const caf::message& content) { return content.drop(1); }
[[nodiscard]] inline caf::message value_at(const caf::message& content, std::size_t index) {
  return content.slice(index, 1);
}
/// Returns whether the message is an internal instruction from CAF, such as a timeout.
[[nodiscard]] inline bool is_runtime_message(const message_content& content) {
  return content.match_elements<caf::timeout_msg>();
}
/// Replaces any error that means that the receiver has exited or is unreachable with `request_receiver_down`.
inline void name_loss_plainly(caf::mailbox_element&) {}

#else

[[nodiscard]] inline caf::mailbox_element_ptr new_element(caf::strong_actor_ptr sender, caf::message_id mid,
                                                          caf::message content, const answer_stages& = {}) {
  return caf::make_mailbox_element(std::move(sender), mid, std::move(content));
}
[[nodiscard]] inline answer_stages stages_of(const caf::mailbox_element&) { return {}; }
inline answer_stages take_stages(caf::mailbox_element&) { return {}; }

[[nodiscard]] inline bulwark::detail::part_type type_at(const message_content& content, std::size_t index) {
  return content.type_at(index);
}
[[nodiscard]] inline bulwark::detail::part_type first_type(const message_content& content) {
  return !content || content.empty() ? caf::type_id_v<caf::unit_t> : content.type_at(0);
}
template <class T>
[[nodiscard]] bool begins_with(const message_content& content) {
  return first_type(content) == caf::type_id_v<T>;
}
[[nodiscard]] inline bool is_shared(const message_content& content) { return !content.unique(); }
[[nodiscard]] inline caf::message without_first(const caf::message& content) {
  return caf::message_builder{}.append_from(content, 1, content.size() - 1).move_to_message();
}
[[nodiscard]] inline caf::message value_at(const caf::message& content, std::size_t index) {
  return caf::message_builder{}.append_from(content, index, 1).move_to_message();
}
[[nodiscard]] inline bool is_runtime_message(const message_content& content) {
  return content.match_elements<caf::timeout_msg>() || content.match_elements<caf::action>();
}
inline void name_loss_plainly(caf::mailbox_element& answer) {
  if (!answer.payload.match_elements<caf::error>()) return;
  const auto& problem = answer.payload.get_as<caf::error>(0);
  if (problem == caf::sec::broken_promise ||
      (!answer.sender && problem == caf::exit_reason::remote_link_unreachable))
    answer.payload = caf::make_message(caf::make_error(caf::sec::request_receiver_down));
}

#endif

/// Creates an element with new content. The sender, id and stages are moved from `original`.
[[nodiscard]] inline caf::mailbox_element_ptr with_content(caf::mailbox_element& original,
                                                           caf::message content) {
  return new_element(std::move(original.sender), original.mid, std::move(content), take_stages(original));
}

/// Sends an error response directly to the requester, on behalf of `sender`.
inline void send_error(const caf::strong_actor_ptr& requester, caf::message_id request, caf::error problem,
                       caf::strong_actor_ptr sender = nullptr) {
  requester->enqueue(
      new_element(std::move(sender), request.response_id(), caf::make_message(std::move(problem))), nullptr);
}

}  // namespace bulwark

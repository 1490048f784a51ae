// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// Makes elements of mailboxes, and takes them apart.

#include <caf/all.hpp>
#include <cstddef>
#include <utility>
#include <vector>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// The actors that an answer has to pass on its way back, where they are composed; CAF 1 has none.
using answer_stages = std::vector<caf::strong_actor_ptr>;

#if CAF_MAJOR_VERSION == 0

[[nodiscard]] inline caf::mailbox_element_ptr new_element(caf::strong_actor_ptr sender, caf::message_id mid,
                                                          caf::message content, answer_stages stages = {}) {
  return caf::make_mailbox_element(std::move(sender), mid, std::move(stages), std::move(content));
}
[[nodiscard]] inline answer_stages stages_of(const caf::mailbox_element& element) { return element.stages; }
inline answer_stages take_stages(caf::mailbox_element& element) { return std::exchange(element.stages, {}); }

[[nodiscard]] inline bulwark::detail::part_type type_at(const message_content& content, std::size_t at) {
  return content.type(at);
}
[[nodiscard]] inline bulwark::detail::part_type first_type(const message_content& content) {
  return content.empty() ? caf::make_rtti_pair<caf::unit_t>() : content.type(0);
}
template <class T>
[[nodiscard]] bool begins_with(const message_content& content) {
  return !content.empty() && content.match_element<T>(0);
}
/// Others hold it as well: to change it takes a copy.
[[nodiscard]] inline bool is_shared(const message_content& content) { return content.shared(); }
[[nodiscard]] inline caf::message without_first(const caf::message& content) { return content.drop(1); }
[[nodiscard]] inline caf::message value_at(const caf::message& content, std::size_t index) {
  return content.slice(index, 1);
}
/// What CAF has an actor do, as opposed to what it tells it.
[[nodiscard]] inline bool is_errand(const message_content& content) {
  return content.match_elements<caf::timeout_msg>();
}
/// Where an answer says in whichever words that who was asked has ended or is out of reach, it then says
/// `request_receiver_down`.
inline void name_loss_plainly(caf::mailbox_element&) {}

#else

[[nodiscard]] inline caf::mailbox_element_ptr new_element(caf::strong_actor_ptr sender, caf::message_id mid,
                                                          caf::message content, const answer_stages& = {}) {
  return caf::make_mailbox_element(std::move(sender), mid, std::move(content));
}
[[nodiscard]] inline answer_stages stages_of(const caf::mailbox_element&) { return {}; }
inline answer_stages take_stages(caf::mailbox_element&) { return {}; }

[[nodiscard]] inline bulwark::detail::part_type type_at(const message_content& content, std::size_t at) {
  return content.type_at(at);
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
[[nodiscard]] inline bool is_errand(const message_content& content) {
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

/// From the same sender, with the same way back; takes that from `like`.
[[nodiscard]] inline caf::mailbox_element_ptr with_content(caf::mailbox_element& like, caf::message content) {
  return new_element(std::move(like.sender), like.mid, std::move(content), take_stages(like));
}

/// Answers a request straight to who asked, in the name of `by`.
inline void send_error(const caf::strong_actor_ptr& asker, caf::message_id request, caf::error problem,
                       caf::strong_actor_ptr by = nullptr) {
  asker->enqueue(new_element(std::move(by), request.response_id(), caf::make_message(std::move(problem))),
                 nullptr);
}

}  // namespace bulwark

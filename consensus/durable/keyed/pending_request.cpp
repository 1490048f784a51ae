// SPDX-License-Identifier: BSD-3-Clause
#include "pending_request.hpp"

#include "suspects.hpp"

namespace bulwark::consensus::keys {

void pending_request::answer(caf::message reply) const {
  timeline.finish();
  if (!is_forwarded) return answer_letter(envelope, std::move(reply));
  key_answer wrapped{std::move(reply)};
  if (wrapped.content.match_elements<once::kept_answer>())
    if (const auto schema = schema_of(wrapped.content.get_as<once::kept_answer>(0).value))
      wrapped.schema = schema->schema();
  answer_letter(envelope, caf::make_message(std::move(wrapped)));
}

const once::named_call* pending_request::named_call() const { return as<once::named_call>(); }

bool pending_request::passes_lock() const {
  const auto* step = as<key_control::lock_request>();
  return step && step->step != key_control::lock_step::acquire;
}

bool pending_request::needs_free_key() const {
  const auto* step = as<key_control::lock_request>();
  return step && step->only_if_free;
}

bool pending_request::isolate_if_suspect(const node_context& node) {
  const auto* suspect = as<dead_letters::suspect_call>();
  if (!suspect) return true;
  isolation = isolate_suspect(node.runs_suspect, suspect->id);
  envelope.content = caf::message{suspect->content};
  return isolation != nullptr;
}

}  // namespace bulwark::consensus::keys

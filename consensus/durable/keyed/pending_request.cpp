// SPDX-License-Identifier: BSD-3-Clause
#include "pending_request.hpp"

#include "arbiter_messages.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "bulwark/consensus/keyed_actor.hpp"
#include "data_protocol.hpp"
#include "host_messages.hpp"
#include "received_calls.hpp"
#include "stored_answers.hpp"
#include "suspects.hpp"

namespace bulwark::consensus::keys {

namespace {

request_kind kind_of(const pending_request& request) {
  using std::chrono::milliseconds;
  if (const auto* call = request.content_as<once::named_call>()) return idempotent_call{call->request};
  if (const auto* lock = request.content_as<key_control::lock_request>())
    return lock_operation{lock->step,  lock->attempt,      milliseconds{lock->timeout_ms},
                          lock->calls, lock->only_if_free, lock->revision};
  if (request.content_as<one_phase::look_up_name>()) return name_lookup{};
  if (const auto* offer = request.content_as<one_phase::offer_name>())
    return name_offer{offer->attempt, milliseconds{offer->timeout_ms}, offer->decision, offer->outbox};
  if (const auto* message = request.content_as<key_control::delivery>())
    return outbox_message{message->sender, message->position};
  if (const auto* watch = request.content_as<key_control::when_finished>())
    return finish_watch{milliseconds{watch->wait_ms}};
  if (const auto* probe = request.content_as<key_control::deadlock_probe>()) return *probe;
  if (const auto* command = request.content_as<key_control::revive_reminder>()) return *command;
  if (const auto* command = request.content_as<key_scan::erase_key>()) return *command;
  if (const auto* command = request.content_as<dead_letters::steer_outbox>()) return *command;
  if (const auto* step = request.content_as<key_data::file_step>())
    return std::make_shared<const key_data::file_step>(*step);
  return plain_message{};
}

}  // namespace

caf::error error_for(const host_error& error) {
  const auto with_text = [&](auto code) {
    return error.text.empty() ? caf::make_error(code) : caf::make_error(code, error.text);
  };
  switch (error.cause) {
    case host_error::code::expired: return with_text(service_error::expired);
    case host_error::code::overloaded:
    case host_error::code::shed: return with_text(service_error::overloaded);
    case host_error::code::not_handled:
    case host_error::code::try_another_host: return with_text(service_error::not_handled);
    case host_error::code::invalid:
    case host_error::code::other_message_type: return with_text(caf::sec::invalid_argument);
    case host_error::code::hung: return with_text(service_error::hung);
    case host_error::code::conflict: return bulwark::refuse(409, error.text);
    case host_error::code::unknown_outcome: break;
  }
  return with_text(caf::sec::request_receiver_down);
}

pending_request::pending_request(std::string receiver, letter message) : envelope{std::move(message)} {
  key = std::move(receiver);
  kind = kind_of(*this);
}

bool pending_request::prepare_to_run(const node_context& node) {
  if (const auto* suspect = content_as<dead_letters::suspect_call>()) {
    isolation = isolate_suspect(node.runs_suspect, suspect->id);
    if (!isolation) return false;
    envelope.content = caf::message{suspect->content};
    kind = kind_of(*this);
  }
  if (auto* call = std::get_if<idempotent_call>(&kind))
    call->message_type =
        stable_hash_of(message_type_names(envelope.content.get_as<once::named_call>(0).content)) | 1;
  return true;
}

caf::message pending_request::content_for_handler(caf::actor_system& system) const {
  const auto& content = envelope.content;
  if (const auto* due = as<due_reminder>()) return caf::make_message(reminder{due->name});
  if (as<idempotent_call>()) return content.get_as<once::named_call>(0).content;
  if (as<lock_operation>()) return content.get_as<key_control::lock_request>(0).content;
  if (as<finish_watch>()) return content.get_as<key_control::when_finished>(0).content;
  if (!as<outbox_message>()) return content;
  const auto& delivered = content.get_as<key_control::delivery>(0);
  return load_message(system, {delivered.type, delivered.value});
}

caf::message pending_request::message_for(const key_reply& reply, caf::actor_system& system) const {
  if (const auto* handled = std::get_if<handler_reply>(&reply)) {
    if (!handled->has_changed_key || !handler_answer.match_elements<caf::error>()) return handler_answer;
    return caf::make_message(bulwark::detail::after_a_change(handler_answer.get_as<caf::error>(0)));
  }
  if (const auto* stored = std::get_if<packed>(&reply)) return replay_answer(system, *stored);
  if (const auto* offer = std::get_if<std::shared_ptr<commit_offer>>(&reply))
    return caf::make_message(std::move(**offer));
  if (const auto* visible = std::get_if<std::shared_ptr<visible_collection>>(&reply))
    return caf::make_message(std::move(**visible));
  if (const auto* flag = std::get_if<bool>(&reply)) return caf::make_message(*flag);
  if (const auto* total = std::get_if<std::uint64_t>(&reply)) return caf::make_message(*total);
  if (std::holds_alternative<empty_reply>(reply)) return {};
  auto error = std::get<host_error>(reply);
  if (error.cause == host_error::code::other_message_type)
    error.text = "this idempotency key was already used for a message type other than " +
                 message_type_names(content_for_handler(system));
  return caf::make_message(error_for(error));
}

void pending_request::answer(caf::message reply) const {
  timeline.finish();
  if (!is_forwarded) return answer_letter(envelope, std::move(reply));
  key_answer wrapped{std::move(reply)};
  if (wrapped.content.match_elements<once::kept_answer>())
    if (const auto schema = schema_of(wrapped.content.get_as<once::kept_answer>(0).value))
      wrapped.schema = schema->schema();
  if (batch) return batch->owner.answer(*batch, number_in_batch, wrapped, false);
  answer_letter(envelope, caf::make_message(std::move(wrapped)));
}

void pending_request::refuse(caf::error cause) const {
  timeline.finish();
  if (batch) return batch->owner.answer(*batch, number_in_batch, {caf::make_message(std::move(cause))}, true);
  answer_letter(envelope, caf::make_message(std::move(cause)));
}

}  // namespace bulwark::consensus::keys

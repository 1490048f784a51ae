// SPDX-License-Identifier: BSD-3-Clause
#include "request_records.hpp"

#include <algorithm>

#include "key_activation.hpp"

namespace bulwark::consensus::keys {

void request_records::look_up(key_request& request) {
  if (const auto* call = request.as<idempotent_call>())
    request.lookup = open(request.key, scoped_name(request.key, call->name));
  if (const auto* message = request.as<outbox_message>(); message && !message->sender.empty())
    request.lookup = open(request.key, receipt_name(request.key, message->sender));
}

std::shared_ptr<record_lookup> request_records::open(const std::string& key, std::string id) {
  if (const auto found = index_->find(id); found != index_->end()) return found->second.lock();
  const auto close = [index = index_](const record_lookup* released) {
    index->erase(released->id);
    delete released;
  };
  const auto& opened = unanswered_.emplace_back(new record_lookup{key, std::move(id)}, close);
  index_->emplace(opened->id, opened);
  return opened;
}

std::optional<key_reply> request_records::known_reply(const key_activation& activation,
                                                      const key_request& request) const {
  const auto& record = *request.lookup->record;
  if (const auto* message = request.as<outbox_message>()) {
    if (message->position <= record.delivered) return empty_reply{};
    if (record.delivered != outbox_position{}) return std::nullopt;
    return refuse_if_full("receipts; raise keyed_options::request_bytes_max");
  }
  const auto& call = std::get<idempotent_call>(request.kind);
  for (const auto& of_version_1 : activation.stored().answers)
    if (of_version_1.request == call.name) return of_version_1.answer;
  if (record.message_type == 0) return refuse_if_full("idempotency keys");
  if (record.message_type != call.message_type) return host_error{host_error::code::other_message_type};
  return record.answer;
}

std::optional<key_reply> request_records::refuse_if_full(const char* subject) const {
  if (!context_.table.are_requests_full) return std::nullopt;
  return host_error{host_error::code::overloaded,
                    "the keyed service " + context_.settings.service + " has no room for more " + subject};
}

void request_records::record_reply(key_activation& activation, const key_request& call, const packed& reply) {
  const auto& [name, message_type] = std::get<idempotent_call>(call.kind);
  call.lookup->record = {message_type, reply};
  saves_.add(activation, handled_request{call.key, name, *call.lookup->record});
}

void request_records::record_receipt(key_activation& activation, const key_request& delivery) {
  if (!delivery.lookup) return;
  const auto& [sender, position] = std::get<outbox_message>(delivery.kind);
  delivery.lookup->record->delivered = position;
  saves_.add(activation, handled_request{delivery.key, sender, *delivery.lookup->record, true});
}

void request_records::add_reply_for_version_1(kept_key& stored, const idempotent_call& call,
                                              const packed& reply) const {
  constexpr std::size_t replies_max = 16;
  constexpr std::int64_t retention_ms = 86'400'000;
  if (context_.table.is_version_2) return;
  auto& replies = stored.answers;
  replies.push_back({call.name, reply});
  set_alarm(stored, {{}, context_.effects.time_of_day_ms() + retention_ms});
  while (replies.size() > replies_max || (replies.size() > 1 && stored.size() > kept_bytes_max))
    replies.erase(replies.begin());
}

void request_records::fill(exchange& command) {
  using std::chrono::ceil, std::chrono::milliseconds;
  constexpr std::size_t lookups_max = 4096;
  command.retention_ms = ceil<milliseconds>(context_.settings.request_retention).count();
  command.receipt_retention_ms = ceil<milliseconds>(context_.settings.receipt_retention).count();
  command.needs_room = context_.table.are_requests_full;
  in_flight_ = std::min(unanswered_.size(), lookups_max);
  for (std::size_t index = 0; index < in_flight_; ++index) command.lookups.push_back(unanswered_[index]->id);
}

std::vector<std::string> request_records::settle(view& reply) {
  if (!reply.is_version_2) reply.requests.resize(in_flight_);  // Such a table has no records.
  std::vector<std::string> keys;
  for (auto& record : reply.requests) {
    unanswered_.front()->record = std::move(record);
    keys.push_back(unanswered_.front()->key);
    unanswered_.pop_front();
  }
  return keys;
}

}  // namespace bulwark::consensus::keys

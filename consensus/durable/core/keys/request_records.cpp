// SPDX-License-Identifier: BSD-3-Clause
#include "request_records.hpp"

#include <algorithm>

#include "core/table/key_records.hpp"
#include "key_activation.hpp"

namespace bulwark::consensus::keys {

void request_records::look_up(key_request& request) {
  if (const auto* call = request.as<idempotent_call>())
    request.lookup = open(request.key, scoped_name(request.key, call->name));
  if (const auto* message = request.as<outbox_message>(); message && !message->sender.empty())
    request.lookup = open(request.key, receipt_name(request.key, message->sender));
}

std::shared_ptr<record_lookup> request_records::open(const std::string& key, std::string id) {
  if (const auto found = index_->find(id); found != index_->end()) {
    const bool has_one_owner = found->second.use_count() == 1;
    auto known = found->second.lock();
    // Only read_missing_rows() has kept this record, so its shard may have been on another host since.
    if (has_one_owner && !known->row && context_.table.has_rows()) known->record.reset();
    return known;
  }
  auto opened = add_to_index({key, std::move(id)});
  reads_.add(opened);
  return opened;
}

std::shared_ptr<record_lookup> request_records::add_to_index(record_lookup added) {
  const auto close = [index = index_](const record_lookup* released) {
    index->erase(released->id);
    delete released;
  };
  std::shared_ptr<record_lookup> opened{new record_lookup{std::move(added)}, close};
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
  if (record.message_type == 0 && context_.moment.is_disk_short && !request.continues_work)
    return host_error{host_error::code::overloaded, "the node's disk is too full for more idempotency keys"};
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
  store(activation, {{call.key, name, {message_type, reply}}, call.lookup});
}

void request_records::record_receipt(key_activation& activation, const key_request& delivery) {
  if (!delivery.lookup) return;
  const auto& [sender, position] = std::get<outbox_message>(delivery.kind);
  store(activation, {{delivery.key, sender, {.delivered = position}, true}, delivery.lookup});
}

void request_records::store(key_activation& activation, unsaved_request request) {
  request.lookup->record = request.handled.record;
  saves_.add(activation, std::move(request));
}

void request_records::erase(request_change old) {
  if (index_->contains(old.id)) return;
  erasing_.push_back(add_to_index({{}, old.id, request_record{}, request_summary{}}));
  expired_.push_back(std::move(old));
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
  command.retention_ms += ceil<milliseconds>(context_.settings.request_retention).count();
  command.receipt_retention_ms = ceil<milliseconds>(context_.settings.receipt_retention).count();
  command.needs_room = context_.table.are_requests_full;
  // These come before the saves, which may write the same rows again.
  command.extension.requests = std::exchange(expired_, {});
  in_flight_ = std::exchange(erasing_, {});
}

void request_records::read_missing_rows() {
  for (const auto& [id, known] : *index_)
    if (auto lookup = known.lock(); lookup->record) reads_.add(std::move(lookup));
}

void request_records::settle() {
  for (const auto& erased : std::exchange(in_flight_, {}))
    revisions_.note_write(erased->id, context_.table.revision);
}

}  // namespace bulwark::consensus::keys

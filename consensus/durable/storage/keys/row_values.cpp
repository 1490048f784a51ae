// SPDX-License-Identifier: BSD-3-Clause
#include "row_values.hpp"

#include <concepts>

#include "bulwark/actors/core/wire.hpp"
#include "core/rows/row_view.hpp"
#include "core/table/key_records.hpp"

namespace bulwark::consensus::keys {

namespace {

/// Version 2 adds index entries, collections and claims. Only a record that has any of them uses it.
constexpr std::uint8_t plain_row_version = 1, data_row_format = 2;

template <class Value, class Type>
concept maybe_const = std::same_as<std::remove_const_t<Value>, Type>;

// These stop compiling when a struct gets another field, because that needs a new version of the format.

void use_fields(auto& use, maybe_const<packed> auto& record) {
  auto& [form, bytes, schema] = record;
  use(form, bytes, schema);
}

void use_fields(auto& use, maybe_const<alarm> auto& record) {
  auto& [name, due_ms, crashes] = record;
  use(name, due_ms, crashes);
}

void use_fields(auto& use, maybe_const<given_answer> auto& record) {
  auto& [request, answer] = record;
  use(request, answer);
}

void use_fields(auto& use, maybe_const<attempt_id> auto& record) {
  auto& [name, token, number] = record;
  use(name, token, number);
}

void use_fields(auto& use, maybe_const<outbox_position> auto& record) {
  auto& [token, serial] = record;
  use(token, serial);
}

void use_fields(auto& use, maybe_const<outgoing> auto& record) {
  auto& [kind, service, key, type, value, due_ms, priority, attempt, position, trace, crashes,
         dead_since_ms] = record;
  use(kind, service, key, type, value, due_ms, priority, attempt, position, trace, crashes, dead_since_ms);
}

void use_fields(auto& use, maybe_const<index_entry> auto& record) {
  auto& [name, state] = record;
  use(name, state);
}

void use_fields(auto& use, maybe_const<collection> auto& record) {
  auto& [kind, name, generation, first, last, count, bytes, count_max, age_max_ms, upkeep_ms, upload,
         content_type, stored_ms] = record;
  use(kind, name, generation, first, last, count, bytes, count_max, age_max_ms, upkeep_ms, upload,
      content_type, stored_ms);
}

void use_fields(auto& use, maybe_const<element_write> auto& record) {
  auto& [generation, position, value, stored_ms] = record;
  use(generation, position, value, stored_ms);
}

void use_fields(auto& use, maybe_const<prepared_change> auto& record) {
  auto& [attempt, state, alarms, default_version, outbox, collections, writes] = record;
  use(attempt, state, alarms, default_version, outbox);
  if (use.version >= data_row_format) use(collections, writes);
}

void use_fields(auto& use, maybe_const<key_extension> auto& record) {
  auto& [prepared, outbox, label, retention_ms, expires_ms, collections, writes, claims, attempt] = record;
  use(prepared, outbox, label, retention_ms, expires_ms);
  if (use.version >= data_row_format) use(collections, writes, claims, attempt);
}

void use_fields(auto& use, maybe_const<kept_key> auto& record) {
  auto& [state, alarms, answers, default_version, extensions, is_reminding, entries] = record;
  use(state.form, state.schema, alarms, answers, default_version, extensions, is_reminding);
  if (use.version >= data_row_format) use(entries);
}

void use_fields(auto& use, maybe_const<request_record> auto& record) {
  auto& [message_type, answer, expires_ms, delivered] = record;
  use(message_type, answer, expires_ms, delivered);
}

struct field_writer {
  void operator()(const auto&... fields) { (write(fields), ...); }

  void write(bool flag) { out.put(static_cast<std::uint8_t>(flag)); }
  void write(const std::string& text) { out.put_bytes(text); }
  template <class Item>
  void write(const std::vector<Item>& items) {
    out.put(static_cast<std::uint32_t>(items.size()));
    for (const auto& item : items) write(item);
  }
  template <class Field>
  void write(const Field& field) {
    if constexpr (std::is_class_v<Field>) {
      use_fields(*this, field);
    } else {
      out.put(static_cast<std::make_unsigned_t<Field>>(field));
    }
  }

  wire_writer out;
  std::uint8_t version;
};

struct field_reader {
  void operator()(auto&... fields) { (read(fields), ...); }

  void read(bool& flag) { flag = in.take_flag(); }
  void read(std::string& text) { text = in.take<std::string>(); }
  template <class Item>
  void read(std::vector<Item>& items) {
    for (auto count = in.take_count(1); count > 0 && in.good(); --count) read(items.emplace_back());
  }
  template <class Field>
  void read(Field& field) {
    if constexpr (std::is_class_v<Field>) {
      use_fields(*this, field);
    } else {
      field = static_cast<Field>(in.take<std::make_unsigned_t<Field>>());
    }
  }

  wire_reader in;
  std::uint8_t version = in.take<std::uint8_t>();
};

void require_format(bool is_valid) {
  if (!is_valid) throw rows::damaged_row{"a row of a keyed service has an unknown format"};
}

std::string encode_fields(const auto& record, std::uint8_t version = plain_row_version) {
  std::string value;
  field_writer{wire_writer{value}, version}(version, record);
  return value;
}

template <class Record>
Record decode_fields(std::string_view value) {
  field_reader reader{wire_reader{value}};
  require_format(reader.version == plain_row_version || reader.version == data_row_format);
  Record record;
  reader(record);
  require_format(reader.in.complete());
  return record;
}

/// Removes the last bytes of `value`, and returns them.
std::string_view take_suffix(std::string_view& value, std::size_t size) {
  require_format(size <= value.size());
  const auto suffix = value.substr(value.size() - size);
  value.remove_suffix(size);
  return suffix;
}

}  // namespace

std::string encode_record_tail(const kept_key& stored) {
  auto tail = encode_fields(stored, needs_version_9(stored) ? data_row_format : plain_row_version);
  tail += encode_number(static_cast<std::uint32_t>(tail.size()));
  return tail;
}

kept_key decode_record(std::string_view value) {
  const auto tail_bytes = decode_number(take_suffix(value, sizeof(std::uint32_t)));
  auto stored = decode_fields<kept_key>(take_suffix(value, tail_bytes));
  stored.state.bytes = value;
  return stored;
}

std::string encode_request(const request_record& record) { return encode_fields(record); }

request_record decode_request(std::string_view value) { return decode_fields<request_record>(value); }

std::string encode_number(std::uint32_t number) {
  std::string value;
  wire_writer{value}.put(number);
  return value;
}

std::uint32_t decode_number(std::string_view value) {
  require_format(value.size() == sizeof(std::uint32_t));
  return wire_reader{value}.take<std::uint32_t>();
}

}  // namespace bulwark::consensus::keys

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/consensus/core/large_map.hpp"
#include "bulwark/consensus/core/state_pieces.hpp"

/// Saves and restores the library's own large states piece by piece. The bytes are the same as those of
/// write_as(). This header is internal and is not installed.
namespace bulwark::consensus::detail {

template <class T>
concept is_large_map = requires(T& map) {
  map.begin_read();
};

/// A list whose size never changes, and whose elements contain large maps.
template <class T>
concept is_shard_list = T::value_type::is_shard;

/// Cuts a state into large maps, and the small values between them.
template <class T, class Visitor>
void visit_sections(T& value, const form_part& schema, Visitor& visitor) {
  if constexpr (is_large_map<T>) {
    visitor.map(value, *schema.parts.front());
  } else if constexpr (is_shard_list<T>) {
    visitor.fixed_length(value.size());
    for (auto& element : value) visit_sections(element, *schema.parts.front(), visitor);
  } else if constexpr (has_named_fields<T>) {
    auto part = schema.parts.begin();
    const auto visit_field = [&](auto& field) {
      if (part != schema.parts.end()) visit_sections(field, **part++, visitor);
    };
    bulwark::detail::with_fields(value, [&](auto&... fields) { (visit_field(fields), ...); });
  } else {
    visitor.small(value, schema);
  }
}

template <class T>
void write_section(bytes& out, const T& value, const form_part& schema) {
  const bool is_written =
      bulwark::detail::form_writer{out, nullptr}.follow(bulwark::detail::unlocked(value), &schema);
  BULWARK_INVARIANT(is_written);
}

template <class Map>
class large_map_cursor final : public state_cursor {
 public:
  large_map_cursor(Map& map, std::shared_ptr<const form_part> entry_schema)
      : reader_{map.begin_read()}, entry_schema_{std::move(entry_schema)} {
    plain_bytes::put_length(pending_, map.size());
  }

  bool next(std::size_t bytes_max, bytes& piece) override {
    const auto write_entry = [this](const auto& key, const auto& value) {
      write_section(pending_, key, *entry_schema_->parts[0]);
      write_section(pending_, value, *entry_schema_->parts[1]);
    };
    for (auto steps = steps_max; reader_ && pending_.size() < bytes_max && steps > 0; --steps)
      if (!reader_->step(write_entry)) reader_.reset();
    piece.append(pending_, 0, bytes_max);
    pending_.erase(0, bytes_max);
    return reader_ || !pending_.empty();
  }

 private:
  static constexpr std::size_t steps_max = 16'384;

  std::shared_ptr<typename Map::reader> reader_;
  const std::shared_ptr<const form_part> entry_schema_;
  bytes pending_;
};

struct section_saver {
  template <class Map>
  void map(Map& entries, const form_part& entry_schema) {
    output->add(std::make_unique<large_map_cursor<Map>>(
        entries, std::shared_ptr<const form_part>{whole_schema, &entry_schema}));
  }
  template <class T>
  void small(const T& value, const form_part& schema) {
    bytes encoded;
    write_section(encoded, value, schema);
    output->add(std::move(encoded));
  }
  void fixed_length(std::size_t length) const {
    bytes encoded;
    plain_bytes::put_length(encoded, length);
    output->add(std::move(encoded));
  }

  form_ptr whole_schema;
  std::unique_ptr<cursor_chain> output = std::make_unique<cursor_chain>();
};

class section_restorer final : public state_restorer {
 public:
  template <class Map>
  void map(Map& entries, const form_part& entry_schema) {
    sections_.emplace_back([this](std::string_view& in) { return read_length(in); });
    sections_.emplace_back([this, &entries, &entry_schema](std::string_view& in) {
      for (; length_ > 0; --length_) {
        std::pair<typename Map::key_type, typename Map::mapped_type> entry;
        if (!read(in, entry, entry_schema)) return false;
        entries.emplace_hint(entries.end(), std::move(entry));
      }
      return true;
    });
  }
  template <class T>
  void small(T& value, const form_part& schema) {
    sections_.emplace_back([&value, &schema](std::string_view& in) { return read(in, value, schema); });
  }
  void fixed_length(std::size_t expected) {
    sections_.emplace_back([this](std::string_view& in) { return read_length(in); });
    sections_.emplace_back([this, expected](std::string_view&) { return length_ == expected; });
  }

  bool take(std::string_view piece) override {
    pending_ += piece;
    std::string_view in = pending_;
    while (!sections_.empty() && sections_.front()(in)) sections_.pop_front();
    pending_.erase(0, pending_.size() - in.size());
    return pending_.size() <= value_bytes_max;
  }
  bool finish() override { return sections_.empty() && pending_.empty(); }

 private:
  static constexpr std::size_t value_bytes_max = 512u << 20;

  /// Leaves `in` unchanged if the value is incomplete, as read_length() does.
  template <class T>
  static bool read(std::string_view& in, T& value, const form_part& schema) {
    bulwark::detail::form_reader reader{in, nullptr};
    if (!reader.follow(value, &schema)) return false;
    in = reader.rest();
    return true;
  }
  bool read_length(std::string_view& in) {
    auto rest = in;
    if (!plain_bytes::take_length(rest, length_)) return false;
    in = rest;
    return true;
  }

  /// Each consumes what it can, and returns whether it is complete.
  std::deque<std::function<bool(std::string_view&)>> sections_;
  std::size_t length_ = 0;
  bytes pending_;
};

template <class T>
std::unique_ptr<state_cursor> save_large_state(T& state, const form_part& schema) {
  section_saver saver{object_form::parse(schema.text)};  // The members may agree on another schema meanwhile.
  visit_sections(state, saver.whole_schema->root(), saver);
  return std::move(saver.output);
}

/// `state` must be empty, and `schema` must outlive the restorer.
template <class T>
std::unique_ptr<state_restorer> restore_large_state(T& state, const form_part& schema) {
  auto restorer = std::make_unique<section_restorer>();
  visit_sections(state, schema, *restorer);
  return restorer;
}

/// These two serve a state with the fields `kept` and `placement`, whose earlier versions lack the second.
template <class Kept, class Placement>
std::unique_ptr<state_cursor> save_with_placement(Kept& kept, const Placement& placement,
                                                  const form_part& schema) {
  auto sections = std::make_unique<cursor_chain>();
  sections->add(save_large_state(kept, *schema.parts.front()));
  if (schema.parts.size() > 1) {
    bytes encoded;
    write_section(encoded, placement, *schema.parts[1]);
    sections->add(std::move(encoded));
  }
  return sections;
}

template <class Kept, class Placement>
std::unique_ptr<state_restorer> restore_with_placement(Kept& kept, Placement& placement,
                                                       const form_part& schema) {
  auto restorer = std::make_unique<section_restorer>();
  visit_sections(kept, *schema.parts.front(), *restorer);
  if (schema.parts.size() > 1) restorer->small(placement, *schema.parts[1]);
  return restorer;
}

}  // namespace bulwark::consensus::detail

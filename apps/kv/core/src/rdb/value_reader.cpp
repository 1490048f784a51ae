// SPDX-License-Identifier: BSD-3-Clause
#include "value_reader.hpp"

#include <bit>

#include "foreign_data.hpp"
#include "packed_lists.hpp"
#include "src/commands/floats.hpp"
#include "src/types/field_table.hpp"
#include "src/types/sorted_set.hpp"

namespace bulwark::kv::rdb {

namespace {

bool is_in_dialect(encoding form, dialect source) {
  if (form == encoding::module_value) return source != dialect::redis_7;
  if (form == encoding::valkey_expiring_hash) return source == dialect::valkey;
  return form <= encoding::stream_3 || source == dialect::redis;
}

[[noreturn]] void throw_unknown_encoding(encoding form, dialect source) {
  throw format_error{"the encoding " + std::to_string(static_cast<int>(form)) + " is not supported; " +
                     (source == dialect::redis_7
                          ? "it may belong to a module, or to a hash whose fields expire"
                          : "if the server is newer than Redis 8.8 or Valkey 9.1, copy the key with a client "
                            "and delete it there")};
}

/// Returns nullopt for a type that the store does not have.
std::optional<value_kind> kind_of(encoding form, dialect source) {
  if (!is_in_dialect(form, source)) throw_unknown_encoding(form, source);
  switch (form) {
    case encoding::string: return value_kind::string;
    case encoding::list:
    case encoding::list_ziplist:
    case encoding::list_ziplists:
    case encoding::list_listpacks: return value_kind::list;
    case encoding::set:
    case encoding::intset:
    case encoding::set_listpack: return value_kind::set;
    case encoding::zset:
    case encoding::text_zset:
    case encoding::zset_ziplist:
    case encoding::zset_listpack: return value_kind::sorted_set;
    case encoding::hash:
    case encoding::hash_ziplist:
    case encoding::valkey_expiring_hash:
    case encoding::expiring_hash:
    case encoding::expiring_hash_listpack:
    case encoding::hash_listpack: return value_kind::hash;
    case encoding::stream_1:
    case encoding::stream_2:
    case encoding::stream_3:
    case encoding::stream_4:
    case encoding::stream_5: return value_kind::stream;
    case encoding::module_value:
    case encoding::array: return std::nullopt;
  }
  throw_unknown_encoding(form, source);
}

struct collection_builder {
  value_kind kind;
  const value_limits& limits;
  collection elements{};

  /// `value` is that of a field, or a score.
  void add(std::string_view name, std::string_view value = {}) {
    constexpr const char* duplicate = "a member occurs twice";
    limits.check(name);
    limits.check(value);
    limits.check(elements);
    if (kind == value_kind::list) return elements.ordered.push_back(name);
    if (kind != value_kind::sorted_set) return require(put_field(elements, name, value), duplicate);
    const auto score = to_float<double>(value);
    require(score.has_value(), "a score is not a number");
    require(!find_score(elements, name), duplicate);
    put_member(elements, {*score, name}, std::nullopt);
  }

  void add_all(const std::vector<std::string>& items) {
    if (kind == value_kind::list || kind == value_kind::set) {
      for (const auto& item : items) add(item);
      return;
    }
    require(items.size() % 2 == 0, "a member lacks its value");
    for (std::size_t at = 0; at < items.size(); at += 2) add(items[at], items[at + 1]);
  }
};

/// Reads what follows a name in an encoding that is not packed.
std::string value_after_name(input& in, encoding form) {
  if (form == encoding::hash) return in.string();
  if (form == encoding::zset) return score_text(std::bit_cast<double>(in.integer(8)));
  if (form != encoding::text_zset) return {};
  const auto size = in.byte();
  return size < 253 ? in.bytes(size) : std::array{"nan", "inf", "-inf"}.at(size - 253);
}

void read_list_node(input& in, collection_builder& builder) {
  constexpr std::uint64_t single_element = 1, packed = 2;
  const auto container = in.length();
  if (container == single_element) return builder.add(in.string());
  require(container == packed, "a part of a list has an unknown form");
  builder.add_all(read_listpack(in.string(), builder.limits.source));
}

/// A hash can keep such an encoding after its last expiry time was removed.
void read_expiring_hash(input& in, encoding form, collection_builder& builder) {
  bool has_expiry = false;
  if (form != encoding::valkey_expiring_hash) in.integer(8);  // The earliest expiry time.
  if (form == encoding::expiring_hash_listpack) {
    const auto items = read_listpack(in.string(), builder.limits.source);
    require(items.size() % 3 == 0, "a field lacks its value or its expiry time");
    for (std::size_t at = 0; at < items.size(); at += 3) {
      builder.add(items[at], items[at + 1]);
      has_expiry |= items[at + 2] != "0";
    }
  } else {
    for (auto count = in.length(); count > 0; --count) {
      if (form == encoding::expiring_hash) has_expiry |= in.length() != 0;
      const auto name = in.string();
      builder.add(name, in.string());
      if (form == encoding::valkey_expiring_hash) has_expiry |= in.integer(8) != -1;
    }
  }
  if (has_expiry)
    builder.limits.refuse("hash fields that expire are not supported; HPERSIST removes their expiry times");
}

void refuse_foreign_value(input& in, encoding form, const value_limits& limits) {
  if (form == encoding::array) {
    limits.refuse("arrays are not supported");
    skip_array(in);
  } else {
    limits.refuse("the module type " + read_module_type(in) + " is not supported");
    skip_module_fields(in);
  }
}

void read_elements(input& in, encoding form, collection_builder& builder) {
  switch (form) {
    case encoding::valkey_expiring_hash:
    case encoding::expiring_hash:
    case encoding::expiring_hash_listpack: return read_expiring_hash(in, form, builder);
    case encoding::intset: return builder.add_all(read_intset(in.string()));
    case encoding::list_ziplist:
    case encoding::zset_ziplist:
    case encoding::hash_ziplist: return builder.add_all(read_ziplist(in.string()));
    case encoding::set_listpack:
    case encoding::zset_listpack:
    case encoding::hash_listpack: return builder.add_all(read_listpack(in.string(), builder.limits.source));
    default: break;
  }
  for (auto count = in.length(); count > 0; --count) {
    if (form == encoding::list_ziplists) {
      builder.add_all(read_ziplist(in.string()));
    } else if (form == encoding::list_listpacks) {
      read_list_node(in, builder);
    } else {
      const auto name = in.string();
      builder.add(name, value_after_name(in, form));
    }
  }
}

}  // namespace

void value_limits::refuse(const std::string& reason) const {
  if (!refusal) throw format_error{reason};
  if (refusal->empty()) *refusal = reason;
}

void value_limits::check(std::string_view element) const {
  if (element.size() > element_bytes_max)
    refuse("a string or an element has " + std::to_string(element.size()) + " bytes, but the limit is " +
           std::to_string(element_bytes_max));
}

void value_limits::check(const collection& elements) const {
  if (elements.bytes() > collection_bytes_max) refuse("the collection is too large");
}

keyspace::entry read_value(input& in, std::uint8_t type, const value_limits& limits) {
  const auto form = encoding{type};
  const auto kind = kind_of(form, limits.source);
  if (!kind) {
    refuse_foreign_value(in, form, limits);
    return {};
  }
  keyspace::entry entry{.value = {}, .kind = *kind};
  if (entry.kind == value_kind::string) {
    entry.value = in.string();
    limits.check(entry.value);
  } else if (entry.kind == value_kind::stream) {
    entry.elements = std::make_shared<const collection>(read_stream(in, form, limits));
  } else {
    collection_builder builder{entry.kind, limits};
    read_elements(in, form, builder);
    entry.elements = std::make_shared<const collection>(std::move(builder.elements));
  }
  return entry;
}

}  // namespace bulwark::kv::rdb

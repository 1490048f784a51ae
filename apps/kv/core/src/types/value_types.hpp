// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <string_view>

#include "bulwark/kv/core/record.hpp"

namespace bulwark::kv {

/// What the commands for all keys know about a type.
struct value_type {
  std::string_view name;
  char event_class;  ///< Its letter in `notify-keyspace-events`.
  bool is_awaited;   ///< Blocking commands wait for its elements.
  /// OBJECT ENCODING returns these for a collection without and with an index.
  std::string_view small_encoding, large_encoding;
};

/// The index is the value_kind.
inline constexpr auto value_types = std::to_array<value_type>({
    {"string", '$', false, "embstr", "raw"},
    {"list", 'l', true, "quicklist", "quicklist"},
    {"set", 's', false, "listpack", "hashtable"},
    {"zset", 'z', true, "listpack", "skiplist"},
    {"hash", 'h', false, "listpack", "hashtable"},
    {"stream", 't', true, "stream", "stream"},
});

inline const value_type& type_for(value_kind kind) { return value_types.at(static_cast<std::size_t>(kind)); }

}  // namespace bulwark::kv

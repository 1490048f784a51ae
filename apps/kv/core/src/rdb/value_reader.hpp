// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/kv/core/keyspace.hpp"
#include "input.hpp"
#include "src/types/collection.hpp"

namespace bulwark::kv::rdb {

struct value_limits {
  std::size_t element_bytes_max;
  std::size_t collection_bytes_max = ~std::size_t{0};
  dialect source = dialect::redis_7;
  /// If it is set, it receives the first reason why the store cannot hold the value, and reading goes on to
  /// the end of the value.
  std::string* refusal = nullptr;

  /// Sets `refusal`, or throws format_error if that is null.
  void refuse(const std::string& reason) const;
  /// These call refuse() if the argument is too large.
  void check(std::string_view element) const;
  void check(const collection& elements) const;
};

/// Reads a value whose encoding has the number `type`. A collection may be empty. Throws format_error.
[[nodiscard]] keyspace::entry read_value(input& in, std::uint8_t type, const value_limits& limits);

[[nodiscard]] collection read_stream(input& in, encoding form, const value_limits& limits);

}  // namespace bulwark::kv::rdb

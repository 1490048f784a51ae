// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/kv/core/keyspace.hpp"
#include "format.hpp"

namespace bulwark::kv::rdb {

/// Encodes one value in small pieces.
class value_writer {
 public:
  explicit value_writer(keyspace::entry value) : value_{std::move(value)} {}

  [[nodiscard]] encoding type() const;
  /// Appends the next piece. Returns false if it was the last.
  bool append_next(std::string& out);

 private:
  bool append_stream_piece(std::string& out);

  keyspace::entry value_;
  std::size_t written_ = 0;  ///< The number of elements.
};

}  // namespace bulwark::kv::rdb

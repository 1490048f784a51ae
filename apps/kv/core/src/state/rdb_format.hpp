// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace bulwark::kv {

/// Writes an RDB file of version 10 with database 0, which Redis 7.0 and later can load. Libraries must be
/// added before keys. It is not thread-safe.
class rdb_writer {
 public:
  rdb_writer();

  void add_library(std::string_view code);
  /// `expiry` is a Unix time in milliseconds.
  void add_string(std::string_view key, std::string_view value, std::optional<std::int64_t> expiry);
  /// Completes the file. Nothing may be added afterwards.
  void finish();

  /// Removes and returns the next bytes of the file, at most `bytes_max`.
  [[nodiscard]] std::string take(std::size_t bytes_max);
  [[nodiscard]] std::size_t ready() const { return ready_.size(); }

 private:
  void put_string(std::string_view text);

  std::string ready_;
  std::uint64_t checksum_ = 0;  ///< It covers the bytes that take() has returned.
  bool has_keys_ = false;
};

}  // namespace bulwark::kv

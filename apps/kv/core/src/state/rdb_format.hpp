// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace bulwark::kv {

/// Writes a file that Redis 7.0 and later load: version 10 of RDB, with database 0. Libraries come before
/// keys. Not thread-safe.
class rdb_writer {
 public:
  rdb_writer();

  void add_library(std::string_view code);
  /// `end`: in milliseconds since 1970.
  void add_string(std::string_view key, std::string_view value, std::optional<std::int64_t> end);
  /// Nothing may be added behind it.
  void finish();

  /// The next bytes of the file, as many as there are up to `bytes_max`.
  [[nodiscard]] std::string take(std::size_t bytes_max);
  [[nodiscard]] std::size_t ready() const { return ready_.size(); }

 private:
  void put_string(std::string_view text);

  std::string ready_;
  std::uint64_t checksum_ = 0;  ///< of what was taken before the end
  bool has_keys_ = false;
};

}  // namespace bulwark::kv

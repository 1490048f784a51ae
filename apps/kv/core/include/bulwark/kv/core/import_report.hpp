// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace bulwark::kv {

/// Describes what the import of an intact RDB file could not take over. Each element is a line for the user.
struct import_report {
  std::vector<std::string> skipped;  ///< The keys and libraries that were left out, with the reasons.
  std::vector<std::string> warnings;
};

/// The error for any part of an append-only file.
inline constexpr std::string_view append_only_error =
    "this is an append-only file of Redis or Valkey, or a part of one, which cannot be imported; start that "
    "server with it, run `redis-cli --rdb dump.rdb`, and import dump.rdb";

}  // namespace bulwark::kv

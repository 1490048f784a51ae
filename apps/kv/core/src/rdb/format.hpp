// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <stdexcept>
#include <string>
#include <string_view>

/// RDB is the format in which Redis saves its data.
namespace bulwark::kv::rdb {

inline constexpr std::uint16_t written_version = 10;  ///< Redis 7.0 and later load it.
/// These are the newest versions that RESTORE accepts. They affect the results of log entries.
inline constexpr std::uint16_t redis_7_version = 12, redis_8_version = 14, valkey_9_version = 80;

/// Redis and Valkey have given different meanings to the same numbers.
enum class dialect : std::uint8_t {
  redis_7,  ///< RESTORE reads only this in a batch that is not bounded.
  redis,    ///< Valkey 7 and 8 write it too.
  valkey
};

/// The first byte of a record is one of these, or an encoding.
enum class opcode : std::uint8_t {
  key_metadata = 243,  ///< In Valkey, this record describes a migration of slots.
  slot_sizes = 244,
  library = 245,
  early_library = 246,
  module_data = 247,
  idle_time = 248,
  frequency = 249,
  attribute = 250,
  table_sizes = 251,
  expiry_ms = 252,
  expiry_seconds = 253,
  database = 254,
  end = 255
};

enum class encoding : std::uint8_t {
  string = 0,
  list = 1,
  set = 2,
  text_zset = 3,
  hash = 4,
  zset = 5,
  module_value = 7,
  list_ziplist = 10,
  intset = 11,
  zset_ziplist = 12,
  hash_ziplist = 13,
  list_ziplists = 14,
  stream_1 = 15,
  hash_listpack = 16,
  zset_listpack = 17,
  list_listpacks = 18,
  stream_2 = 19,
  set_listpack = 20,
  stream_3 = 21,
  valkey_expiring_hash = 22,
  expiring_hash = 24,
  expiring_hash_listpack = 25,
  stream_4 = 26,
  stream_5 = 27,
  array = 28
};

/// The flags of an entry in a block of a stream.
inline constexpr std::uint64_t entry_is_deleted = 1, entry_has_common_fields = 2;

/// The data is damaged, or the store cannot represent it.
struct format_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

inline void require(bool condition, const char* problem) {
  if (!condition) throw format_error{problem};
}

/// `previous` is the checksum of the preceding data.
[[nodiscard]] std::uint64_t checksum(std::string_view data, std::uint64_t previous = 0);

void append_length(std::string& out, std::uint64_t length);
void append_string(std::string& out, std::string_view text);

}  // namespace bulwark::kv::rdb

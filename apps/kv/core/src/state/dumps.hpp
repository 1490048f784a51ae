// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "bulwark/kv/core/keyspace_walk.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "src/rdb/value_writer.hpp"

namespace bulwark::kv {

/// Produces an RDB file of the keys and functions at one moment, in pieces, while the store keeps changing.
/// @pre The state outlives the dump, and is not restored meanwhile.
class dump {
 public:
  explicit dump(const store_state& state);

  /// Returns the next piece, which may be empty, or nullopt after the last piece.
  [[nodiscard]] std::optional<std::string> next(std::size_t bytes_max);
  [[nodiscard]] std::uint64_t offset() const { return offset_; }

 private:
  void write_more();

  log_clock clock_;
  std::map<std::uint8_t, std::shared_ptr<keyspace_walk>>
      databases_;                           ///< Those that are not written completely.
  bool is_selected_ = false;                ///< The number of the first of them is written.
  std::optional<rdb::value_writer> value_;  ///< It is set while a value is incomplete.
  std::string ready_ = "REDIS0010";
  std::uint64_t checksum_ = 0;  ///< It covers the bytes that next() has returned.
  std::uint64_t offset_ = 0;
};

/// Holds the dumps that clients are fetching from one replica, by name. It is neither replicated nor
/// thread-safe.
class dumps {
 public:
  static constexpr std::size_t at_once_max = 4;
  /// An idle dump is dropped, because it holds the old value of each changed key and its client may be gone.
  static constexpr std::chrono::seconds idle_max{30};

  /// Returns null if too many dumps are open or the name is in use.
  dump* begin(std::string_view name, const store_state& state, instant now);
  /// Returns null unless the named dump has returned exactly `offset` bytes so far.
  dump* resume_at(std::string_view name, std::uint64_t offset, instant now);
  void end(std::string_view name);
  void forget_idle(instant now);
  [[nodiscard]] bool empty() const { return open_.empty(); }

 private:
  struct open_dump {
    dump transfer;
    instant last_request;
  };

  std::map<std::string, open_dump, std::less<>> open_;
};

}  // namespace bulwark::kv

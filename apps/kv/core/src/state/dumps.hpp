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
#include "rdb_format.hpp"

namespace bulwark::kv {

/// The keys and functions of one moment as a file of Redis, piece by piece while the store goes on to change.
/// @pre the state lives, and is not restored
class dump {
 public:
  explicit dump(const store_state& of);

  /// A piece may be empty; none behind the last.
  [[nodiscard]] std::optional<std::string> next(std::size_t bytes_max);
  [[nodiscard]] std::uint64_t given() const { return given_; }

 private:
  void walk_on(std::size_t bytes_max);

  log_clock clock_;
  std::uint8_t version_;
  std::shared_ptr<keyspace_walk> keys_;  ///< null once all are written
  std::string saved_;                    ///< what the walk has given, and is not written yet
  rdb_writer file_;
  std::uint64_t given_ = 0;
};

/// The dumps that clients are fetching from one replica, by the names that they gave them. No part of the
/// replicated state. Not thread-safe.
class dumps {
 public:
  static constexpr std::size_t at_once_max = 4;
  /// A dump holds the old value of each key that changes, and its client may be gone.
  static constexpr std::chrono::seconds idle_max{30};

  /// Null if there are too many, or one of that name.
  dump* begin(std::string_view name, const store_state& of, instant now);
  /// Null if there is none that has given just so many bytes.
  dump* go_on(std::string_view name, std::uint64_t given, instant now);
  void end(std::string_view name);
  void forget_idle(instant now);
  [[nodiscard]] bool empty() const { return open_.empty(); }

 private:
  struct open_dump {
    dump it;
    instant asked;
  };

  std::map<std::string, open_dump, std::less<>> open_;
};

}  // namespace bulwark::kv

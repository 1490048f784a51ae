// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <list>
#include <optional>
#include <unordered_map>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/kv/core/batch.hpp"

namespace bulwark::kv {

/// Keeps the answer to the latest write of each connection, so that a batch that is resent after a leader
/// change is executed once. It is part of the replicated state, so its limits must not change. It is not
/// thread-safe.
class answer_cache {
 public:
  static constexpr std::size_t connections_max = 65'536;
  static constexpr std::size_t bytes_max = 64u << 20;
  static constexpr std::int64_t retention_ms = 120'000;

  answer_cache() = default;
  answer_cache(answer_cache&&) = default;
  answer_cache& operator=(answer_cache&&) = default;

  /// Returns nullopt if the batch has certainly not been executed. Otherwise returns its answer, or
  /// forgotten_answer.
  [[nodiscard]] std::optional<std::string_view> find(const batch_identity& batch) const;
  /// `position` is the value of store_state::batches that includes this batch, and `now` is the log time.
  void put(const batch_identity& batch, std::string_view answer, std::uint64_t position, std::int64_t now);
  /// Evicts all answers. A batch that is resent then gets forgotten_answer, and is not executed again.
  void clear();

  void save(std::string& out) const;
  /// @pre The cache is empty.
  [[nodiscard]] bool read(wire_reader& in);

 private:
  struct entry {
    std::uint64_t connection = 0, number = 0, position = 0, expires_at = 0;
    std::string answer{};
  };

  std::list<entry> oldest_first_;
  std::unordered_map<std::uint64_t, std::list<entry>::iterator> by_connection_;
  std::size_t bytes_ = 0;
  std::uint64_t forgotten_through_ = 0;  ///< The position of the last entry that was evicted.
};

}  // namespace bulwark::kv

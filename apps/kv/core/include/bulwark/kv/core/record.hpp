// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string_view>

namespace bulwark::kv {

/// What a key holds. The numbers are saved: never change or reuse one.
enum class value_kind : std::uint8_t { string = 0 };

/// A key with its value. The bytes of the key follow it in memory. Owner: one keyspace, which alone changes
/// it.
class record {
 public:
  record(const record&) = delete;
  record& operator=(const record&) = delete;

  [[nodiscard]] std::string_view key() const { return {reinterpret_cast<const char*>(this + 1), key_size_}; }
  [[nodiscard]] std::string_view value() const { return {value_ ? value_ : "", value_size_}; }
  [[nodiscard]] value_kind kind() const { return static_cast<value_kind>(kind_); }
  /// Of its last change.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }
  /// The last millisecond of the log's time at which it is there; 0: it does not end.
  [[nodiscard]] std::int64_t deadline() const { return deadline_; }
  [[nodiscard]] bool has_ended(std::int64_t now) const { return deadline_ != 0 && deadline_ < now; }

 private:
  friend class keyspace;

  record() = default;
  ~record() = default;
  static record* make(std::string_view key);
  static void destroy(record* one);
  /// Keeps what stands before `at`, filled up with zeros, and with `keeps_rest` what stands behind `bytes`.
  void write(std::size_t at, std::string_view bytes, bool keeps_rest);

  std::uint64_t revision_ = 0;
  std::int64_t deadline_ = 0;
  char* value_ = nullptr;
  std::uint32_t value_size_ = 0;
  std::uint32_t key_size_ : 28 = 0;
  std::uint32_t kind_ : 4 = 0;
};

}  // namespace bulwark::kv

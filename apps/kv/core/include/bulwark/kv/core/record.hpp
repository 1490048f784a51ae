// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string_view>

namespace bulwark::kv {

/// The type of a value. The numbers are stored on disk: never change or reuse one.
enum class value_kind : std::uint8_t { string = 0 };

/// A key with its value. The bytes of the key follow the record in memory. Only the keyspace that owns a
/// record changes it.
class record {
 public:
  record(const record&) = delete;
  record& operator=(const record&) = delete;

  [[nodiscard]] std::string_view key() const { return {reinterpret_cast<const char*>(this + 1), key_size_}; }
  [[nodiscard]] std::string_view value() const { return {value_ ? value_ : "", value_size_}; }
  [[nodiscard]] value_kind kind() const { return static_cast<value_kind>(kind_); }
  /// Returns the revision of the last change.
  [[nodiscard]] std::uint64_t revision() const { return revision_; }
  /// Returns the last millisecond of log time at which the key exists, or 0 if it does not expire.
  [[nodiscard]] std::int64_t deadline() const { return deadline_; }
  [[nodiscard]] bool has_ended(std::int64_t now) const { return deadline_ != 0 && deadline_ < now; }

 private:
  friend class keyspace;

  record() = default;
  ~record() = default;
  static record* make(std::string_view key);
  static void destroy(record* item);
  /// Writes `bytes` at offset `at`, padding a shorter value with zeros. The rest of the old value is kept
  /// only if `keeps_rest` is set.
  void write(std::size_t at, std::string_view bytes, bool keeps_rest);

  std::uint64_t revision_ = 0;
  std::int64_t deadline_ = 0;
  char* value_ = nullptr;
  std::uint32_t value_size_ = 0;
  std::uint32_t key_size_ : 28 = 0;
  std::uint32_t kind_ : 4 = 0;
};

}  // namespace bulwark::kv

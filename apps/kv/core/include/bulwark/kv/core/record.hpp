// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string_view>

namespace bulwark::kv {

/// The type of a value. The numbers are stored on disk: never change or reuse one.
enum class value_kind : std::uint8_t { string = 0, list = 1, set = 2, sorted_set = 3, hash = 4, stream = 5 };

struct collection;

/// A key with its value. The bytes of the key follow the record in memory. Only the keyspace that owns a
/// record changes it.
class record {
 public:
  record(const record&) = delete;
  record& operator=(const record&) = delete;

  [[nodiscard]] std::string_view key() const { return {reinterpret_cast<const char*>(this + 1), key_size_}; }
  /// Returns an empty view unless the value is a string.
  [[nodiscard]] std::string_view value() const {
    return {value_ ? static_cast<const char*>(value_) : "", value_size_};
  }
  /// Returns null if the value is a string.
  [[nodiscard]] const collection* elements() const {
    return kind_ == 0 ? nullptr : static_cast<const collection*>(value_);
  }
  /// Returns the size that counts against the memory limit.
  [[nodiscard]] std::size_t value_bytes() const;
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
  /// Replaces the value with an empty string.
  void clear();
  /// @pre clear() was called.
  void hold(value_kind kind, const collection& content);
  collection& own_elements() { return *static_cast<collection*>(value_); }

  std::uint64_t revision_ = 0;
  std::int64_t deadline_ = 0;
  void* value_ = nullptr;
  std::uint32_t value_size_ = 0;
  std::uint32_t key_size_ : 28 = 0;
  std::uint32_t kind_ : 4 = 0;
};

}  // namespace bulwark::kv

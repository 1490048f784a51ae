// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

namespace bulwark {

/// The maximum size of length-prefixed data.
inline constexpr std::size_t wire_bytes_max = 0xffff'ffff;

/// Appends little-endian integers and length-prefixed bytes to a string.
class wire_writer {
 public:
  explicit wire_writer(std::string& out) : out_{out} {}

  template <class Integer>
  void put(Integer number) {
    const auto bytes = little_endian(number);
    out_.append(bytes.data(), bytes.size());
  }

  /// The size must not exceed wire_bytes_max. A larger length would be truncated, which would make the rest
  /// of the output unreadable.
  void put_bytes(std::string_view data) {
    put(static_cast<std::uint32_t>(data.size()));
    out_.append(data);
  }

  /// Overwrites a placeholder that was written at `offset` before the number was known.
  template <class Integer>
  void put_at(std::size_t offset, Integer number) {
    const auto bytes = little_endian(number);
    out_.replace(offset, bytes.size(), bytes.data(), bytes.size());
  }

  /// Writes the fields in order. It accepts integers, enums, strings, and types that have a
  /// `put_fields(wire_writer&, const T&)`.
  template <class... Fields>
  void write(const Fields&... fields) {
    (write_field(fields), ...);
  }

 private:
  template <class Integer>
  static std::array<char, sizeof(Integer)> little_endian(Integer number) {
    static_assert(std::is_unsigned_v<Integer>);
    std::array<char, sizeof(Integer)> bytes;
#pragma GCC unroll 8  // so that it becomes one store
    for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(number >> (8 * i) & 0xff);
    return bytes;
  }

  template <class Field>
  void write_field(const Field& field) {
    if constexpr (std::is_integral_v<Field>)
      put(field);
    else if constexpr (std::is_enum_v<Field>)
      put(static_cast<std::underlying_type_t<Field>>(field));
    else if constexpr (std::is_convertible_v<Field, std::string_view>)
      put_bytes(field);
    else
      put_fields(*this, field);
  }

  std::string& out_;
};

/// Reads the format of wire_writer from untrusted bytes. Every read checks its bounds. After one read has
/// failed, all further reads fail too, so a decoder only needs to check once, at the end.
class wire_reader {
 public:
  explicit wire_reader(std::string_view in) : in_{in} {}

  template <class Integer>
  bool get(Integer& number) {
    static_assert(std::is_unsigned_v<Integer>);
    if (!good_ || in_.size() < sizeof(Integer)) return good_ = false;
    Integer sum = 0;
#pragma GCC unroll 8  // so that it becomes one load
    for (std::size_t i = 0; i < sizeof(Integer); ++i)
      sum = static_cast<Integer>(sum | static_cast<Integer>(static_cast<unsigned char>(in_[i])) << (8 * i));
    number = sum;
    in_.remove_prefix(sizeof(Integer));
    return true;
  }

  /// The view points into the input.
  bool get_bytes(std::string_view& data) {
    std::uint32_t size = 0;
    return get(size) && get_bytes(data, size);
  }

  /// Reads `size` bytes that have no length prefix.
  bool get_bytes(std::string_view& data, std::size_t size) {
    if (!require(size <= in_.size())) return false;
    data = in_.substr(0, size);
    in_.remove_prefix(size);
    return true;
  }

  /// Reads an integer, an enum (without a range check) or a std::string. Returns zero or an empty string on
  /// failure.
  template <class Field>
  Field take() {
    if constexpr (std::is_enum_v<Field>) {
      return Field{take<std::underlying_type_t<Field>>()};
    } else if constexpr (std::is_integral_v<Field>) {
      Field number = 0;
      get(number);
      return number;
    } else {
      std::string_view data;
      get_bytes(data);
      return Field{data};
    }
  }

  /// Reads the fields in order.
  template <class... Fields>
  bool read(Fields&... fields) {
    ((fields = take<Fields>()), ...);
    return good_;
  }

  /// Reads the length of a list. Fails and returns 0 if the remaining input is too short for that many
  /// elements of `element_bytes_min` bytes.
  std::uint32_t take_count(std::size_t element_bytes_min) {
    const auto count = take<std::uint32_t>();
    return require(std::size_t{count} * element_bytes_min <= left()) ? count : 0;
  }

  /// Reads a byte that must be one of the enumerators 0 to `last`.
  template <class Enum>
  Enum take_enum(Enum last) {
    const auto number = take<std::uint8_t>();
    return require(number <= static_cast<std::uint8_t>(last)) ? static_cast<Enum>(number) : Enum{};
  }

  bool take_flag() { return take_enum(true); }

  /// Marks the input as invalid unless the condition holds.
  bool require(bool condition) { return good_ = good_ && condition; }
  bool fail() { return good_ = false; }
  [[nodiscard]] bool good() const { return good_; }
  [[nodiscard]] std::size_t left() const { return in_.size(); }
  /// Returns whether all reads succeeded and no input is left.
  [[nodiscard]] bool complete() const { return good_ && in_.empty(); }

 private:
  std::string_view in_;
  bool good_ = true;
};

}  // namespace bulwark

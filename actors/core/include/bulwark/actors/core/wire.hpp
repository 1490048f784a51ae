// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

namespace bulwark {

/// Most that can have its length in front.
inline constexpr std::size_t wire_bytes_max = 0xffff'ffff;

/// Appends little-endian integers and length-prefixed bytes to a string.
class wire_writer {
 public:
  explicit wire_writer(std::string& out) : out_{out} {}

  template <class Integer>
  void put(Integer number) {
    const auto little = little_endian(number);
    out_.append(little.data(), little.size());
  }

  /// At most wire_bytes_max: of what is longer, the length would be cut, and nothing behind it found again.
  void put_bytes(std::string_view data) {
    put(static_cast<std::uint32_t>(data.size()));
    out_.append(data);
  }

  /// Overwrites a number that was put at this place before it was known.
  template <class Integer>
  void put_at(std::size_t at, Integer number) {
    const auto little = little_endian(number);
    out_.replace(at, little.size(), little.data(), little.size());
  }

  /// One after the other: integers, enumerators, texts, and what has a `put_fields(wire_writer&, const T&)`.
  template <class... Fields>
  void write(const Fields&... fields) {
    (write_one(fields), ...);
  }

 private:
  template <class Integer>
  static std::array<char, sizeof(Integer)> little_endian(Integer number) {
    static_assert(std::is_unsigned_v<Integer>);
    std::array<char, sizeof(Integer)> little;
#pragma GCC unroll 8  // so that it becomes one store
    for (std::size_t i = 0; i < little.size(); ++i) little[i] = static_cast<char>(number >> (8 * i) & 0xff);
    return little;
  }

  template <class Field>
  void write_one(const Field& field) {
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

/// Reads what wire_writer wrote, from bytes that nobody vouches for: every read says whether there was
/// enough. After the first short read all further ones fail too, so that a decoder may check once, at its
/// end.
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

  /// So many, which have no length in front.
  bool get_bytes(std::string_view& data, std::size_t size) {
    if (!require(size <= in_.size())) return false;
    data = in_.substr(0, size);
    in_.remove_prefix(size);
    return true;
  }

  /// An integer, an enumerator of any value, or a std::string; zero or empty if it is not there.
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

  /// Takes one after the other.
  template <class... Fields>
  bool read(Fields&... fields) {
    ((fields = take<Fields>()), ...);
    return good_;
  }

  /// The length of a list whose elements take at least so many bytes each: 0 if there are not enough.
  std::uint32_t take_count(std::size_t element_bytes_min) {
    const auto count = take<std::uint32_t>();
    return require(std::size_t{count} * element_bytes_min <= left()) ? count : 0;
  }

  /// A byte that is one of the enumerators 0 to `last`.
  template <class Enum>
  Enum take_enum(Enum last) {
    const auto number = take<std::uint8_t>();
    return require(number <= static_cast<std::uint8_t>(last)) ? static_cast<Enum>(number) : Enum{};
  }

  bool take_flag() { return take_enum(true); }

  /// The bytes are broken unless this holds.
  bool require(bool condition) { return good_ = good_ && condition; }
  bool fail() { return good_ = false; }
  [[nodiscard]] bool good() const { return good_; }
  [[nodiscard]] std::size_t left() const { return in_.size(); }
  /// All was read, and nothing is left over.
  [[nodiscard]] bool complete() const { return good_ && in_.empty(); }

 private:
  std::string_view in_;
  bool good_ = true;
};

}  // namespace bulwark

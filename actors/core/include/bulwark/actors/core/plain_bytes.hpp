// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <bit>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

/// Encodes the primitive values in the states and messages of applications. See form_part for the kinds.
/// Numbers are big-endian. Floating-point numbers use IEEE 754, and negative zero is written as zero. Each
/// `take` consumes the front of `in`, and returns false if the input is too short.
namespace bulwark::plain_bytes {

template <std::size_t Bytes>
using bits_of =
    std::conditional_t<Bytes == 1, std::uint8_t,
                       std::conditional_t<Bytes == 2, std::uint16_t,
                                          std::conditional_t<Bytes == 4, std::uint32_t, std::uint64_t>>>;

template <class T>
concept number = std::is_arithmetic_v<T> || std::is_enum_v<T>;

/// Matches strings and byte vectors.
template <class T>
concept bytes_in_a_row = std::is_same_v<T, std::string> || std::is_same_v<T, std::vector<char>> ||
    std::is_same_v<T, std::vector<unsigned char>>;

template <class T>
concept wide_text = std::is_same_v<T, std::u16string> || std::is_same_v<T, std::u32string>;

inline constexpr std::size_t length_max = 0xffff'ffff;

/// Returns false if the length exceeds length_max.
inline bool put_length(std::string& out, std::size_t length) {
  if (length > length_max) return false;
  for (; length > 0x7f; length >>= 7) out += static_cast<char>(length | 0x80);
  out += static_cast<char>(length);
  return true;
}
inline bool take_length(std::string_view& in, std::size_t& length) {
  length = 0;
  for (unsigned shift = 0; shift < 35 && !in.empty(); shift += 7) {
    const auto byte = static_cast<unsigned char>(in.front());
    in.remove_prefix(1);
    length |= std::size_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return length <= length_max;
  }
  return false;
}

template <number T>
bool put(std::string& out, T value) {
  const auto bits = value == T{} ? 0 : std::uint64_t{std::bit_cast<bits_of<sizeof(T)>>(value)};
  for (auto left = sizeof(T); left > 0; --left) out += static_cast<char>(bits >> (8 * (left - 1)));
  return true;
}
template <number T>
bool take(std::string_view& in, T& value) {
  if (in.size() < sizeof(T)) return false;
  std::uint64_t bits = 0;
  for (const auto byte : in.substr(0, sizeof(T))) bits = bits << 8 | static_cast<unsigned char>(byte);
  in.remove_prefix(sizeof(T));
  if constexpr (std::is_same_v<T, bool>)
    value = bits != 0;
  else
    value = std::bit_cast<T>(static_cast<bits_of<sizeof(T)>>(bits));
  return true;
}

/// Writes the tick count. A count that is not of an integer type is written as a double.
template <class Rep, class Period>
bool put(std::string& out, std::chrono::duration<Rep, Period> value) {
  return put(out, static_cast<std::conditional_t<std::is_integral_v<Rep>, Rep, double>>(value.count()));
}
template <class Rep, class Period>
bool take(std::string_view& in, std::chrono::duration<Rep, Period>& value) {
  std::conditional_t<std::is_integral_v<Rep>, Rep, double> count{};
  if (!take(in, count)) return false;
  value = std::chrono::duration<Rep, Period>{static_cast<Rep>(count)};
  return true;
}

template <class Clock, class Duration>
bool put(std::string& out, std::chrono::time_point<Clock, Duration> value) {
  return put(out, value.time_since_epoch());
}
template <class Clock, class Duration>
bool take(std::string_view& in, std::chrono::time_point<Clock, Duration>& value) {
  Duration since{};
  if (!take(in, since)) return false;
  value = std::chrono::time_point<Clock, Duration>{since};
  return true;
}

template <bytes_in_a_row T>
bool put(std::string& out, const T& values) {
  if (!put_length(out, values.size())) return false;
  out.append(std::string_view{reinterpret_cast<const char*>(values.data()), values.size()});
  return true;
}
template <bytes_in_a_row T>
bool take(std::string_view& in, T& values) {
  std::size_t length = 0;
  if (!take_length(in, length) || length > in.size()) return false;
  values.assign(in.data(), in.data() + length);
  in.remove_prefix(length);
  return true;
}

template <wide_text T>
bool put(std::string& out, const T& values) {
  if (!put_length(out, values.size())) return false;
  for (const auto unit : values) put(out, unit);
  return true;
}
template <wide_text T>
bool take(std::string_view& in, T& values) {
  std::size_t length = 0;
  if (!take_length(in, length) || length > in.size() / sizeof(typename T::value_type)) return false;
  values.resize(length);
  for (auto& unit : values) take(in, unit);
  return true;
}

/// Writes the number of bits. Unless that is 0, a byte vector follows, with the lowest bit of each byte
/// first.
inline bool put(std::string& out, const std::vector<bool>& values) {
  if (!put_length(out, values.size())) return false;
  std::vector<unsigned char> packed((values.size() + 7) / 8);
  for (std::size_t index = 0; index < values.size(); ++index)
    if (values[index]) packed[index / 8] |= static_cast<unsigned char>(1U << (index % 8));
  return values.empty() || put(out, packed);
}
inline bool take(std::string_view& in, std::vector<bool>& values) {
  std::size_t length = 0;
  std::vector<unsigned char> packed;
  if (!take_length(in, length) || (length > 0 && !take(in, packed)) || packed.size() != (length + 7) / 8)
    return false;
  values.resize(length);
  for (std::size_t index = 0; index < length; ++index)
    values[index] = (packed[index / 8] >> (index % 8) & 1) != 0;
  return true;
}

}  // namespace bulwark::plain_bytes

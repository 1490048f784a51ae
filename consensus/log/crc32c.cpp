// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/crc32c.hpp"

#include <array>
#include <bit>
#include <cstring>

#if defined(__x86_64__) && defined(__GNUC__)
#include <nmmintrin.h>
#define BULWARK_CRC32C_SSE42 1
#endif

namespace bulwark::consensus {
namespace {

using tables = std::array<std::array<std::uint32_t, 256>, 8>;

/// Eight tables, so that eight bytes are folded in one step ("slicing by eight").
constexpr tables make_tables() {
  constexpr std::uint32_t reversed_polynomial = 0x82f63b78;
  tables out{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    auto remainder = i;
    for (int bit = 0; bit < 8; ++bit)
      remainder = (remainder >> 1) ^ ((remainder & 1) != 0 ? reversed_polynomial : 0);
    out[0][i] = remainder;
  }
  for (std::size_t table = 1; table < out.size(); ++table)
    for (std::size_t i = 0; i < 256; ++i)
      out[table][i] = (out[table - 1][i] >> 8) ^ out[0][out[table - 1][i] & 0xff];
  return out;
}

constexpr tables slices = make_tables();

constexpr std::uint32_t byte_of(char c) { return static_cast<unsigned char>(c); }

std::uint32_t little_endian_word(const char* at) {
  return byte_of(at[0]) | byte_of(at[1]) << 8 | byte_of(at[2]) << 16 | byte_of(at[3]) << 24;
}

#ifdef BULWARK_CRC32C_SSE42
/// The instruction takes three cycles, but one can begin in each: so three lanes are summed side by side.
constexpr std::size_t lane_bytes = 256;

/// For each byte of a state: what a lane of zeros makes of it.
constexpr auto past_lane = [] {
  std::array<std::array<std::uint32_t, 256>, 4> out{};
  for (std::size_t bit = 0; bit < 32; ++bit) {
    auto state = std::uint32_t{1} << bit;
    for (std::size_t i = 0; i < lane_bytes; ++i) state = (state >> 8) ^ slices[0][state & 0xff];
    for (std::size_t byte = 0; byte < 256; ++byte)
      if ((byte >> bit % 8 & 1) != 0) out[bit / 8][byte] ^= state;
  }
  return out;
}();

std::uint32_t moved_past_lane(std::uint64_t state) {
  return past_lane[0][state & 0xff] ^ past_lane[1][state >> 8 & 0xff] ^ past_lane[2][state >> 16 & 0xff] ^
         past_lane[3][state >> 24 & 0xff];
}

std::uint64_t word_at(const char* at) {
  std::uint64_t word = 0;
  std::memcpy(&word, at, sizeof word);
  return word;
}

__attribute__((target("sse4.2"))) std::uint32_t crc32c_sse42(std::string_view data, std::uint32_t crc) {
  std::uint64_t state = ~crc;
  for (; data.size() >= 3 * lane_bytes; data.remove_prefix(3 * lane_bytes)) {
    std::uint64_t second = 0, third = 0;
    for (const auto* at = data.data(); at != data.data() + lane_bytes; at += sizeof state) {
      state = _mm_crc32_u64(state, word_at(at));
      second = _mm_crc32_u64(second, word_at(at + lane_bytes));
      third = _mm_crc32_u64(third, word_at(at + 2 * lane_bytes));
    }
    state = moved_past_lane(moved_past_lane(state) ^ second) ^ third;
  }
  for (; data.size() >= sizeof state; data.remove_prefix(sizeof state))
    state = _mm_crc32_u64(state, word_at(data.data()));
  auto narrow = static_cast<std::uint32_t>(state);
  for (char c : data) narrow = _mm_crc32_u8(narrow, static_cast<unsigned char>(c));
  return ~narrow;
}
#endif

}  // namespace

std::uint32_t crc32c_portable(std::string_view data, std::uint32_t crc) {
  auto state = ~crc;
  while (data.size() >= 8) {
    const auto low = state ^ little_endian_word(data.data());
    const auto high = little_endian_word(data.data() + 4);
    state = slices[7][low & 0xff] ^ slices[6][low >> 8 & 0xff] ^ slices[5][low >> 16 & 0xff] ^
            slices[4][low >> 24] ^ slices[3][high & 0xff] ^ slices[2][high >> 8 & 0xff] ^
            slices[1][high >> 16 & 0xff] ^ slices[0][high >> 24];
    data.remove_prefix(8);
  }
  for (char c : data) state = (state >> 8) ^ slices[0][(state ^ byte_of(c)) & 0xff];
  return ~state;
}

std::uint32_t crc32c(std::string_view data, std::uint32_t crc) {
#ifdef BULWARK_CRC32C_SSE42
  static const bool has_instruction = __builtin_cpu_supports("sse4.2") != 0;
  if (has_instruction) return crc32c_sse42(data, crc);
#endif
  return crc32c_portable(data, crc);
}

}  // namespace bulwark::consensus

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/consensus/core/job_table.hpp"

/// A job's message or result that is in a value_store leaves a placeholder in the job. Its form begins with a
/// character that no form has, and its bytes are the size (u32) of the real ones.
namespace bulwark::consensus::jobs {

/// A value up to this size stays in memory, because its job takes as much there anyway.
inline constexpr std::size_t inline_value_bytes_max = 512;
inline constexpr char placeholder_mark = '@';

[[nodiscard]] inline bool is_placeholder(const packed& value) {
  return value.form.starts_with(placeholder_mark);
}

/// Returns the size of the bytes that are not in memory.
[[nodiscard]] inline std::size_t stored_size(const packed& value) {
  return is_placeholder(value) ? wire_reader{value.bytes}.take<std::uint32_t>() : 0;
}
[[nodiscard]] inline std::size_t stored_size(const job& stored) {
  return stored_size(stored.input) + stored_size(stored.output);
}

inline void make_placeholder(packed& value) {
  std::string size;
  wire_writer{size}.put(static_cast<std::uint32_t>(value.bytes.size()));
  value.form.insert(value.form.begin(), placeholder_mark);
  value.bytes.swap(size);
}

/// The result is no placeholder.
inline void set_bytes(packed& value, std::string bytes) {
  if (is_placeholder(value)) value.form.erase(0, 1);
  value.bytes.swap(bytes);
}

}  // namespace bulwark::consensus::jobs

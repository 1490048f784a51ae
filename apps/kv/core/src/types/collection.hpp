// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/kv/core/record.hpp"
#include "element_sequence.hpp"

namespace bulwark::kv {

/// The value of every type except strings. A type only defines what the elements of the two sequences mean.
/// Saving, restoring, hashing, copying, deleting and memory accounting are therefore the same for all types.
/// A list uses `ordered` as it is; see field_table.hpp, sorted_set.hpp and stream.hpp for the others.
struct collection {
  static constexpr std::size_t header_bytes = 16;
  static constexpr std::size_t element_overhead_bytes = 4;

  element_sequence ordered;
  element_sequence index;

  /// A key whose collection becomes empty is deleted.
  [[nodiscard]] bool empty() const { return ordered.empty() && index.empty(); }
  /// Returns the size in a snapshot, which also counts against the memory limit.
  [[nodiscard]] std::size_t bytes() const {
    return header_bytes + ordered.bytes() + index.bytes() +
           element_overhead_bytes * (ordered.size() + index.size());
  }
};

}  // namespace bulwark::kv

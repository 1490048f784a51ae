// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/actors/core/packed_value.hpp"

namespace bulwark::consensus::keys {

/// A state that was stored before schemas were recorded has the schema of the first default that was.
class first_schema {
 public:
  explicit first_schema(const std::vector<packed>& defaults) {
    if (!defaults.empty()) first_ = {defaults.front().form, {}, defaults.front().schema};
  }

  /// Returns the fingerprint of the schema with which the state was stored, or 0 if that is unknown.
  [[nodiscard]] std::uint64_t schema_of(const packed& state) const {
    return state.schema == 0 && state.form == first_.form ? first_.schema : state.schema;
  }

 private:
  packed first_;
};

}  // namespace bulwark::consensus::keys

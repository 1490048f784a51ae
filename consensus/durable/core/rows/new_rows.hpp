// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/core/invariant.hpp"
#include "row_view.hpp"

namespace bulwark::consensus::rows {

/// Lets a table write into a batch. Nothing is patched, because every row is new.
class new_rows final : public row_sink {
 public:
  explicit new_rows(row_batch& output) : output_{output} {}

  void put(std::string_view name, std::string_view value) override { output_.put(name, value); }
  void erase(std::string_view name) override { output_.erase(name); }
  void patch(std::string_view /*name*/, std::string_view difference) override {
    BULWARK_INVARIANT(difference.empty());
  }

 private:
  row_batch& output_;
};

}  // namespace bulwark::consensus::rows

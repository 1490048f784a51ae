// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/workflow_record.hpp"

namespace bulwark::consensus::workflows {

/// Encodes the successive states of one workflow, and each settled entry of its journal only once.
class record_encoder {
 public:
  /// Returns the same as pack(). It must be called after every change of the record.
  [[nodiscard]] packed encode(const workflow_record& record);

 private:
  std::size_t entries_ = 0;
  std::string entry_bytes_;
};

}  // namespace bulwark::consensus::workflows

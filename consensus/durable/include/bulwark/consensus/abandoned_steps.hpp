// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <string>

// This header is internal and is not installed.

namespace bulwark::consensus::workflows {

/// Describes the steps of this process that still hold a thread, although their attempts have ended.
struct abandoned_steps {
  std::size_t count = 0;
  std::string oldest{};  ///< This names the step and the kind of its workflow.
};

/// A step that follows its stop token within a second does not count.
[[nodiscard]] abandoned_steps find_abandoned_steps();

}  // namespace bulwark::consensus::workflows

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/partition_context.hpp"

namespace bulwark::consensus::partitions {

/// Repeats a step until it yields true, or fails. @pre A step that yields false has waited for something.
[[nodiscard]] later<done> repeat_until_done(std::function<later<bool>()> step);

}  // namespace bulwark::consensus::partitions

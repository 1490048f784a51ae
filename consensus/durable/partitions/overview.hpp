// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/partition_context.hpp"

namespace bulwark::consensus::partitions {

[[nodiscard]] partition_overview overview_of(const partition_context& context);

void publish_metrics(const partition_overview& overview, std::uint32_t self);

}  // namespace bulwark::consensus::partitions

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>

#include "admin/partition_view.hpp"
#include "bulwark/cluster/common_options.hpp"

namespace bulwark::cluster {

/// Waits until all keys and jobs are in partitions that serve. Errors: throws failure.
partition_view await_partitions(const common_options& common, std::chrono::seconds timeout,
                                std::uint32_t count_min = 0);

}  // namespace bulwark::cluster

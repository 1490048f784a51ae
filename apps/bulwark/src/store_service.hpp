// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "node_assembly.hpp"

namespace bulwark::node {

/// Selects the key-value store as the primary service.
[[nodiscard]] primary_service_factory store_service_factory();

}  // namespace bulwark::node

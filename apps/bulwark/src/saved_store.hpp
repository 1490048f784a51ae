// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "admin/store_support.hpp"

namespace bulwark::cluster {

/// Returns the description of the key-value store, with which commands verify its backups.
[[nodiscard]] store_support key_value_store();

}  // namespace bulwark::cluster

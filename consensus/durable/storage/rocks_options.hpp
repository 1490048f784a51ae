// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <rocksdb/options.h>

#include "rocks_engine.hpp"

namespace bulwark::consensus::rows {

/// Returns the options of a database. Their copies share one cache.
[[nodiscard]] rocksdb::Options rocks_options(const rocks_settings& settings);

}  // namespace bulwark::consensus::rows

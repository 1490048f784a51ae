// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/supervision/supervisor.hpp"

namespace bulwark::testkit {

struct slowness {
  duration to_start{};  ///< The child reports that it is ready after this delay.
  duration to_stop{};   ///< It exits this long after a stop request. A kill takes effect immediately.
};

/// Returns an idle child that is slow to start and to stop.
[[nodiscard]] child slow_child(std::string id, slowness delays);

}  // namespace bulwark::testkit

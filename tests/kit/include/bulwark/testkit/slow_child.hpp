// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/supervision/supervisor.hpp"

namespace bulwark::testkit {

struct slowness {
  duration to_start{};  ///< until it reports that it is ready
  duration to_stop{};   ///< from being asked to stop until it has; a kill ends it at once
};

/// A child that does nothing, and takes its time to begin and to end that.
[[nodiscard]] child slow_child(std::string id, slowness takes);

}  // namespace bulwark::testkit

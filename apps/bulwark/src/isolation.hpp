// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/node/application.hpp"

namespace bulwark::node {

/// Never returns in an isolated process. In any other, it returns the application with options that remember
/// their values for such processes, which must not read a configuration file that may have changed since.
[[nodiscard]] application with_isolation(application app);

}  // namespace bulwark::node

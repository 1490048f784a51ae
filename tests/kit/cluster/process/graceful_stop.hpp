// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "node_process.hpp"

namespace bulwark::testkit::detail {

/// Begins the steps that a real node takes on SIGTERM. They end with the exit of the root supervisor.
void stop_gracefully(node_process& process);

}  // namespace bulwark::testkit::detail

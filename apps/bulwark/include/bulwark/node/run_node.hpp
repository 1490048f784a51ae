// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/node/application.hpp"

namespace bulwark {

/// The program `bulwark node`: runs one node in the foreground until SIGTERM or SIGINT.
///
/// Prints `ready id=n1 resp=HOST:PORT listen=HOST:PORT` on standard output once clients are served; logs go
/// to standard error. The first signal drains and ends with 0, a second one ends at once with 128 + its
/// number. Other exit codes: 2 for options that cannot work, 70 when the node's supervisor gave up, 73 when
/// the data directory cannot be used, 74 when it could not start, for example because a port is taken, 75
/// when it was asked to restart. argv[0] is `node`, or `create` or `join`, which first enter a cluster. Call
/// it on the main thread, before the process has others.
///
/// `app` runs on the node. When the node ends in an orderly way, it gives up the names of what `app`
/// publishes and its distributed children, waits until others have taken over, and serves for a second more,
/// so that nobody who asks them sees a request fail.
int run_node(int argc, char** argv, const application& app = {});

}  // namespace bulwark

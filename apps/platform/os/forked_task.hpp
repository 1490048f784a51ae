// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>

namespace bulwark::cluster {

/// Runs a task in a child process and waits for it, so that its threads, memory and globals end with it. An
/// exception arrives as a failure. @pre This process has no other thread.
void run_forked(const std::function<void()>& task);

}  // namespace bulwark::cluster

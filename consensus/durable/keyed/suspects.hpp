// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <memory>

#include "bulwark/consensus/core/crash_policy.hpp"
#include "bulwark/consensus/key_control.hpp"

/// Helps those who repeat a call to a key to follow the crash_policy.
namespace bulwark::consensus {

/// Returns whether a request has failed just now because the node of its receiver was lost.
[[nodiscard]] bool is_node_loss(const caf::error& error);

[[nodiscard]] attempt_failure classify_failure(const caf::error& error);

/// Makes `id` the one suspect of this process, for as long as any result for it exists. Returns null if
/// another suspect is running.
[[nodiscard]] std::shared_ptr<const void> isolate_suspect(
    const std::shared_ptr<std::atomic<bool>>& runs_suspect, std::uint64_t id);

}  // namespace bulwark::consensus

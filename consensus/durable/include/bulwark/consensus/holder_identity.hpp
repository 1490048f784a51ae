// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

#include "bulwark/consensus/core/holder_ids.hpp"

// This header is internal and is not installed.

namespace bulwark::consensus {

/// Lets this process take over the leases of its predecessor at once. The process must hold that
/// data_directory::lock_identity() until it exits.
void set_process_lock_identity(std::string_view identity);

/// These call the process's holder_ids. All functions in this header are thread-safe.
[[nodiscard]] std::uint64_t next_holder_id();
[[nodiscard]] bool is_holder_of_dead_process(std::uint64_t id);

}  // namespace bulwark::consensus

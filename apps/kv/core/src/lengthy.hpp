// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

namespace bulwark::kv {

struct store_state;

/// Returns whether the batch may take more than some milliseconds. That is estimated from the sizes of its
/// arguments and of the values that they name, including inside a session or a transaction. The estimate only
/// selects a thread, so replicas may differ.
[[nodiscard]] bool is_lengthy_batch(const store_state& state, std::string_view payload);

/// Returns whether any of those commands runs a script.
[[nodiscard]] bool runs_script(std::string_view payload);

}  // namespace bulwark::kv

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>

#include "bulwark/kv/core/script_engine.hpp"

namespace bulwark::kv {

/// Creates a Lua 5.1 engine with the limits of docs/key-value.md#scripts. It reserves its address space
/// immediately, and throws std::system_error if that fails. If the host runs out of memory during a script,
/// the process terminates, because a replica that continued would diverge from the others.
[[nodiscard]] std::shared_ptr<script_engine> make_lua_engine();

}  // namespace bulwark::kv

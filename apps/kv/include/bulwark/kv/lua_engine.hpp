// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>

#include "bulwark/kv/core/script_engine.hpp"

namespace bulwark::kv {

/// Lua 5.1, with the limits of docs/key-value.md#scripts. It takes its memory when it is first used, and ends
/// the process if there is none: a replica that went on without would differ from the others.
[[nodiscard]] std::shared_ptr<script_engine> make_lua_engine();

}  // namespace bulwark::kv

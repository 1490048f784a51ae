// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// These functions access supervisors directly, so call them only between two turns in virtual time.
namespace bulwark::testkit::detail {

/// Returns the running actor at a path below `root`, or null.
[[nodiscard]] caf::actor find_child(caf::actor root, std::string_view path);

/// Lists the paths and states of all children below `root`, depth first.
[[nodiscard]] std::vector<std::pair<std::string, std::string>> child_states(const caf::actor& root);

/// Makes the actor exit ahead of its backlog, as if a handler had thrown.
void inject_crash(const caf::actor& victim, std::string_view reason);

}  // namespace bulwark::testkit::detail

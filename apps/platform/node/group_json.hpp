// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/consensus/core/configuration.hpp"
#include "bulwark/consensus/messages.hpp"

namespace bulwark::node {

/// {"ok": false, "error": TEXT}
nlohmann::json failure(const std::string& text);

/// For what strangers send: copying JSON recurses. No object if the text is none, or is nested too deeply.
nlohmann::json read_shallow(const std::string& text);

/// ["n1", "n2"]
nlohmann::json names_of(const std::vector<std::uint32_t>& nodes);

/// A change as it comes from the control socket: {"change": "replace", "node": "n2", "by": "n5"}. None if it
/// cannot be understood.
std::optional<consensus::change_group> to_change(const nlohmann::json& what);
/// Who would be in the group for the first time, or vote for the first time; 0 if nobody.
std::uint32_t newcomer_of(const consensus::change_group& change);
/// What became of it; "outcome" has it in words.
nlohmann::json to_json(consensus::change_outcome how);

}  // namespace bulwark::node

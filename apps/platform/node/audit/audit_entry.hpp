// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "node/operation_table.hpp"

namespace bulwark::node {

/// Records one administrative change. It is stored in the log, so fields may only be added.
struct audit_entry {
  std::string id{};  ///< An entry replaces a recent one with the same ID, unless its outcome is unknown.
  std::int64_t time_ms = 0;
  std::string who{}, via{}, node{}, action{};
  std::map<std::string, std::string> object{};
  /// This is "unknown", "done", "partly done", "failed" or "denied". With "withdrawn", nothing was done and
  /// the entry is removed.
  std::string outcome = "unknown";
  std::string error{};
  std::optional<std::uint32_t> local_user{};  ///< The audit actor turns this into `who`. It is not stored.
  bool is_only_check =
      false;  ///< The request precedes a change, so only its failure counts. Nor is this stored.

  /// Returns the entry with the outcome of this response.
  [[nodiscard]] audit_entry answered_by(const nlohmann::json& response) const;
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(audit_entry, id, time_ms, who, via, node, action, object,
                                                outcome, error)

/// Describes a request, unless it only reads or is a later step of a change. The result has no token, message
/// or value. The field "caller" names the user of the admin port or the dashboard.
[[nodiscard]] std::optional<audit_entry> describe_change(const admin_operation& operation,
                                                         const nlohmann::json& request, transport via);

/// Does the same for a request that its caller may not make. Such requests share one entry each minute.
[[nodiscard]] std::optional<audit_entry> describe_denial(const admin_operation& operation,
                                                         const nlohmann::json& request);

}  // namespace bulwark::node

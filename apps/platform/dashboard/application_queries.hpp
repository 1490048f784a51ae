// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>
#include <string_view>

/// Defines what the dashboard may read about the application through /query, and what needs a token.
namespace bulwark::node {

/// A read-only query. The browser supplies only its name and arguments, never the admin action.
struct application_query {
  std::string_view name;
  /// This admin service answers the query. If it is null, the control actors of all nodes do.
  const char* service = nullptr;
  /// Builds the admin request from the browser's arguments, which may have any type.
  nlohmann::json (*make_request)(const nlohmann::json& arguments) = nullptr;
  /// Selects the fields that the caller may see. A field that an admin service gains stays private until it
  /// is listed here.
  nlohmann::json (*select_fields)(const nlohmann::json& response, bool is_operator) = nullptr;
  bool needs_token = false;

  /// Converts an admin response or error for the browser.
  [[nodiscard]] nlohmann::json present(const nlohmann::json& response, bool is_operator) const;
};

/// Returns the query that the field "query" names, or null if there is none.
[[nodiscard]] const application_query* find_application_query(const nlohmann::json& arguments);

}  // namespace bulwark::node

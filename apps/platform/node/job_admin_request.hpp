// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "admin/job_admin_service_name.hpp"
#include "admin/json_fields.hpp"

namespace bulwark::node {

/// Wraps a request for an admin service in the operation `ask`, which every release understands.
[[nodiscard]] inline nlohmann::json wrap_admin_request(const char* service, const nlohmann::json& request) {
  return {{"do", "ask"}, {"service", service}, {"text", cluster::compact(request)}};
}

/// Returns the service's response, or the error of `ask` if the service has not responded.
[[nodiscard]] inline nlohmann::json unwrap_admin_response(const nlohmann::json& response) {
  const auto text = cluster::field<std::string>(response, "answer");
  return text ? cluster::parse_object(*text) : response;
}

}  // namespace bulwark::node

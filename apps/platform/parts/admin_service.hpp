// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <string>

#include "bulwark/actors/json_value.hpp"
#include "bulwark/actors/part_metrics.hpp"
#include "bulwark/consensus/application_part.hpp"

namespace bulwark {

/// The command waits a little longer than this.
inline constexpr duration admin_timeout = std::chrono::seconds{8};

/// Defines the service behind a component's command.
struct admin_service {
  std::string name;
  /// Answers a request of the command. It may throw json_mismatch.
  std::function<later<json_value>(const services&, const json_value& request)> answer;
  /// Each node calls this every few seconds, unless it is empty.
  std::function<later<std::vector<metric_sample>>(const services&)> collect_metrics{};
};

/// Returns this node's instance of the service.
[[nodiscard]] child admin_child(const admin_service& admin, const services& names);

/// Adds the service and its command to a component.
[[nodiscard]] application_part with_admin(application_part part, const admin_service& admin,
                                          program_command command);

/// Returns the trace ID of a traceparent, or null.
[[nodiscard]] json_value json_trace_id(const std::string& traceparent);

/// Returns the stable names of the keyed services among the states.
[[nodiscard]] std::vector<std::string> keyed_services_in(
    const std::vector<consensus::replicated_state>& states);

/// Formats a time in UTC as RFC 3339 does. The time 0 becomes null.
[[nodiscard]] json_value json_time(std::int64_t unix_time_ms);

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#include "admin_service.hpp"

#include <array>
#include <ctime>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "bulwark/parts/service.hpp"
#include "frontends/json_text.hpp"

namespace bulwark {

namespace {

constexpr duration metrics_period = std::chrono::seconds{2};

void keep_publishing(service_actor* self, const admin_service& admin, const services& names) {
  admin.collect_metrics(names)
      .within(admin_timeout)
      .start(self, [=](caf::expected<std::vector<metric_sample>> samples) {
        if (samples) publish_part_metrics(admin.name, std::move(*samples));
        detail::wait_then(self, metrics_period, [=] { keep_publishing(self, admin, names); });
      });
}

caf::behavior serve_admin(service_actor* self, const admin_service& admin, const services& names) {
  if (admin.collect_metrics) keep_publishing(self, admin, names);
  const auto dispatch = [=](const std::string& text) -> later<json_value> {
    try {
      return admin.answer(names, read_json(text));
    } catch (const json_mismatch& problem) {
      return caf::make_error(caf::sec::invalid_argument, std::string{problem.what()});
    }
  };
  const auto describe = [](const caf::error& cause) {
    return json_value{json_value::object{{"error", {error_sentence(cause)}}}};
  };
  return handlers(self, [=](const std::string& text) {
    return dispatch(text).within(admin_timeout).otherwise(describe).then([](const json_value& reply) {
      return json_text_of(reply);
    });
  });
}

}  // namespace

child admin_child(const admin_service& admin, const services& names) {
  return service(admin.name, serve_admin, admin).children(names).front();
}

application_part with_admin(application_part part, const admin_service& admin, program_command command) {
  part.children = [own_children = part.children, admin](const services& names) {
    auto children = own_children ? own_children(names) : std::vector<child>{};
    children.push_back(admin_child(admin, names));
    return children;
  };
  part.commands.push_back(std::move(command));
  return part;
}

json_value json_trace_id(const std::string& traceparent) {
  const auto trace = request_tracing::parse_traceparent(traceparent);
  if (!trace) return {};
  return {trace.trace_id()};
}

std::vector<std::string> keyed_services_in(const std::vector<consensus::replicated_state>& states) {
  const auto prefix = consensus::keys::state_name({});
  std::vector<std::string> keyed_services;
  for (const auto& state : states)
    if (state.name.starts_with(prefix)) keyed_services.push_back(state.name.substr(prefix.size()));
  return keyed_services;
}

json_value json_time(std::int64_t unix_time_ms) {
  if (unix_time_ms == 0) return {};
  return as_json(std::chrono::sys_seconds{std::chrono::seconds{unix_time_ms / 1000}});
}

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/reminder_admin.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "admin/job_admin_service_name.hpp"
#include "admin_service.hpp"
#include "bulwark/actors/ask.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "bulwark/jobs_command.hpp"

namespace bulwark {
namespace {

namespace keys = consensus::keys;

struct reminder_request {
  std::string action{};
  std::string service{};
  std::string key{};
  std::string name{};
};
BULWARK_FIELDS(reminder_request)

later<json_value> list_reminders(const services& names, const std::vector<std::string>& keyed_services) {
  std::vector<later<keys::dead_reminder_page>> queries;
  queries.reserve(keyed_services.size());
  for (const auto& name : keyed_services)
    queries.push_back(ask(names.own_state(keys::state_name(name)), admin_timeout, keys::list_dead_reminders{})
                          .reads_only());
  return when_all(std::move(queries))
      .then([keyed_services](const std::vector<keys::dead_reminder_page>& pages) {
        json_value::list rows;
        for (std::size_t index = 0; index < pages.size(); ++index)
          for (const auto& [key, name, since_ms] : pages[index].reminders)
            rows.push_back({json_value::object{{"service", {keyed_services[index]}},
                                               {"key", {key}},
                                               {"name", {name}},
                                               {"since_ms", {since_ms}}}});
        return json_value{json_value::object{{"reminders", {std::move(rows)}}}};
      });
}

later<json_value> change_reminder(const services& names, const reminder_request& request) {
  const auto table = names.own_state(keys::state_name(request.service));
  if (!table)
    return caf::make_error(caf::sec::invalid_argument,
                           "there is no keyed service \"" + request.service + '"');
  const auto change = [=](const keys::dead_reminder_page& page) -> later<bool> {
    if (page.reminders.empty() || page.reminders.front().key != request.key ||
        page.reminders.front().name != request.name)
      return caf::make_error(
          caf::sec::invalid_argument,
          "the key \"" + request.key + "\" has no dead-lettered reminder \"" + request.name + '"');
    auto erase = ask(table, admin_timeout, keys::delete_dead_reminder{request.key, request.name});
    if (request.action == "delete") return erase;
    // In this order, an interruption loses no reminder.
    return ask(names.keyed(request.service)[request.key], admin_timeout,
               consensus::key_control::revive_reminder{request.name})
        .then([erase] { return erase; });
  };
  return ask(table, admin_timeout, keys::list_dead_reminders{request.key, request.name})
      .reads_only()
      .then(change)
      .then([](bool) {
        return json_value{json_value::object{{"changed", as_json(1)}}};
      });
}

}  // namespace

application_part reminder_admin(const std::vector<consensus::replicated_state>& states) {
  const auto keyed_services = keyed_services_in(states);
  if (keyed_services.empty()) return {};
  const auto answer = [keyed_services](const services& names, const json_value& body) {
    const auto request = from_json<reminder_request>(body);
    if (request.action == "list") return list_reminders(names, keyed_services);
    if (request.action == "retry" || request.action == "delete") return change_reminder(names, request);
    throw json_mismatch{"action", "expected list, retry or delete"};
  };
  return with_admin(
      {}, {reminder_admin_name, answer},
      {"reminders", "List, retry or delete reminders that crashed their nodes", run_reminders_command});
}

}  // namespace bulwark

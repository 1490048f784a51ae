// SPDX-License-Identifier: BSD-3-Clause
#include "outbox_admin.hpp"

#include <charconv>

#include "admin/job_admin_service_name.hpp"
#include "admin_service.hpp"
#include "bulwark/consensus/finalized_feature.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "bulwark/jobs_command.hpp"
#include "stored_value_json.hpp"

namespace bulwark {

namespace {

using consensus::dead_letters::outbox_action;
using consensus::keys::outbox_position;
using consensus::keys::outgoing_kind;

struct outbox_request {
  std::string action{}, service{}, key{}, id{};
  bool only_dead_letters = false;
};
BULWARK_FIELDS(outbox_request)

/// A host's serial numbers begin at a random value, so this is unique within an outbox.
std::string message_id(const outbox_position& position) {
  return std::to_string(position.token) + '-' + std::to_string(position.serial);
}

outbox_position position_in(const std::string& id) {
  outbox_position position;
  const auto* const end = id.data() + id.size();
  const auto* const dash = std::from_chars(id.data(), end, position.token).ptr;
  if (dash != end) std::from_chars(dash + 1, end, position.serial);
  if (message_id(position) != id)
    throw json_mismatch{"id", "expected the ID of a message that `outbox` lists"};
  return position;
}

std::string receiver_of(const consensus::key_listing::next_message& message) {
  if (message.kind == outgoing_kind::job) return "job " + message.key;
  if (message.kind == outgoing_kind::publication) return "topic " + message.key;
  return message.service + '/' + message.key;
}

json_value describe_message(const std::string& service, const std::string& key,
                            const consensus::key_listing::next_message& message) {
  const bool shows_value = message.kind == outgoing_kind::message && !message.value.form.empty() &&
                           !message.service.starts_with("bulwark.");
  return {
      json_value::object{{"service", {service}},
                         {"key", {key}},
                         {"id", {message_id(message.position)}},
                         {"receiver", {receiver_of(message)}},
                         {"type", {message.kind == outgoing_kind::commit ? "commit" : message.type}},
                         {"state", {std::string{message.dead_since_ms != 0 ? "dead-lettered" : "pending"}}},
                         {"dead_since", json_time(message.dead_since_ms)},
                         {"behind", as_json(message.followers)},
                         {"value", shows_value ? stored_value_as_json(message.value) : json_value{}}}};
}

/// Dead letters get a query of their own, so that a backlog elsewhere does not hide them.
later<json_value::list> list_messages(const services& names, const std::string& service, bool wants_dead) {
  using namespace consensus::key_listing;
  const auto describe = [service, wants_dead](const key_page& page) {
    json_value::list rows;
    for (const auto& listed : page.keys)
      for (const auto& message : listed.next_messages)
        if ((message.dead_since_ms != 0) == wants_dead)
          rows.push_back(describe_message(service, listed.key, message));
    return rows;
  };
  const list_keys query{.count = 250, .with_messages = true, .only_dead_letters = wants_dead};
  return ask(names.own_state(consensus::keys::state_name(service)), admin_timeout, query)
      .then(describe)
      .reads_only();
}

later<json_value> list_outboxes(const services& names, const std::vector<std::string>& keyed_services,
                                bool only_dead_letters) {
  std::vector<later<json_value::list>> queries;
  for (const bool wants_dead : {true, false})
    for (const auto& service : keyed_services)
      if (wants_dead || !only_dead_letters) queries.push_back(list_messages(names, service, wants_dead));
  return when_all(std::move(queries)).then([](const std::vector<json_value::list>& lists) {
    json_value::list rows;
    for (const auto& list : lists) rows.insert(rows.end(), list.begin(), list.end());
    return json_value{json_value::object{{"messages", {std::move(rows)}}}};
  });
}

later<json_value> steer_message(const services& names, const outbox_request& request, outbox_action action) {
  if (!names.own_state(consensus::keys::state_name(request.service)))
    throw json_mismatch{"service", "there is no keyed service \"" + request.service + '"'};
  const auto report = [request, action](std::uint64_t changed) -> later<json_value> {
    if (changed > 0) return json_value{json_value::object{{"changed", {changed}}}};
    auto problem = "the outbox of \"" + request.key + "\" has no message " + request.id;
    if (action != outbox_action::retry) problem += ", or a transaction or a workflow depends on it";
    return caf::make_error(caf::sec::invalid_argument, problem);
  };
  return ask(names.keyed(request.service)[request.key], admin_timeout,
             consensus::dead_letters::steer_outbox{action, position_in(request.id)})
      .then(report);
}

later<json_value> administer_outboxes(const services& names, const std::vector<std::string>& keyed_services,
                                      const outbox_request& request) {
  if (request.action == "list") return list_outboxes(names, keyed_services, request.only_dead_letters);
  if (request.action == "retry") return steer_message(names, request, outbox_action::retry);
  if (request.action == "discard") return steer_message(names, request, outbox_action::discard);
  if (request.action == "discard_all") return steer_message(names, request, outbox_action::discard_all);
  throw json_mismatch{"action", "expected list, retry, discard or discard_all"};
}

}  // namespace

application_part outbox_admin(const std::vector<consensus::replicated_state>& states) {
  const auto keyed_services = keyed_services_in(states);
  if (keyed_services.empty()) return {};
  const auto answer = [keyed_services](const services& names, const json_value& body) {
    return consensus::require_finalized("the command `outbox`")
        .then([task = administer_outboxes(names, keyed_services, from_json<outbox_request>(body))] {
          return task;
        });
  };
  return with_admin({}, {outbox_admin_name, answer},
                    {"outbox", "List, retry or discard undelivered outbox messages", run_outbox_command});
}

}  // namespace bulwark

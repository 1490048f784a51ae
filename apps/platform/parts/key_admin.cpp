// SPDX-License-Identifier: BSD-3-Clause
#include "key_admin.hpp"

#include "admin/job_admin_service_name.hpp"
#include "admin_service.hpp"
#include "bulwark/consensus/key_scan.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "bulwark/jobs_command.hpp"
#include "keys/data_admin.hpp"
#include "stored_value_json.hpp"

namespace bulwark {

namespace {

using consensus::key_scan::scan_reply;

struct key_request {
  std::string action{}, service{}, key{}, prefix{}, after{};
  std::uint32_t limit = 100;
};
BULWARK_FIELDS(key_request)

/// Deleting one of these keys would break the guarantees of transactions, workflows or schedules.
bool is_internal_service(const std::string& name) { return name.starts_with("bulwark."); }

later<json_value> count_keys(const services& names, const std::vector<std::string>& keyed_services) {
  std::vector<later<json_value>> rows;
  for (const auto& name : keyed_services) {
    const auto describe = [name](const consensus::keys::shares& counted) {
      std::uint64_t total = 0;
      for (const auto& host : counted.hosts) total += host.keys;
      return json_value{
          json_value::object{{"service", {name}}, {"keys", {total}}, {"bytes", {counted.bytes}}}};
    };
    rows.push_back(
        ask(names.own_state(consensus::keys::state_name(name)), admin_timeout, consensus::keys::count{})
            .then(describe)
            .reads_only());
  }
  return when_all(std::move(rows)).then([](const json_value::list& list) {
    return json_value{json_value::object{{"services", {list}}}};
  });
}

json_value describe_page(const scan_reply& page) {
  json_value::list rows;
  for (const auto& found : page.keys)
    rows.push_back({json_value::object{{"key", {found.key}}, {"bytes", as_json(found.state.bytes.size())}}});
  return {json_value::object{{"keys", {std::move(rows)}}, {"next", {page.next}}}};
}

json_value describe_stored_key(const consensus::key_scan::scanned_key& found, json_value::list collections) {
  json_value::list reminders;
  for (const auto& pending : found.reminders)
    reminders.push_back({json_value::object{{"name", {pending.name}}, {"due", json_time(pending.due_ms)}}});
  return {json_value::object{{"key", {found.key}},
                             {"bytes", as_json(found.state.bytes.size())},
                             {"state", stored_value_as_json(found.state)},
                             {"reminders", {std::move(reminders)}},
                             {"collections", {std::move(collections)}}}};
}

later<json_value> administer_keys(const services& names, const key_request& request) {
  if (is_internal_service(request.service))
    throw json_mismatch{"service", "it belongs to bulwark; `keys` lists those of the application"};
  if (request.action == "list")
    return detail::scan_packed(names, request.service, {request.prefix, request.after, request.limit}, false)
        .then(describe_page);
  if (request.action != "show" && request.action != "delete")
    throw json_mismatch{"action", "expected services, list, show, delete, find, count, indexes or verify"};
  // The scan succeeds only once every node knows it, so the key's host also knows how to delete.
  return detail::scan_packed(names, request.service, {.prefix = request.key, .limit = 1}, false)
      .then([=](const scan_reply& page) -> later<json_value> {
        if (page.keys.empty() || page.keys.front().key != request.key)
          return caf::make_error(
              caf::sec::invalid_argument,
              "the service " + request.service + " stores nothing for the key \"" + request.key + '"');
        if (request.action == "show")
          return describe_collections(names, request.service, request.key)
              .then(std::bind_front(describe_stored_key, page.keys.front()));
        return ask(names.keyed(request.service)[request.key], admin_timeout, consensus::key_scan::erase_key{})
            .then([](bool has_changed) {
              return json_value{json_value::object{{"changed", as_json(int{has_changed})}}};
            });
      });
}

}  // namespace

application_part key_admin(const std::vector<consensus::replicated_state>& states) {
  auto keyed_services = keyed_services_in(states);
  std::erase_if(keyed_services, is_internal_service);
  if (keyed_services.empty()) return {};
  const auto answer = [keyed_services](const services& names, const json_value& body) {
    if (auto reply = administer_key_data(names, body)) return *std::move(reply);
    const auto request = from_json<key_request>(body);
    return request.action == "services" ? count_keys(names, keyed_services) : administer_keys(names, request);
  };
  return with_admin(
      {}, {key_admin_name, answer},
      {"keys", "List, find, show, delete, export or import the keys of keyed services", run_keys_command});
}

}  // namespace bulwark

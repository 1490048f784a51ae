// SPDX-License-Identifier: BSD-3-Clause
#include <boost/algorithm/string/replace.hpp>

#include "bulwark/actors/error_marks.hpp"
#include "bulwark/consensus/signal_wait.hpp"
#include "bulwark/parts/durable_workflows.hpp"
#include "bulwark/parts/rest.hpp"
#include "frontends/query_numbers.hpp"

namespace bulwark {

namespace {

duration wait_in_query(const http_call& call) {
  return std::chrono::milliseconds{number_in_query(call, "wait_ms", 0, 5000)};
}

/// A route must not reveal or signal workflows of a kind that is not offered.
later<workflow_record> only_of_kind(const later<workflow_record>& found, const std::string& kind) {
  return found
      .then([kind](workflow_record record) -> caf::expected<workflow_record> {
        if (detail::is_job_of_kind(record.kind, kind)) return record;
        return caf::make_error(workflow_error::no_such_workflow,
                               std::string{"this is a workflow of another kind"});
      })
      .reads_only();
}

json_value status_schema_of(const detail::workflow_types& types) {
  const auto text = json_schema<std::string>();
  const json_value::object fields{
      {"id", text}, {"state", text}, {"problem", text}, {"result", types.result.schema()}};
  return detail::schema_with("object", {{"properties", {fields}}});
}

/// A reason begins with bulwark's own words. Exceptions follow a colon, and names with keys are in quotes.
std::string pause_summary_for_client(const std::string& reason) {
  const auto summary = reason.substr(0, std::min(reason.find(": "), reason.find("; ")));
  return "the workflow is paused" + (summary.contains('"') ? "" : ": " + summary);
}

std::string workflow_problem_for_client(const workflow_record& record) {
  const std::string advice = "; an operator can see why with `workflows show`";
  if (!record.pause_reason.empty()) return pause_summary_for_client(record.pause_reason) + advice;
  if (has_internal_problem(record) || detail::quotes_internal_error(record.problem))
    return "the workflow has failed within the server" + advice;
  auto problem = record.problem;
  for (const auto& entry : record.journal)  // The name of a call contains a key, which may be another user's.
    if (entry.kind == consensus::workflows::entry_kind::call)
      boost::replace_all(problem, entry.name, entry.name.substr(0, entry.name.find('/')));
  return problem;
}

later<json_value> describe_by_http(const workflow_client& client, const detail::workflow_types& types,
                                   const http_call& call) {
  const auto describe = [id = call.key, write = types.result.write,
                         style = call.style](const workflow_record& record) -> caf::expected<json_value> {
    json_value::object fields{{"id", {id}},
                              {"state", {std::string{to_string(record.state)}}},
                              {"problem", {workflow_problem_for_client(record)}}};
    try {
      if (record.state == workflow_state::completed)
        fields.push_back({"result", style.apply([&] { return write(record.result); })});
    } catch (const std::runtime_error& problem) {
      return caf::make_error(caf::sec::unexpected_response, std::string{problem.what()});
    }
    return json_value{std::move(fields)};
  };
  return only_of_kind(client.status(call.key, wait_in_query(call)), types.input.name).then(describe);
}

}  // namespace

std::vector<http_route> detail::workflow_routes(const services& names, const workflow_types& types) {
  const workflow_client client{names};
  const auto& kind = types.input.name;
  const auto path = "/workflows/" + kind + "/{key}";
  const auto status_schema = status_schema_of(types);
  const auto show = [client, types](const http_call& call) { return describe_by_http(client, types, call); };
  const auto start = [client, input = types.input, show](const http_call& call) {
    const auto value = call.style.apply([&] { return input.read(call.body); });
    return client.start_packed(call.key, input.name, value).then([status = show(call)](bool) {
      return status;
    });
  };
  std::vector<http_route> routes{
      {"POST", path, types.input.schema(), status_schema, {"wait_ms"}, true, start},
      {"GET", path, {}, status_schema, {"wait_ms"}, false, show}};
  for (const auto& signal : types.signals) {
    const auto send = [client, kind, signal](const http_call& call) {
      const auto value = call.style.apply([&] { return signal.read(call.body); });
      auto delivery = client.signal_packed(call.key, signal.name, value, call.idempotency_key);
      const auto wait = std::max(wait_in_query(call), consensus::workflows::signal_wait_min);
      return only_of_kind(client.await_start(call.key, wait), kind)
          .then([delivery](const workflow_record&) { return delivery; })
          .then([] { return as_json(done{}); });
    };
    routes.push_back(
        {"POST", path + '/' + signal.name, signal.schema(), json_schema<done>(), {"wait_ms"}, true, send});
  }
  return unscoped("/workflows/" + kind, std::move(routes));
}

rest::endpoint detail::workflow_endpoint(const std::string& pattern, const std::string& id,
                                         const workflow_types& types, workflow_route selected) {
  const auto make_handler = [=](const services& names) -> rest::endpoint::handler {
    return [id, route = workflow_routes(names, types).at(static_cast<std::size_t>(selected))](
               rest::request call) {
      call.key = call.expand(id);
      return route.call(call).then(
          [](const json_value& result) { return rest::internal::json_response(result); });
    };
  };
  rest::endpoint::definition defined{.pattern = pattern, .make_handler = make_handler, .receiver = id};
  if (selected == workflow_route::first_signal) {
    defined.message_schema = types.signals.front().schema;
    defined.answer_schema = [] { return json_schema<done>(); };
  } else {
    if (selected == workflow_route::start) defined.message_schema = types.input.schema;
    defined.answer_schema = [types] { return status_schema_of(types); };
  }
  defined.resource = "/workflows/" + types.input.name;
  defined.query_names = {"wait_ms"};
  return rest::endpoint{std::move(defined)}.deduplicates();
}

}  // namespace bulwark

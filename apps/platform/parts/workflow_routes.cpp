// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/durable_workflows.hpp"
#include "frontends/query_numbers.hpp"

namespace bulwark {

namespace {

duration wait_in_query(const http_call& call) {
  return std::chrono::milliseconds{number_in_query(call, "wait_ms", 0, 5000)};
}

/// A route must not reveal or signal workflows of a kind that is not offered.
later<workflow_record> find_of_kind(const workflow_client& client, const std::string& kind,
                                    const std::string& id, duration wait) {
  return client.status(id, wait)
      .then([kind](workflow_record record) -> caf::expected<workflow_record> {
        if (detail::is_job_of_kind(record.kind, kind)) return record;
        return caf::make_error(workflow_error::no_such_workflow,
                               std::string{"this is a workflow of another kind"});
      })
      .reads_only();
}

later<json_value> describe_by_http(const workflow_client& client, const detail::workflow_types& types,
                                   const http_call& call) {
  const auto describe = [id = call.key, write = types.result.write](
                            const workflow_record& record) -> caf::expected<json_value> {
    json_value::object fields{
        {"id", {id}},
        {"state", {std::string{to_string(record.state)}}},
        {"problem", {record.pause_reason.empty() ? record.problem : record.pause_reason}}};
    try {
      if (record.state == workflow_state::completed) fields.push_back({"result", write(record.result)});
    } catch (const std::runtime_error& problem) {
      return caf::make_error(caf::sec::unexpected_response, std::string{problem.what()});
    }
    return json_value{std::move(fields)};
  };
  return find_of_kind(client, types.input.name, call.key, wait_in_query(call)).then(describe);
}

}  // namespace

std::vector<http_route> detail::workflow_routes(const services& names, const workflow_types& types) {
  const workflow_client client{names};
  const auto& kind = types.input.name;
  const auto path = "/workflows/" + kind + "/{key}";
  const auto text = json_schema<std::string>();
  const auto status_schema = schema_with(
      "object",
      {{"properties",
        {json_value::object{
            {"id", text}, {"state", text}, {"problem", text}, {"result", types.result.schema()}}}}});
  const auto show = [client, types](const http_call& call) { return describe_by_http(client, types, call); };
  const auto start = [client, input = types.input, show](const http_call& call) {
    return client.start_packed(call.key, input.name, input.read(call.body)).then([status = show(call)](bool) {
      return status;
    });
  };
  std::vector<http_route> routes{
      {"POST", path, types.input.schema(), status_schema, {"wait_ms"}, true, start},
      {"GET", path, {}, status_schema, {"wait_ms"}, false, show}};
  for (const auto& signal : types.signals) {
    const auto send = [client, kind, signal](const http_call& call) {
      auto delivery =
          client.signal_packed(call.key, signal.name, signal.read(call.body), call.idempotency_key);
      return find_of_kind(client, kind, call.key, {})
          .then([delivery](const workflow_record&) { return delivery; })
          .then([] { return as_json(done{}); });
    };
    routes.push_back(
        {"POST", path + '/' + signal.name, signal.schema(), json_schema<done>(), {}, true, send});
  }
  return routes;
}

}  // namespace bulwark

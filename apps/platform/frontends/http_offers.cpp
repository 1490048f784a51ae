// SPDX-License-Identifier: BSD-3-Clause
#include <charconv>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/parts/http_front.hpp"
#include "query_numbers.hpp"
#include "routing/offer_scopes.hpp"

namespace bulwark {

std::int64_t number_in_query(const http_call& call, const std::string& name, std::int64_t minimum,
                             std::int64_t maximum) {
  const auto found = call.query.find(name);
  if (found == call.query.end()) return 0;
  const auto& text = found->second;
  std::int64_t number = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (code == std::errc{} && end == text.data() + text.size() && number >= minimum && number <= maximum)
    return number;
  throw json_mismatch{
      name, "expected a whole number, " + std::to_string(minimum) + " to " + std::to_string(maximum)};
}

void describe_number_parameters(http_route& route) {
  for (const auto& name : route.query_names)
    if (name.ends_with("_ms") || name == "priority")
      route.parameters.push_back({name, "query", detail::schema_with("integer")});
}

namespace {

std::string random_job_id() {
  std::string id;
  while (id.size() < 32)
    for (std::uint64_t bits = random_bits(), left = 16; left > 0; --left, bits >>= 4)
      id += "0123456789abcdef"[bits & 15];
  return id;
}

constexpr std::int64_t century_ms = 100LL * 366 * 24 * 3600 * 1000;

later<json_value> submit_by_http(const job_queue& queue, const detail::job_in_json& kind,
                                 const http_call& call) {
  using std::chrono::milliseconds;
  const bool is_scoped = call.scope == route_scope::caller;
  auto id = call.idempotency_key;
  if (id.empty()) id = (is_scoped ? fronts::user_prefix(call.identity) : "") + random_job_id();
  const submit_options options{
      .after = milliseconds{number_in_query(call, "after_ms", 0, century_ms)},
      .every = milliseconds{number_in_query(call, "every_ms", 0, century_ms)},
      .priority = static_cast<std::int32_t>(number_in_query(call, "priority", INT32_MIN, INT32_MAX))};
  if (is_scoped && (options.every != duration::zero() || options.priority > 0))
    return refuse(403, "the caller is not allowed to submit recurring jobs or to raise their priority");
  const auto input = call.style.apply([&] { return kind.read_input(call.body); });
  return queue.submit_packed(id, kind.kind, input, options).then([id](bool is_new) {
    return json_value{json_value::object{{"id", {id}}, {"is_new", {is_new}}}};
  });
}

/// The frontend puts a prefix before each user's idempotency keys, so a user may know a job by either name.
later<std::string> job_id_for(const job_queue& queue, const http_call& call) {
  if (call.identity.empty()) return call.key;
  const auto prefix = fronts::user_prefix(call.identity);
  if (call.key.starts_with(prefix)) return call.key;
  const auto own_id = prefix + call.key;
  if (call.scope == route_scope::caller ||
      (call.scope == route_scope::unscoped && fronts::has_scope_prefix(call.key)))
    return own_id;
  return queue.find(own_id)
      .then([](const consensus::jobs::job& found) { return found.id; })
      .otherwise([id = call.key](const caf::error& cause) -> later<std::string> {
        if (outcome_of(cause) == request_outcome::refused) return id;
        return cause;
      })
      .reads_only();
}

/// The text of an exception or an error follows its type and a colon.
std::string job_problem_for_client(const std::string& problem) {
  if (!problem.contains(": ")) return problem;
  return "the last attempt has failed; an operator can see why with `jobs show`";
}

later<json_value> show_by_http(const job_queue& queue, const detail::job_in_json& kind, const std::string& id,
                               duration wait, json_style style) {
  const auto describe = [name = kind.kind, write = kind.write_output,
                         style](const consensus::jobs::job& job) -> caf::expected<json_value> {
    if (!detail::is_job_of_kind(job.kind, name))
      return caf::make_error(job_error::no_such_job, std::string{"this is a job of another kind"});
    json_value::object fields{{"id", {job.id}},
                              {"state", {std::string{to_string(job.state)}}},
                              {"tries", as_json(job.tries)},
                              {"problem", {job_problem_for_client(job.problem)}}};
    try {
      if (job.state == consensus::jobs::job_state::done)
        fields.push_back({"result", style.apply([&] { return write(job.output); })});
    } catch (const std::runtime_error& error) {
      return caf::make_error(caf::sec::unexpected_response, std::string{error.what()});
    }
    return json_value{std::move(fields)};
  };
  auto current_state = queue.find(id).then(describe);
  if (wait == wait.zero()) return current_state;
  return queue.packed_result(id, kind.kind, wait)
      .otherwise([](const caf::error&) { return packed{}; })
      .reads_only()
      .then([current_state](const packed&) { return current_state; });
}

}  // namespace

std::vector<http_route> detail::unscoped(const std::string& resource, std::vector<http_route> routes) {
  for (auto& route : routes) {
    route.access = {route_scope::unscoped, resource};
    describe_number_parameters(route);
  }
  return routes;
}

caf::actor detail::offered(const caf::expected<caf::actor>& found, const std::string& name) {
  if (!found)
    throw std::invalid_argument{"\"" + name + "\" cannot be offered: " + error_sentence(found.error())};
  return *found;
}

later<consensus::once::kept_answer> detail::call_key_once(const keyed_ref& keys, std::string_view key,
                                                          const http_call& call, caf::message content) {
  return ask_key(keys, key, offer_limit,
                 consensus::once::named_call{call.idempotency_key, std::move(content)});
}

caf::actor detail::offered_router(const services& names, const std::string& name) {
  auto routing = patient_router();
  routing.policy.kind = routing_kind::least_loaded;
  routing.remote_weight = 0.25;  // A round trip to another node costs more than most handlers.
  return offered(names.router(name, routing), name);
}

std::vector<http_route> detail::job_routes(const job_queue& queue, const job_in_json& kind) {
  const auto object_schema_of = [](json_value::object fields) {
    return schema_with("object", {{"properties", {std::move(fields)}}});
  };
  const auto text = json_schema<std::string>();
  const auto show = [queue, kind](const http_call& call) {
    const std::chrono::milliseconds wait{number_in_query(call, "wait_ms", 0, 5000)};
    return job_id_for(queue, call).then([queue, kind, wait, style = call.style](const std::string& id) {
      return show_by_http(queue, kind, id, wait, style);
    });
  };
  std::vector<http_route> routes{
      {.path = "/jobs/" + kind.kind,
       .request_schema = kind.input_schema,
       .answer_schema = object_schema_of({{"id", text}, {"is_new", json_schema<bool>()}}),
       .query_names = {"after_ms", "every_ms", "priority"},
       .takes_idempotency_key = true,
       .call = [queue, kind](const http_call& call) { return submit_by_http(queue, kind, call); }},
      {.method = "GET",
       .path = "/jobs/" + kind.kind + "/{key}",
       .answer_schema = object_schema_of({{"id", text},
                                          {"state", text},
                                          {"tries", json_schema<std::uint32_t>()},
                                          {"problem", text},
                                          {"result", kind.output_schema}}),
       .query_names = {"wait_ms"},
       .call = show}};
  return unscoped("/jobs/" + kind.kind, std::move(routes));
}

}  // namespace bulwark

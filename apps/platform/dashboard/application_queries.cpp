// SPDX-License-Identifier: BSD-3-Clause
#include "application_queries.hpp"

#include <array>
#include <initializer_list>
#include <string>

#include "admin/job_admin_service_name.hpp"
#include "admin/json_fields.hpp"
#include "node/group_json.hpp"

namespace bulwark::node {

namespace {

using cluster::field_or_null;
using nlohmann::json;
using field_names = std::initializer_list<const char*>;

constexpr unsigned rows_per_page = 20;

std::string text_or_empty(const json& object, const char* name) {
  return cluster::field<std::string>(object, name).value_or("");
}

// -- requests

json selected_states(const json& arguments) {
  const auto state = text_or_empty(arguments, "state");
  return state.empty() ? json::array() : json::array({state});
}

json job_list_request(const json& arguments) {
  return {{"what", "list"},
          {"whom", text_or_empty(arguments, "kind")},
          {"states", selected_states(arguments)},
          {"after", text_or_empty(arguments, "after")},
          {"count", rows_per_page}};
}

json job_details_request(const json& arguments) {
  return {{"what", "show"}, {"whom", text_or_empty(arguments, "id")}};
}

json workflow_counts_request(const json& /*arguments*/) { return {{"action", "count"}}; }

json workflow_list_request(const json& arguments) {
  return {{"action", "list"},
          {"states", selected_states(arguments)},
          {"id", text_or_empty(arguments, "after")},
          {"limit", rows_per_page}};
}

json workflow_search_request(const json& arguments) {
  const auto tag = text_or_empty(arguments, "tag");
  return {{"action", "find"},
          {"states", selected_states(arguments)},
          {"kind", text_or_empty(arguments, "kind")},
          {"tags", tag.empty() ? json::array() : json::array({tag})},
          {"newer_than_s", cluster::field<std::uint32_t>(arguments, "newer_than_s").value_or(0)},
          {"after", text_or_empty(arguments, "after")},
          {"limit", rows_per_page}};
}

json workflow_details_request(const json& arguments) {
  return {{"action", "show"}, {"id", text_or_empty(arguments, "id")}};
}

json schedule_list_request(const json& /*arguments*/) { return json::object(); }

json key_counts_request(const json& /*arguments*/) { return {{"action", "services"}}; }

json key_list_request(const json& arguments) {
  return {{"action", "list"},
          {"service", text_or_empty(arguments, "service")},
          {"prefix", text_or_empty(arguments, "prefix")},
          {"after", text_or_empty(arguments, "after")},
          {"limit", rows_per_page}};
}

json key_search_request(const json& arguments) {
  const auto& conditions = field_or_null(arguments, "conditions");
  return {{"action", "find"},
          {"service", text_or_empty(arguments, "service")},
          {"conditions", conditions.is_null() ? json::array() : conditions},
          {"after", text_or_empty(arguments, "after")},
          {"limit", rows_per_page}};
}

json index_list_request(const json& arguments) {
  return {{"action", "indexes"}, {"service", text_or_empty(arguments, "service")}};
}

json key_details_request(const json& arguments) {
  return {{"action", "show"},
          {"service", text_or_empty(arguments, "service")},
          {"key", text_or_empty(arguments, "id")}};
}

json request_totals_request(const json& /*arguments*/) { return {{"do", "application_metrics"}}; }

json trace_list_request(const json& /*arguments*/) { return {{"do", "traces"}}; }

json trace_details_request(const json& arguments) {
  return {{"do", "traces"}, {"trace", text_or_empty(arguments, "id")}};
}

// -- responses

json copy_fields(const json& object, field_names names) {
  auto copy = json::object();
  for (const auto* name : names)
    if (object.contains(name)) copy[name] = object.at(name);
  return copy;
}

json copy_rows(const json& object, const char* list, field_names names) {
  auto rows = json::array();
  for (const auto& row : field_or_null(object, list)) rows.push_back(copy_fields(row, names));
  return rows;
}

/// Users' values are sent as text, because JavaScript would round their 64-bit integers.
json formatted_value(const json& object, const char* name) {
  const auto& value = field_or_null(object, name);
  if (value.is_null()) return nullptr;
  return value.dump(2, ' ', false, json::error_handler_t::replace);
}

/// A workflow's call is named SERVICE/KEY/MESSAGE, and the key may contain slashes.
std::string call_without_key(const std::string& name) {
  const auto first_slash = name.find('/');
  if (first_slash == std::string::npos) return name;
  return name.substr(0, first_slash) + "/*" + name.substr(name.rfind('/'));
}

json job_row_fields(const json& job) {
  return copy_fields(job, {"id", "kind", "state", "tries", "priority", "due_ms", "every_ms", "node",
                           "problem", "attempts", "trace"});
}

json job_list_fields(const json& response, bool /*is_operator*/) {
  auto rows = json::array();
  for (const auto& job : field_or_null(response, "jobs")) rows.push_back(job_row_fields(job));
  return {{"rows", rows}, {"next", text_or_empty(response, "next")}};
}

json job_details_fields(const json& response, bool is_operator) {
  const auto& job = field_or_null(response, "job");
  auto fields = job_row_fields(job);
  if (is_operator) {
    fields["input"] = formatted_value(job, "job");
    fields["result"] = formatted_value(job, "result");
  }
  return fields;
}

json workflow_counts_fields(const json& response, bool /*is_operator*/) {
  return {{"states", copy_rows(response, "states", {"state", "workflows"})}};
}

/// The error and the tags of a workflow need a token, because they may name keys and users.
json workflow_row_fields(const json& workflow, bool is_operator) {
  auto fields = copy_fields(workflow, {"id", "kind", "state", "started", "at", "parent", "trace",
                                       "waiting_signals", "compensations_left", "can_resume"});
  if (is_operator) fields["problem"] = text_or_empty(workflow, "problem");
  if (is_operator) fields["tags"] = field_or_null(workflow, "tags");
  if (const auto position = text_or_empty(workflow, "at"); !is_operator && position.starts_with("call "))
    fields["at"] = call_without_key(position);
  return fields;
}

json workflow_list_fields(const json& response, bool is_operator) {
  auto rows = json::array();
  for (const auto& workflow : field_or_null(response, "workflows"))
    rows.push_back(workflow_row_fields(workflow, is_operator));
  const bool has_more = cluster::field<bool>(response, "has_more").value_or(false) && !rows.empty();
  return {{"rows", rows},
          {"next", has_more ? text_or_empty(rows.back(), "id") : text_or_empty(response, "next")}};
}

json workflow_details_fields(const json& response, bool is_operator) {
  auto fields = workflow_row_fields(response, is_operator);
  fields["steps"] = copy_rows(response, "steps",
                              {"entry", "kind", "name", "state", "failures", "due", "problem", "started",
                               "took_ms", "is_compensation", "task"});
  if (is_operator) {
    fields["input"] = formatted_value(response, "input");
    fields["result"] = formatted_value(response, "result");
    return fields;
  }
  for (auto& step : fields["steps"]) {
    step.erase("problem");
    if (text_or_empty(step, "kind") == "call") step["name"] = call_without_key(text_or_empty(step, "name"));
  }
  return fields;
}

json schedule_list_fields(const json& response, bool /*is_operator*/) {
  return {{"schedules", copy_rows(response, "schedules",
                                  {"name", "cron", "time_zone", "kind", "starts", "state", "next", "fired",
                                   "skipped", "last_id", "backfills_until"})}};
}

json key_counts_fields(const json& response, bool /*is_operator*/) {
  return {{"services", copy_rows(response, "services", {"service", "keys", "bytes"})}};
}

json key_list_fields(const json& response, bool /*is_operator*/) {
  return {{"rows", copy_rows(response, "keys", {"key", "bytes"})}, {"next", text_or_empty(response, "next")}};
}

json index_list_fields(const json& response, bool /*is_operator*/) {
  return {{"indexes", copy_rows(response, "indexes", {"fields", "kind", "state", "percent", "problem"})}};
}

json key_details_fields(const json& response, bool /*is_operator*/) {
  auto fields = copy_fields(response, {"key", "bytes", "reminders", "collections"});
  fields["state"] = formatted_value(response, "state");
  return fields;
}

json request_totals_fields(const json& response, bool /*is_operator*/) {
  return copy_fields(response, {"requests"});
}

/// The error of a span may name a key or quote a request.
json trace_span_fields(const json& response, bool is_operator) {
  auto spans = json::array();
  for (const auto& span : field_or_null(response, "spans")) {
    auto fields = copy_fields(
        span, {"trace", "id", "parent", "name", "detail", "node", "start_us", "duration_us", "is_entry"});
    fields["has_failed"] = !text_or_empty(span, "error").empty();
    if (is_operator) fields["error"] = text_or_empty(span, "error");
    spans.push_back(std::move(fields));
  }
  return {{"spans", spans}};
}

constexpr auto application_queries = std::to_array<application_query>({
    {"jobs", job_admin_service_name, job_list_request, job_list_fields},
    {"job", job_admin_service_name, job_details_request, job_details_fields},
    {"workflow_counts", workflow_admin_name, workflow_counts_request, workflow_counts_fields},
    {"workflows", workflow_admin_name, workflow_list_request, workflow_list_fields},
    {"workflow", workflow_admin_name, workflow_details_request, workflow_details_fields},
    {"schedules", schedule_admin_name, schedule_list_request, schedule_list_fields},
    {"key_counts", key_admin_name, key_counts_request, key_counts_fields},
    {.name = "keys",
     .service = key_admin_name,
     .make_request = key_list_request,
     .select_fields = key_list_fields,
     .needs_token = true},
    {.name = "key",
     .service = key_admin_name,
     .make_request = key_details_request,
     .select_fields = key_details_fields,
     .needs_token = true},
    {"found_keys", key_admin_name, key_search_request, key_list_fields, true},
    {"indexes", key_admin_name, index_list_request, index_list_fields, true},
    {"found_workflows", workflow_admin_name, workflow_search_request, workflow_list_fields, true},
    {"requests", nullptr, request_totals_request, request_totals_fields},
    {"traces", nullptr, trace_list_request, trace_span_fields},
    {"trace", nullptr, trace_details_request, trace_span_fields},
});

}  // namespace

json application_query::present(const json& response, bool is_operator) const {
  if (response.contains("error")) return failure(cluster::refusal_in(response));
  auto fields = select_fields(response, is_operator);
  fields["ok"] = true;
  return fields;
}

const application_query* find_application_query(const json& arguments) {
  const auto name = text_or_empty(arguments, "query");
  for (const auto& query : application_queries)
    if (query.name == name) return &query;
  return nullptr;
}

}  // namespace bulwark::node

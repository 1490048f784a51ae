// SPDX-License-Identifier: BSD-3-Clause
#include <map>
#include <set>

#include "admin/job_admin_service_name.hpp"
#include "admin_service.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "bulwark/consensus/status_notes.hpp"
#include "bulwark/jobs_command.hpp"
#include "bulwark/parts/durable_workflows.hpp"
#include "frontends/json_text.hpp"

namespace bulwark {

namespace {

using consensus::key_listing::key_page;
using consensus::workflows::journal_entry;
using workflow_kinds = std::shared_ptr<const std::vector<workflow_kind>>;

struct workflow_request {
  std::string action{};
  std::string id{};
  std::vector<std::string> states{};
  std::uint32_t limit = 0;
  std::string signal{};
  std::string value{};
  bool is_forced = false;
};
BULWARK_FIELDS(workflow_request)

std::vector<std::string> all_workflow_states() {
  using enum workflow_state;
  std::vector<std::string> names;
  for (const auto state : {running, waiting, paused, completed, failed, cancelled})
    names.emplace_back(to_string(state));
  return names;
}

later<key_page> query_workflows(const services& names, const consensus::key_listing::list_keys& query) {
  return ask(names.own_state(consensus::keys::state_name(consensus::workflows::instance_service)),
             admin_timeout, query)
      .reads_only();
}

const detail::workflow_types* types_of(const workflow_kinds& kinds, const workflow_record& record) {
  for (const auto& kind : *kinds)
    if (detail::is_job_of_kind(record.kind, kind.types.input.name)) return &kind.types;
  return nullptr;
}

/// A child is shown by its ID.
std::string entry_name(const workflow_record& record, const journal_entry& entry) {
  if (entry.kind != consensus::workflows::entry_kind::child) return entry.name;
  return consensus::workflows::unique_name(entry.name, record.nonce, entry.number);
}

json_value::object workflow_summary(const std::string& id, const workflow_record& record) {
  auto problem = record.pause_reason.empty() ? record.problem : record.pause_reason;
  json_value position;
  const auto pending = std::ranges::find_if(record.journal, &journal_entry::is_pending);
  if (pending != record.journal.end() && !record.is_finished()) {
    position = {to_string(pending->kind) + (pending->name.empty() ? "" : ' ' + entry_name(record, *pending))};
    if (problem.empty()) problem = pending->problem;
  }
  return {{"id", {id}},
          {"kind", {record.kind}},
          {"state", {std::string{to_string(record.state)}}},
          {"started", json_time(record.started_ms)},
          {"at", position},
          {"problem", {problem}}};
}

json_value workflow_details(const std::string& id, const workflow_record& record,
                            const detail::workflow_types* types) {
  const auto decode = [](const detail::json_codec& codec, const packed& value) -> json_value {
    try {
      return codec.write(value);
    } catch (const std::exception&) {
      return {};  // The value comes from another version, or cannot be shown as JSON.
    }
  };
  auto fields = workflow_summary(id, record);
  fields.push_back({"input", types ? decode(types->input, record.input) : json_value{}});
  fields.push_back({"result", types && record.state == workflow_state::completed
                                  ? decode(types->result, record.result)
                                  : json_value{}});
  fields.push_back({"parent", {record.parent.id}});
  fields.push_back({"trace", json_trace_id(record.trace)});
  fields.push_back({"waiting_signals", as_json(record.signals.size())});
  fields.push_back({"compensations_left", as_json(record.compensations.size())});
  json_value::list steps;
  for (const auto& entry : record.journal)
    steps.push_back({json_value::object{{"entry", as_json(steps.size() + 1)},
                                        {"kind", {std::string{to_string(entry.kind)}}},
                                        {"name", {entry_name(record, entry)}},
                                        {"state", {std::string{to_string(entry.state)}}},
                                        {"failures", as_json(entry.failures)},
                                        {"due", json_time(entry.due_ms)},
                                        {"problem", {entry.problem}}}});
  fields.push_back({"steps", {std::move(steps)}});
  return {std::move(fields)};
}

using workflow_counts = std::map<std::string, std::uint64_t>;

later<workflow_counts> count_by_state(const services& names) {
  return when_all(query_workflows(names, {.count = 0}), workflow_client{names}.dead_letters())
      .then([](key_page page, const std::set<std::string>& dead_letters) {
        auto& running = page.label_counts[to_string(workflow_state::running)];
        const auto stopped = std::min<std::uint64_t>(running, dead_letters.size());
        running -= stopped;
        page.label_counts[to_string(workflow_state::paused)] += stopped;
        return page.label_counts;
      })
      .reads_only();
}

later<json_value> count_workflows(const services& names) {
  return count_by_state(names).then([](workflow_counts counts) {
    json_value::list rows;
    for (const auto& state : all_workflow_states())
      rows.push_back({json_value::object{{"state", {state}}, {"workflows", {counts[state]}}}});
    return json_value{json_value::object{{"states", {std::move(rows)}}}};
  });
}

/// Yields null if the workflow has expired since it was listed.
later<json_value> summarize_workflow(const workflow_client& client, const std::string& id) {
  return client.status(id)
      .then([id](const workflow_record& record) { return json_value{workflow_summary(id, record)}; })
      .otherwise([](const caf::error& cause) -> later<json_value> {
        if (cause == workflow_error::no_such_workflow) return json_value{};
        return cause;
      })
      .reads_only();
}

/// Yields the first IDs that the request selects, and at least one more than its limit if there are so many.
later<std::set<std::string>> select_workflows(const services& names, const workflow_request& request,
                                              const std::set<std::string>& dead_letters) {
  const auto states = request.states.empty() ? all_workflow_states() : request.states;
  const auto count = request.limit + 1 + static_cast<std::uint32_t>(dead_letters.size());
  std::vector<later<key_page>> queries;
  queries.reserve(states.size());
  for (const auto& state : states)
    queries.push_back(query_workflows(names, {.label = state, .after = request.id, .count = count}));
  const bool wants_paused = std::ranges::count(states, to_string(workflow_state::paused)) > 0;
  const auto merge = [dead_letters, wants_paused, after = request.id](const std::vector<key_page>& pages) {
    std::set<std::string> ids;
    for (const auto& page : pages)
      for (const auto& listed : page.keys)
        if (!dead_letters.contains(listed.key)) ids.insert(listed.key);
    if (wants_paused) ids.insert(dead_letters.upper_bound(after), dead_letters.end());
    return ids;
  };
  return when_all(std::move(queries)).then(merge).reads_only();
}

later<json_value> list_workflows(const services& names, const workflow_request& request) {
  const workflow_client client{names};
  return client.dead_letters()
      .then([names, request](const std::set<std::string>& dead_letters) {
        return select_workflows(names, request, dead_letters);
      })
      .then([client, limit = request.limit](const std::set<std::string>& ids) {
        std::vector<later<json_value>> summaries;
        for (const auto& id : ids)
          if (summaries.size() < limit) summaries.push_back(summarize_workflow(client, id));
        return when_all(std::move(summaries)).then([has_more = ids.size() > limit](json_value::list rows) {
          std::erase_if(rows,
                        [](const json_value& row) { return std::holds_alternative<std::monostate>(row.is); });
          return json_value{json_value::object{{"workflows", {std::move(rows)}}, {"has_more", {has_more}}}};
        });
      });
}

later<bool> signal_by_command(const workflow_client& client, const workflow_request& request,
                              const detail::workflow_types* types) try {
  std::string known;
  for (const auto& signal : types ? types->signals : std::vector<detail::json_codec>{}) {
    if (signal.name == request.signal)
      return client.signal_packed(request.id, signal.name, signal.read(read_json(request.value)), {})
          .then([] { return true; });
    known += ' ' + signal.name;
  }
  throw json_mismatch{"the workflow has no signal \"" + request.signal + "\"; its workflow_for() lists" +
                      (known.empty() ? " none" : known)};
} catch (const json_mismatch& problem) {
  return caf::make_error(caf::sec::invalid_argument, std::string{problem.what()});
}

later<json_value> administer_workflows(const services& names, const workflow_kinds& kinds,
                                       const workflow_request& request) {
  const workflow_client client{names};
  const auto report = [](bool has_changed) {
    return json_value{json_value::object{{"changed", as_json(has_changed ? 1 : 0)}}};
  };
  if (request.action == "count") return count_workflows(names);
  if (request.action == "list") return list_workflows(names, request);
  if (request.action == "retry") return client.retry(request.id).then(report);
  if (request.action == "cancel" && request.is_forced) return client.force_cancel(request.id).then(report);
  if (request.action == "cancel") return client.cancel(request.id).then(report);
  if (request.action != "show" && request.action != "signal")
    throw json_mismatch{"action", "expected count, list, show, signal, cancel or retry"};
  return client.status(request.id).then([=](const workflow_record& record) -> later<json_value> {
    if (request.action == "show") return workflow_details(request.id, record, types_of(kinds, record));
    return signal_by_command(client, request, types_of(kinds, record)).then(report);
  });
}

later<std::vector<metric_sample>> measure_workflows(const services& names) {
  return count_by_state(names).then([](workflow_counts counts) {
    const auto paused = counts[to_string(workflow_state::paused)];
    consensus::set_status("paused-workflows", paused == 0
                                                  ? ""
                                                  : "workflows are paused (" + std::to_string(paused) +
                                                        " in all); see `workflows list --state paused`");
    std::vector<metric_sample> samples;
    for (const auto& state : all_workflow_states())
      samples.push_back({"bulwark_workflows", "Workflows of the cluster that have not expired.", "state",
                         state, static_cast<double>(counts[state])});
    return samples;
  });
}

}  // namespace

application_part durable_workflows(const std::vector<workflow_kind>& kinds,
                                   const workflow_storage_options& storage) {
  const auto answer = [shared = std::make_shared<const std::vector<workflow_kind>>(kinds)](
                          const services& names, const json_value& body) {
    return administer_workflows(names, shared, from_json<workflow_request>(body));
  };
  return with_admin(
      consensus::workflow_service(kinds, storage), {workflow_admin_name, answer, measure_workflows},
      {"workflows", "Count, list, show, signal, cancel or retry workflows", run_workflows_command});
}

}  // namespace bulwark

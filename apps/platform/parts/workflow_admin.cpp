// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <map>
#include <set>

#include "admin/job_admin_service_name.hpp"
#include "admin_service.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/consensus/abandoned_steps.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "bulwark/consensus/status_notes.hpp"
#include "bulwark/jobs_command.hpp"
#include "bulwark/parts/durable_workflows.hpp"
#include "frontends/json_text.hpp"
#include "keyed/table_reads.hpp"
#include "workflow_json.hpp"

namespace bulwark {

namespace {

using consensus::key_listing::key_page;
using workflow_kinds = std::shared_ptr<const std::vector<workflow_kind>>;

struct workflow_request {
  std::string action{};
  std::string id{};
  std::vector<std::string> states{};
  std::uint32_t limit = 0;
  std::string signal{};
  std::string value{};
  bool is_forced = false;
  std::string kind{};
  std::int64_t older_than_s = 0;
  std::int64_t newer_than_s = 0;
  std::string after{};
  bool skips_ended_children = false;
  std::vector<std::string> ids{};  ///< If there are any, the action applies to each of them.
  std::vector<std::string> tags{};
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
  const bool wants_paused = std::ranges::contains(states, to_string(workflow_state::paused));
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

later<json_value> list_by_state(const services& names, const workflow_request& request) {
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

bool has_requested_state(const workflow_request& request, workflow_state state) {
  return request.states.empty() || std::ranges::contains(request.states, to_string(state));
}

/// Unlike list_by_state(), this reads all workflows, one page at a time.
later<json_value> find_workflows(const services& names, const workflow_kinds& kinds,
                                 const workflow_request& request) {
  // Workflows of a kind that was removed may still be stored, so this is no error.
  const bool is_kind_unknown = !request.kind.empty() && !types_of(kinds, {.kind = request.kind});
  const auto describe = [request, is_kind_unknown](const workflow_page& page) {
    json_value::list rows;
    auto next = page.next;
    for (const auto& [id, record] : page.workflows) {
      const bool is_skipped =
          request.skips_ended_children && record.is_finished() && !record.parent.id.empty();
      if (has_requested_state(request, record.state) && !is_skipped)
        rows.push_back({workflow_summary(id, record)});
      if (request.limit == 0 || rows.size() < request.limit || id == page.workflows.back().id) continue;
      next = consensus::keys::cursor_after(id);
      break;
    }
    json_value::object fields{{"workflows", {std::move(rows)}}, {"next", {next}}};
    if (is_kind_unknown)
      fields.push_back({"note", {"The program declares no workflow of the kind \"" + request.kind + "\"."}});
    return json_value{std::move(fields)};
  };
  const workflow_filter filter{.kind = request.kind,
                               .older_than = std::chrono::seconds{request.older_than_s},
                               .newer_than = std::chrono::seconds{request.newer_than_s},
                               .tags = request.tags};
  return list_workflows(names, filter, request.after).then(describe);
}

/// A workflow that has left the requested states since it was selected stays as it is.
later<bool> change_workflow(const workflow_client& client, const workflow_request& request,
                            const std::string& id) {
  const auto change = [client, request, id](const workflow_record& record) -> later<bool> {
    if (!has_requested_state(request, record.state)) return false;
    if (request.action == "cancel") return request.is_forced ? client.force_cancel(id) : client.cancel(id);
    if (request.action == "purge") return client.purge(id);
    if (request.action != "start_over") return client.resume(id);
    if (record.state != workflow_state::failed && record.state != workflow_state::cancelled)
      return caf::make_error(caf::sec::invalid_argument,
                             "only a failed or cancelled workflow can start over, but \"" + id + "\" is " +
                                 to_string(record.state));
    if (!record.parent.id.empty())
      return caf::make_error(caf::sec::invalid_argument,
                             '"' + id + "\" is a child; retry \"" + record.parent.id + "\" instead");
    return client.retry(id);
  };
  return client.status(id).then(change);
}

later<json_value> change_one_workflow(const workflow_client& client, const workflow_request& request) {
  return client.status(request.id).then([client, request](const workflow_record& before) {
    const bool only_replays =
        request.action == "resume" && before.is_finished() && !ends_with_failure(before);
    return change_workflow(client, request, request.id).then([only_replays](bool has_changed) {
      json_value::object fields{{"changed", as_json(has_changed ? 1 : 0)}};
      if (has_changed && only_replays)
        fields.push_back({"note",
                          {std::string{"Its last operation had succeeded, so none is repeated. It fails "
                                       "again unless its code has changed."}}});
      return json_value{std::move(fields)};
    });
  });
}

later<json_value> change_workflows(const workflow_client& client, workflow_request request) {
  using outcome = std::pair<bool, std::string>;
  const auto ids = std::exchange(request.ids, {});
  std::vector<later<outcome>> changes;
  changes.reserve(ids.size());
  for (const auto& id : ids)
    changes.push_back(change_workflow(client, request, id)
                          .then([](bool has_changed) {
                            return outcome{has_changed, {}};
                          })
                          .otherwise([](const caf::error& cause) {
                            return outcome{false, error_sentence(cause)};
                          }));
  return when_all(std::move(changes)).then([ids](const std::vector<outcome>& outcomes) {
    json_value::list errors;
    for (std::size_t index = 0; index < ids.size(); ++index)
      if (const auto& problem = outcomes[index].second; !problem.empty())
        errors.push_back({json_value::object{{"id", {ids[index]}}, {"problem", {problem}}}});
    return json_value{
        json_value::object{{"changed", as_json(std::ranges::count(outcomes, true, &outcome::first))},
                           {"errors", {std::move(errors)}}}};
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
  if (request.action == "list") return list_by_state(names, request);
  if (request.action == "find") return find_workflows(names, kinds, request);
  // The commands of earlier releases send "retry", which no longer starts a workflow over.
  if (std::set<std::string>{"cancel", "purge", "resume", "retry", "start_over"}.contains(request.action))
    return request.ids.empty() ? change_one_workflow(client, request) : change_workflows(client, request);
  if (request.action != "show" && request.action != "signal")
    throw json_mismatch{"action",
                        "expected count, list, find, show, signal, cancel, resume, start_over or purge"};
  return client.status(request.id).then([=](const workflow_record& record) -> later<json_value> {
    if (request.action == "show") return workflow_details(request.id, record, types_of(kinds, record));
    return signal_by_command(client, request, types_of(kinds, record)).then(report);
  });
}

metric_sample report_abandoned_steps() {
  const auto [count, oldest] = consensus::workflows::find_abandoned_steps();
  consensus::set_status("abandoned-steps",
                        count == 0 ? ""
                                   : oldest + " still holds a thread, although its attempt has ended (" +
                                         std::to_string(count) + " in all); let it check flow.stop_token()");
  return {"bulwark_workflow_abandoned_steps",
          "Steps on this node that hold a thread after their attempts have ended.",
          {},
          {},
          static_cast<double>(count)};
}

later<std::vector<metric_sample>> measure_workflows(const services& names) {
  return count_by_state(names).then([abandoned = report_abandoned_steps()](workflow_counts counts) {
    const auto paused = counts[to_string(workflow_state::paused)];
    consensus::set_status("paused-workflows", paused == 0
                                                  ? ""
                                                  : "workflows are paused (" + std::to_string(paused) +
                                                        " in all); see `workflows list --state paused`");
    std::vector samples{abandoned};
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
      {"workflows", "Count, list, show, signal, cancel, retry or purge workflows", run_workflows_command});
}

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <numeric>
#include <utility>

#include "admin/job_admin_service_name.hpp"
#include "admin_service.hpp"
#include "bulwark/consensus/job_queue.hpp"
#include "bulwark/jobs_command.hpp"
#include "bulwark/parts/durable_jobs.hpp"

namespace bulwark {

namespace {

namespace jobs = consensus::jobs;
using json_fields = json_value::object;
using known_kinds = std::shared_ptr<const std::vector<job_kind>>;

struct job_admin_request {
  std::string what{};
  std::string whom{};  ///< This is a job id or a job kind.
  std::vector<std::string> states{};
  std::string after{};
  std::uint32_t count = 0;
};
BULWARK_FIELDS(job_admin_request)

caf::error invalid_job_request(const std::string& cause) {
  return caf::make_error(caf::sec::invalid_argument, cause);
}

json_fields job_summary(const jobs::job& job) {
  const bool runs = job.state == jobs::job_state::running;
  return {{"id", {job.id}},
          {"kind", {job.kind}},
          {"state", {std::string{to_string(job.state)}}},
          {"tries", as_json(job.tries)},
          {"priority", as_json(job.priority)},
          {"due_ms", job.state == jobs::job_state::waiting ? as_json(job.due_ms) : json_value{}},
          {"every_ms", as_json(job.every_ms)},
          {"node", runs ? as_json('n' + std::to_string(job.runner.node)) : json_value{}},
          {"problem", {job.problem}}};
}

json_value job_details(const jobs::job& job, const known_kinds& kinds) {
  const auto kind = std::ranges::find_if(
      *kinds, [&](const job_kind& known) { return detail::is_job_of_kind(job.kind, known.name); });
  const auto decode = [&](const packed& value, auto convert) -> json_value {
    if (kind == kinds->end()) return {};
    try {
      return ((*kind).*convert)(value);
    } catch (const std::exception&) {
      return {};  // The value was deleted, comes from another version, or cannot be shown as JSON.
    }
  };
  auto fields = job_summary(job);
  fields.push_back({"job", decode(job.input, &job_kind::input_as_json)});
  fields.push_back({"result", decode(job.output, &job_kind::output_as_json)});
  fields.push_back({"trace", json_trace_id(job.trace)});
  json_value::list attempts;
  for (const auto& [attempt, node, ended_ms, problem] : job.failures)
    attempts.push_back({json_fields{{"attempt", as_json(attempt)},
                                    {"node", {'n' + std::to_string(node)}},
                                    {"at", json_time(ended_ms)},
                                    {"problem", {problem}}}});
  fields.push_back({"attempts", {std::move(attempts)}});
  return {std::move(fields)};
}

later<json_fields> count_jobs(const job_queue& queue, const known_kinds& kinds) {
  return queue.counts().then([kinds](jobs::counts found) {
    for (const auto& declared : *kinds) found.kinds.try_emplace(declared.name);
    json_value::list rows;
    for (const auto& [kind, counts] : found.kinds)
      rows.push_back({json_fields{{"kind", {kind}},
                                  {"paused", {counts.so_far.is_paused}},
                                  {"waiting", {counts.waiting}},
                                  {"ready", {counts.ready}},
                                  {"running", {counts.running}},
                                  {"put_aside", {counts.put_aside}},
                                  {"done", {counts.so_far.done}},
                                  {"retries", {counts.so_far.retries}},
                                  {"late", {counts.so_far.late}}}});
    return json_fields{{"kinds", {std::move(rows)}}};
  });
}

jobs::list query_of(const job_admin_request& request) {
  jobs::list query{request.whom, {}, request.after, request.count};
  for (auto state = jobs::job_state::waiting; state <= jobs::job_state::put_aside;
       state = static_cast<jobs::job_state>(static_cast<int>(state) + 1))
    if (std::ranges::contains(request.states, to_string(state))) query.states |= bit_of(state);
  return query;
}

/// Retries or cancels one page of jobs. The command asks again from "next", so that no request takes long.
later<json_fields> change_page(const job_queue& queue, const job_admin_request& request, jobs::order action) {
  if (request.whom.empty()) return invalid_job_request("the kind of the jobs is empty");
  return queue.list(query_of(request)).then([queue, action](const jobs::listing& page) {
    std::vector<later<std::uint64_t>> changes;
    changes.reserve(page.jobs.size());
    for (const auto& job : page.jobs) changes.push_back(queue.steer(action, job.id));
    return when_all(std::move(changes)).then([next = page.next](const std::vector<std::uint64_t>& counts) {
      return json_fields{{"changed", {std::reduce(counts.begin(), counts.end())}}, {"next", {next}}};
    });
  });
}

later<json_fields> list_jobs(const job_queue& queue, const job_admin_request& request) {
  return queue.list(query_of(request)).then([](const jobs::listing& found) {
    json_value::list rows;
    for (const auto& job : found.jobs) rows.push_back({job_summary(job)});
    return json_fields{{"jobs", {std::move(rows)}}, {"next", {found.next}}};
  });
}

later<json_fields> handle_job_request(const job_queue& queue, const known_kinds& kinds,
                                      const job_admin_request& request) {
  const auto steer = [&](jobs::order action) {
    return queue.steer(action, request.whom).then([](std::uint64_t count) {
      return json_fields{{"changed", {count}}};
    });
  };
  if (request.what == "counts") return count_jobs(queue, kinds);
  if (request.what == "show")
    return queue.find(request.whom).then([kinds](const jobs::job& job) {
      return json_fields{{"job", job_details(job, kinds)}};
    });
  if (request.what == "retry") return steer(jobs::order::retry);
  if (request.what == "cancel") return steer(jobs::order::cancel);
  if (request.what == "list") return list_jobs(queue, request);
  // These two also accept a kind that the program no longer declares.
  if (request.what == "retry_page") return change_page(queue, request, jobs::order::retry);
  if (request.what == "cancel_page") return change_page(queue, request, jobs::order::cancel);
  if (std::ranges::none_of(
          *kinds, [&](const job_kind& known) { return detail::is_job_of_kind(request.whom, known.name); })) {
    std::string known;
    for (const auto& kind : *kinds) known += (known.empty() ? "" : ", ") + kind.name;
    return invalid_job_request("there is no kind of jobs \"" + request.whom +
                               "\"; expected one of: " + known);
  }
  if (request.what == "pause") return steer(jobs::order::pause);
  if (request.what == "resume") return steer(jobs::order::resume);
  if (request.what == "retry_all") return steer(jobs::order::retry_all);
  return invalid_job_request("\"" + request.what + "\" is not understood");
}

}  // namespace

application_part durable_jobs(std::function<std::vector<job_kind>(const services&)> make_kinds,
                              job_storage_options storage) {
  const auto children = [make_kinds = consensus::with_isolated_workers(std::move(make_kinds)),
                         storage](const services& names) {
    const auto kinds = std::make_shared<const std::vector<job_kind>>(make_kinds(names));
    const auto answer = [kinds](const services& node, const json_value& request) {
      return handle_job_request(job_queue{node}, kinds, from_json<job_admin_request>(request))
          .then([](json_fields response) { return json_value{std::move(response)}; });
    };
    std::vector actors{consensus::jobs_child(names, *kinds, storage),
                       admin_child({job_admin_service_name, answer}, names)};
    // Only the id in the tree differs. Other releases address the service by its published name.
    actors.back().spec.id = "job-admin";
    return actors;
  };
  return {.states = {consensus::jobs_state()},
          .children = children,
          .commands = {{"jobs", "Count, list, show, pause, resume, retry or cancel jobs", run_jobs_command}}};
}

application_part durable_jobs(std::vector<job_kind> kinds, job_storage_options storage) {
  return durable_jobs([kinds = std::move(kinds)](const services&) { return kinds; }, storage);
}

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <numeric>
#include <utility>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/consensus/job_queue.hpp"
#include "bulwark/jobs_command.hpp"
#include "bulwark/parts/durable_jobs.hpp"
#include "bulwark/parts/service.hpp"
#include "frontends/json_text.hpp"

namespace bulwark {

namespace {

namespace jobs = consensus::jobs;
using json_fields = json_value::object;
using known_kinds = std::shared_ptr<const std::vector<job_kind>>;

struct desk_question {
  std::string what{};
  std::string whom{};  ///< an id or a kind
  std::vector<std::string> states{};
  std::string after{};
  std::uint32_t count = 0;
};
BULWARK_FIELDS(desk_question)

caf::error desk_refusal(const std::string& why) { return caf::make_error(caf::sec::invalid_argument, why); }

json_fields job_in_short(const jobs::job& one) {
  const bool runs = one.state == jobs::job_state::running;
  return {{"id", {one.id}},
          {"kind", {one.kind}},
          {"state", {std::string{to_string(one.state)}}},
          {"tries", as_json(one.tries)},
          {"priority", as_json(one.priority)},
          {"due_ms", one.state == jobs::job_state::waiting ? as_json(one.due_ms) : json_value{}},
          {"every_ms", as_json(one.every_ms)},
          {"node", runs ? as_json('n' + std::to_string(one.runner.node)) : json_value{}},
          {"problem", {one.problem}}};
}

json_value job_for_people(const jobs::job& one, const known_kinds& kinds) {
  const auto kind = std::ranges::find_if(
      *kinds, [&](const job_kind& known) { return detail::is_job_of_kind(one.kind, known.name); });
  const auto shown = [&](const packed& value, auto how) -> json_value {
    if (kind == kinds->end()) return {};
    try {
      return ((*kind).*how)(value);
    } catch (const std::exception&) {
      return {};  // it is gone, of another version, or has no form in JSON
    }
  };
  auto all = job_in_short(one);
  all.push_back({"job", shown(one.input, &job_kind::input_as_json)});
  all.push_back({"result", shown(one.output, &job_kind::output_as_json)});
  return {std::move(all)};
}

later<json_fields> count_jobs(const job_queue& all, const known_kinds& kinds) {
  return all.counts().then([kinds](jobs::counts found) {
    for (const auto& one : *kinds) found.kinds.try_emplace(one.name);
    json_value::list rows;
    for (const auto& [kind, its] : found.kinds)
      rows.push_back({json_fields{{"kind", {kind}},
                                  {"paused", {its.so_far.is_paused}},
                                  {"waiting", {its.waiting}},
                                  {"ready", {its.ready}},
                                  {"running", {its.running}},
                                  {"put_aside", {its.put_aside}},
                                  {"done", {its.so_far.done}},
                                  {"retries", {its.so_far.retries}},
                                  {"late", {its.so_far.late}}}});
    return json_fields{{"kinds", {std::move(rows)}}};
  });
}

jobs::list query_of(const desk_question& asked) {
  jobs::list which{asked.whom, {}, asked.after, asked.count};
  for (auto one = jobs::job_state::waiting; one <= jobs::job_state::put_aside;
       one = static_cast<jobs::job_state>(static_cast<int>(one) + 1))
    if (std::ranges::count(asked.states, to_string(one)) > 0) which.states |= bit_of(one);
  return which;
}

/// Retries or cancels one page of jobs. The command asks again from "next", so that no request takes long.
later<json_fields> change_page(const job_queue& queue, const desk_question& asked, jobs::order action) {
  if (asked.whom.empty()) return desk_refusal("the kind of the jobs is empty");
  return queue.list(query_of(asked)).then([queue, action](const jobs::listing& page) {
    std::vector<later<std::uint64_t>> changes;
    changes.reserve(page.jobs.size());
    for (const auto& job : page.jobs) changes.push_back(queue.steer(action, job.id));
    return when_all(std::move(changes)).then([next = page.next](const std::vector<std::uint64_t>& counts) {
      return json_fields{{"changed", {std::reduce(counts.begin(), counts.end())}}, {"next", {next}}};
    });
  });
}

later<json_fields> list_jobs(const job_queue& all, const desk_question& asked) {
  return all.list(query_of(asked)).then([](const jobs::listing& found) {
    json_value::list rows;
    for (const auto& one : found.jobs) rows.push_back({job_in_short(one)});
    return json_fields{{"jobs", {std::move(rows)}}, {"next", {found.next}}};
  });
}

later<json_fields> obey_at_desk(const job_queue& all, const known_kinds& kinds, const desk_question& asked) {
  const auto steer = [&](jobs::order what) {
    return all.steer(what, asked.whom).then([](std::uint64_t count) {
      return json_fields{{"changed", {count}}};
    });
  };
  if (asked.what == "counts") return count_jobs(all, kinds);
  if (asked.what == "show")
    return all.find(asked.whom).then([kinds](const jobs::job& one) {
      return json_fields{{"job", job_for_people(one, kinds)}};
    });
  if (asked.what == "retry") return steer(jobs::order::retry);
  if (asked.what == "cancel") return steer(jobs::order::cancel);
  if (asked.what == "list") return list_jobs(all, asked);
  // These two also accept a kind that the program no longer declares.
  if (asked.what == "retry_page") return change_page(all, asked, jobs::order::retry);
  if (asked.what == "cancel_page") return change_page(all, asked, jobs::order::cancel);
  if (std::ranges::none_of(
          *kinds, [&](const job_kind& known) { return detail::is_job_of_kind(asked.whom, known.name); })) {
    std::string known;
    for (const auto& one : *kinds) known += (known.empty() ? "" : ", ") + one.name;
    return desk_refusal("there is no kind of jobs \"" + asked.whom + "\"; expected one of: " + known);
  }
  if (asked.what == "pause") return steer(jobs::order::pause);
  if (asked.what == "resume") return steer(jobs::order::resume);
  if (asked.what == "retry_all") return steer(jobs::order::retry_all);
  return desk_refusal("\"" + asked.what + "\" is not understood");
}

caf::behavior job_desk(service_actor* self, const known_kinds& kinds, const services& names) {
  return handlers(self, [kinds, all = job_queue{names}](const std::string& text) {
    const auto asked = [&]() -> later<json_fields> {
      try {
        return obey_at_desk(all, kinds, from_json<desk_question>(read_json(text)));
      } catch (const json_mismatch& problem) {
        return desk_refusal(problem.what());
      }
    }();
    return asked
        .within(std::chrono::seconds{8})  // the command waits a little longer
        .otherwise([](const caf::error& why) {
          return json_fields{{"error", {error_sentence(why)}}};
        })
        .then([](json_fields told) { return json_text_of({std::move(told)}); });
  });
}

}  // namespace

application_part durable_jobs(std::function<std::vector<job_kind>(const services&)> make_kinds,
                              job_storage_options storage) {
  const auto children = [make_kinds = std::move(make_kinds), storage](const services& names) {
    const auto kinds = std::make_shared<const std::vector<job_kind>>(make_kinds(names));
    return std::vector{consensus::jobs_child(names, *kinds, storage),
                       service(job_admin_service_name, job_desk, kinds).children(names).front()};
  };
  return {.states = {consensus::jobs_state()},
          .children = children,
          .commands = {{"jobs", "Count, list, show, pause, resume, retry or cancel jobs", run_jobs_command}}};
}

application_part durable_jobs(std::vector<job_kind> kinds, job_storage_options storage) {
  return durable_jobs([kinds = std::move(kinds)](const services&) { return kinds; }, storage);
}

}  // namespace bulwark

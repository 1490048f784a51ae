// SPDX-License-Identifier: BSD-3-Clause
// A cluster that does jobs, whatever crashes or hangs:
//
//     example_jobs up --nodes 3                                        in one terminal; in another:
//     printf 'SUBMIT j1 plain hello\nCOUNTS\n' | nc 127.0.0.1 25201    or 25202, 25203
//     example_jobs jobs show j1
#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <sstream>
#include <stdexcept>
#include <string>
#include <thread>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/parts.hpp"
#include "bulwark/supervision/distributed_child.hpp"

namespace office {
struct task {
  using answer = std::string;
  std::string kind{}, payload{};
};
}  // namespace office
BULWARK_MESSAGES(office, 1000, task)

using namespace bulwark;
using namespace std::chrono_literals;

/// "flaky" fails on its first try, "poison" always; "hang" hangs once.
std::string work(const office::task& what, const job_attempt& at) {
  if (what.kind == "poison" || (what.kind == "flaky" && at.number == 1))
    throw std::runtime_error{"cannot digest " + at.id};
  std::this_thread::sleep_for(what.kind == "hang" && at.number == 1 ? 20s : 5ms);
  return "done:" + what.payload;
}

/// Each try that has failed counts among the retries, also the last one.
later<std::string> count(const services& names) {
  return job_queue{names}.counts().then([](consensus::jobs::counts all) {
    const auto& its = all.kinds["task"];
    std::ostringstream out;
    out << "queued=" << its.waiting + its.ready << " running=" << its.running << " done=" << its.so_far.done
        << " dead=" << its.put_aside << " retries=" << its.so_far.retries + its.put_aside
        << " late=" << its.so_far.late;
    return out.str();
  });
}

/// SUBMIT ID KIND PAYLOAD; AFTER MS ID KIND PAYLOAD; COUNTS.
later<std::string> obey(const services& names, const std::string& line) {
  std::istringstream words{line};
  std::string verb, id;
  office::task what;
  std::int64_t after_ms = 0;
  words >> verb;
  if (verb == "COUNTS") return count(names);
  if (verb != "SUBMIT" && verb != "AFTER") return "ERROR expected SUBMIT, AFTER or COUNTS";
  if (verb == "AFTER") words >> after_ms;
  std::getline(words >> id >> what.kind >> std::ws, what.payload);
  if (what.kind.empty()) return "ERROR expected SUBMIT ID KIND PAYLOAD";
  return job_queue{names}
      .submit(id, what, {.after = std::clamp<std::int64_t>(after_ms, 0, 1LL << 42) * 1ms})
      .then([id](bool is_new) { return (is_new ? "OK " : "KNOWN ") + id; })
      .otherwise([id](const caf::error& why) { return "ERROR " + id + ' ' + error_sentence(why); });
}

/// For `example_jobs ask counts`.
caf::behavior counting(service_actor* self, const services& names) {
  return handlers(self, [names](const std::string&) { return count(names); });
}

/// For `example_jobs ask child/scheduler`: one in the cluster, which moves when its node is lost. Jobs do
/// not wait for that, as each node fetches its own.
std::vector<child> scheduler(const services& names) {
  const auto telling = +[](service_actor*, std::uint32_t node) -> caf::behavior {
    return {[node](const std::string&) { return "the scheduler is on n" + std::to_string(node); }};
  };
  const auto make = [=](const permit_ptr&) { return actor_child("scheduler", telling, names.node()); };
  return {distributed_child(names, {.name = "scheduler", .make = make})};
}

int main(int argc, char** argv) {
  const job_options rules{
      .workers = 3, .tries = 5, .delays = {.initial = 50ms}, .time_limit = 2s, .crashes_worker = true};
  const char* port = std::getenv("JOBS_FRONT_PORT");
  const front_options front{.base_port = static_cast<std::uint16_t>(port ? std::stoi(port) : 25200)};
  return run_program(argc, argv,
                     {.name = "example_jobs",
                      .children = scheduler,
                      .parts = {durable_jobs({worker_for<office::task>(work, rules)}),
                                service("counts", counting), line_front(obey, front)}});
}

// SPDX-License-Identifier: BSD-3-Clause
// A cluster that completes its jobs despite crashes and hangs:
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

/// A "flaky" task fails on its first attempt, a "poison" task always fails, and a "hang" task hangs once.
std::string work(const office::task& task, const job_attempt& attempt) {
  if (task.kind == "poison" || (task.kind == "flaky" && attempt.number == 1))
    throw std::runtime_error{"cannot digest " + attempt.id};
  std::this_thread::sleep_for(task.kind == "hang" && attempt.number == 1 ? 20s : 5ms);
  return "done:" + task.payload;
}

/// The reported retries include every failed attempt, even a job's last one.
later<std::string> count(const services& names) {
  return job_queue{names}.counts().then([](consensus::jobs::counts counts) {
    const auto& tasks = counts.kinds["task"];
    std::ostringstream out;
    out << "queued=" << tasks.waiting + tasks.ready << " running=" << tasks.running
        << " done=" << tasks.so_far.done << " dead=" << tasks.put_aside
        << " retries=" << tasks.so_far.retries + tasks.put_aside << " late=" << tasks.so_far.late;
    return out.str();
  });
}

/// Handles the commands `SUBMIT ID KIND PAYLOAD`, `AFTER MS ID KIND PAYLOAD` and `COUNTS`.
later<std::string> handle_line(const services& names, const std::string& line) {
  std::istringstream words{line};
  std::string verb, id;
  office::task task;
  std::int64_t after_ms = 0;
  words >> verb;
  if (verb == "COUNTS") return count(names);
  if (verb != "SUBMIT" && verb != "AFTER") return "ERROR expected SUBMIT, AFTER or COUNTS";
  if (verb == "AFTER") words >> after_ms;
  std::getline(words >> id >> task.kind >> std::ws, task.payload);
  if (task.kind.empty()) return "ERROR expected SUBMIT ID KIND PAYLOAD";
  return job_queue{names}
      .submit(id, task, {.after = std::clamp<std::int64_t>(after_ms, 0, 1LL << 42) * 1ms})
      .then([id](bool is_new) { return (is_new ? "OK " : "KNOWN ") + id; })
      .otherwise([id](const caf::error& error) { return "ERROR " + id + ' ' + error_sentence(error); });
}

/// Answers `example_jobs ask counts`.
caf::behavior counting(service_actor* self, const services& names) {
  return handlers(self, [names](const std::string&) { return count(names); });
}

/// Answers `example_jobs ask child/scheduler`. This cluster singleton moves when its node fails. Jobs do not
/// wait for the move, because each node fetches its own.
std::vector<child> scheduler(const services& names) {
  const auto report_node = +[](service_actor*, std::uint32_t node) -> caf::behavior {
    return {[node](const std::string&) { return "the scheduler is on n" + std::to_string(node); }};
  };
  const auto make = [=](const permit_ptr&) { return actor_child("scheduler", report_node, names.node()); };
  return {distributed_child(names, {.name = "scheduler", .make = make})};
}

int main(int argc, char** argv) {
  const job_options options{
      .workers = 3, .tries = 5, .delays = {.initial = 50ms}, .time_limit = 2s, .crashes_worker = true};
  const char* port = std::getenv("JOBS_FRONT_PORT");
  const front_options front{.base_port = static_cast<std::uint16_t>(port ? std::stoi(port) : 25200)};
  return run_program(argc, argv,
                     {.name = "example_jobs",
                      .children = scheduler,
                      .parts = {durable_jobs({worker_for<office::task>(work, options)}),
                                service("counts", counting), line_front(handle_line, front)}});
}

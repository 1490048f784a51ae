// SPDX-License-Identifier: BSD-3-Clause
// The application of isolation.py, whose requests name the fault that their handler commits.
#include <cstdio>

#include "bulwark/parts.hpp"
#include "bulwark/parts/durable_workflows.hpp"
#include "bulwark/parts/external_program.hpp"
#include "bulwark/parts/rest.hpp"
#include "bulwark/parts/transactions.hpp"
#include "native_faults.hpp"

namespace lab {
struct work {
  using answer = std::string;
  std::string fault{};
  std::string secret{};
};
struct add {
  using answer = int;
};
struct reach_out {
  using answer = std::string;
};
struct count_words {
  using answer = int;
  std::string text{};
};
struct tally {
  int count = 0;
};
BULWARK_FIELDS(tally)
}  // namespace lab
BULWARK_MESSAGES(lab, 1000, work, add, reach_out, count_words)

namespace {

using namespace bulwark;
using namespace std::chrono_literals;
using namespace lab;

std::string greeting = "default";

std::string perform(const work& request) {
  native_faults::commit(request.fault);
  return greeting;
}

caf::behavior counting(keyed_actor<tally>* self) {
  return handlers(self, [self](add) { return ++self->kept().count; });
}

caf::behavior in_node(service_actor* self) {
  return handlers(
      self, [](const work& request) { return perform(request); },
      [self](reach_out) {
        const auto context = errand_of(self->current_sender(), self->current_message_id());
        return context->trace.trace_id() + ' ' +
               std::to_string((context->deadline - self->clock().now()) / 1s);
      });
}

caf::behavior in_process(service_actor* self, const services& names) {
  return handlers(
      self, [](const work& request) { return perform(request); },
      [self, names](reach_out) {
        log_warning("a logged line");
        std::puts("a printed line");
        const auto key = names.keyed("tally")["a"];
        const caf::scoped_actor blocking{self->home_system()};
        blocking->request(key, 10s, add{}).receive([](int) {}, [](const caf::error&) {});
        return job_queue{names}
            .submit("from a process", work{})
            .then([=](bool) {
              return transact(names, "once", {key},
                              [key](const transaction& current) { return current.ask(key, add{}); });
            })
            .then([=](int) { return ask(names.router("plain"), 1h, reach_out{}); });
      });
}

std::vector<job_kind> workers(const services& names, const std::vector<std::string>& program,
                              duration time_limit) {
  const auto run = [tallies = names.keyed("tally")](const work& job, const job_attempt& attempt) {
    while (job.fault == "await stop" && !attempt.stop.stop_requested()) ::usleep(1000);
    return ask(tallies[attempt.id], 10s, add{}).then([result = perform(job)](int) { return result; });
  };
  return {
      worker_for<work>(
          run, {.workers = 2, .tries = 1, .time_limit = time_limit, .isolated = true, .memory_max = 32_MiB}),
      external_worker_for<count_words>(program, {.workers = 1, .tries = 1})};
}

/// A frontend hides the text of a crash, so this route returns it as an answer.
later<std::string> work_or_error(const work& message, const rest::request& call) {
  return ask(call.names.router("risky"), 1min, message).otherwise([](const caf::error& error) {
    return error_text(error);
  });
}

}  // namespace

int main(int argc, char** argv) {
  const auto setting = [](const char* name, const char* otherwise) {
    return std::getenv(name) ? std::getenv(name) : otherwise;
  };
  const std::vector<std::string> program{"/usr/bin/python3", setting("SCRIPT", "")};
  const std::chrono::milliseconds time_limit{std::stoi(setting("TIME_LIMIT_MS", "60000"))};
  const auto flowing = [](workflow& flow, const work& input) {
    return flow.step("work", [&] { return ask(flow.names().router("risky"), 10s, input); }, {.attempts = 1});
  };
  return run_program_without_store(
      argc, argv,
      {.name = "lab",
       .options = {bind_option("greeting", greeting, "what the workers answer")},
       .parts = {keyed_service("tally", counting), service("plain", in_node),
                 isolated_service("risky", in_process,
                                  {.processes = 4, .memory_max = 32_MiB, .time_limit = time_limit}),
                 external_service<count_words>("words", program, {.time_limit = time_limit}),
                 durable_jobs([=](const services& names) { return workers(names, program, time_limit); }),
                 transactions(), durable_workflows({workflow_for<work>(flowing)}),
                 http_front({rest::route("POST /work", work_or_error), offer<work, reach_out>("risky"),
                             offer<work>("plain"), offer<count_words>("words"), offer_keyed<add>("tally"),
                             offer_job<work>(), offer_job<count_words>(), offer_workflow<work>()})}});
}

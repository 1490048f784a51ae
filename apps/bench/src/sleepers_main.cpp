// SPDX-License-Identifier: BSD-3-Clause
// bulwark-sleepers: an application whose handlers block, for `bulwark-bench --what blocked` and for tests.
//
//     bulwark-sleepers ask foreman/1 20000
//
// makes the 20 workers of n1 sleep for 20 000 ms each. They are ordinary children with a progress_limit of 2
// s. The answer reports when the last request completed: "2004 ms: 0 done, 20 hung, 0 failed".
#include <caf/all.hpp>
#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/reply_promise.hpp"
#include "bulwark/program.hpp"
#include "bulwark/supervision/actor_child.hpp"

namespace {

using namespace bulwark;
using namespace std::chrono_literals;

constexpr int worker_count = 20;

caf::behavior sleeping(service_actor*) {
  return {[](int ms) {
    std::this_thread::sleep_for(std::chrono::milliseconds{ms});
    return true;
  }};
}

/// Collects the outcomes of one request to each worker.
struct sleep_round {
  reply_promise report;
  instant began = std::chrono::steady_clock::now();
  int done = 0, hung = 0, failed = 0;

  void count(int& outcome) {
    ++outcome;
    if (done + hung + failed < worker_count) return;
    report.deliver(std::to_string((std::chrono::steady_clock::now() - began) / 1ms) +
                   " ms: " + std::to_string(done) + " done, " + std::to_string(hung) + " hung, " +
                   std::to_string(failed) + " failed");
  }
};

caf::behavior dispatching(service_actor* self, const std::vector<caf::actor>& workers) {
  return {[=](const std::string& ms) {
    const int length = std::stoi(ms);
    const auto round = std::make_shared<sleep_round>(sleep_round{reply_promise{self}});
    for (const auto& worker : workers)
      self->request(worker, 8s, length)
          .then([round](bool) { round->count(round->done); },
                [round](const caf::error& error) {
                  round->count(error == service_error::hung ? round->hung : round->failed);
                });
    return reply_promise::later();
  }};
}

std::vector<child> make_children(const services& names) {
  const auto node = std::to_string(names.node());
  supervisor_options pool{.name = "workers", .flags = {.intensity = supervisor_flags::unlimited}};
  std::vector<caf::actor> workers;
  for (int number = 1; number <= worker_count; ++number) {
    const auto id = "w" + std::to_string(number);
    auto worker = published(names, (id + '/').append(node), actor_child(id, sleeping));
    worker.spec.progress_limit = 2s;
    worker.spec.delays.reset_after = 0s;
    workers.push_back(worker.ref);
    pool.children.push_back(std::move(worker));
  }
  return {supervisor_child(std::move(pool)),
          published(names, "foreman/" + node, actor_child("foreman", dispatching, workers))};
}

}  // namespace

int main(int argc, char** argv) {
  return run_program(argc, argv, {.name = "bulwark-sleepers", .children = make_children});
}

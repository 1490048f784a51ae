// SPDX-License-Identifier: BSD-3-Clause
// bulwark-sleepers: an application whose handlers block, for `bulwark-bench --what blocked` and for tests.
//
//     bulwark-sleepers ask foreman/1 20000
//
// has the 20 workers of n1 sleep for 20 000 ms each. They are ordinary children with a progress_limit of 2 s.
// The answer tells when the last of them was heard of: "2004 ms: 0 done, 20 hung, 0 failed".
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

constexpr int workers = 20;

caf::behavior sleeping(service_actor*) {
  return {[](int ms) {
    std::this_thread::sleep_for(std::chrono::milliseconds{ms});
    return true;
  }};
}

/// One job for each worker.
struct shift {
  reply_promise report;
  instant began = std::chrono::steady_clock::now();
  int done = 0, hung = 0, failed = 0;

  void count(int& outcome) {
    ++outcome;
    if (done + hung + failed < workers) return;
    report.deliver(std::to_string((std::chrono::steady_clock::now() - began) / 1ms) +
                   " ms: " + std::to_string(done) + " done, " + std::to_string(hung) + " hung, " +
                   std::to_string(failed) + " failed");
  }
};

caf::behavior overseeing(service_actor* self, const std::vector<caf::actor>& crew) {
  return {[=](const std::string& ms) {
    const int length = std::stoi(ms);
    const auto all = std::make_shared<shift>(shift{reply_promise{self}});
    for (const auto& one : crew)
      self->request(one, 8s, length)
          .then([all](bool) { all->count(all->done); },
                [all](const caf::error& why) {
                  all->count(why == service_error::hung ? all->hung : all->failed);
                });
    return reply_promise::later();
  }};
}

std::vector<child> site(const services& names) {
  const auto node = std::to_string(names.node());
  supervisor_options pool{.name = "workers", .flags = {.intensity = supervisor_flags::unlimited}};
  std::vector<caf::actor> crew;
  for (int number = 1; number <= workers; ++number) {
    const auto id = "w" + std::to_string(number);
    auto one = published(names, (id + '/').append(node), actor_child(id, sleeping));
    one.spec.progress_limit = 2s;
    one.spec.delays.reset_after = 0s;
    crew.push_back(one.ref);
    pool.children.push_back(std::move(one));
  }
  return {supervisor_child(std::move(pool)),
          published(names, "foreman/" + node, actor_child("foreman", overseeing, crew))};
}

}  // namespace

int main(int argc, char** argv) {
  return run_program(argc, argv, {.name = "bulwark-sleepers", .children = site});
}

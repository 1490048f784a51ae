// SPDX-License-Identifier: BSD-3-Clause
// Measures the CPU time of a call with and without isolation, and the time from a crash to the next answer.
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <future>
#include <thread>

#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/supervision/isolated_child.hpp"
#include "bulwark/supervision/messages.hpp"

namespace {

using namespace bulwark;
using namespace std::chrono_literals;

constexpr int calls = 30'000;
int* volatile nowhere = nullptr;

caf::behavior echoing(service_actor* self) {
  return handlers(
      self, [](const std::string& text) { return text; }, [](int) { return ::getpid(); },
      [](bool) {
        ::prctl(PR_SET_DUMPABLE, 0);
        *nowhere = 1;
      });
}

double cpu_microseconds(pid_t pid) {
  clockid_t clock{};
  timespec used{};
  ::clock_getcpuclockid(pid, &clock);
  ::clock_gettime(clock, &used);
  return static_cast<double>(used.tv_sec) * 1e6 + static_cast<double>(used.tv_nsec) / 1e3;
}

pid_t pid_of(const caf::actor& worker) {
  pid_t pid = 0;
  const caf::scoped_actor self{worker->home_system()};
  self->request(worker, 30s, 0)
      .receive([&](int answer) { pid = answer; },
               [](const caf::error& error) { throw std::runtime_error{error_text(error)}; });
  return pid;
}

void call_repeatedly(service_actor* self, const caf::actor& worker, int left, std::promise<bool>* finished) {
  ask<std::string>(worker, 30s, std::string(64, 'x')).start(self, [=](const auto& answer) {
    if (!answer || left == 1) return finished->set_value(bool{answer});
    call_repeatedly(self, worker, left - 1, finished);
  });
}

double cpu_per_call(const caf::actor& worker) {
  const auto used = [pid = pid_of(worker)] {
    return cpu_microseconds(0) + (pid == ::getpid() ? 0 : cpu_microseconds(pid));
  };
  const auto before = used();
  std::promise<bool> finished;
  worker->home_system().spawn(
      [&](service_actor* self, int count) { call_repeatedly(self, worker, count, &finished); }, calls);
  if (!finished.get_future().get()) throw std::runtime_error{"a call has failed"};
  return (used() - before) / calls;
}

void measure_crashes(const caf::actor& worker) {
  std::vector<double> times;
  while (times.size() < 31) {
    std::this_thread::sleep_for(100ms);  // The next spare gets ready.
    const auto began = std::chrono::steady_clock::now();
    caf::anon_send(worker, true);
    pid_of(worker);
    times.push_back(
        std::chrono::duration<double, std::milli>{std::chrono::steady_clock::now() - began}.count());
  }
  const auto first = times.front();
  std::ranges::sort(times);
  std::printf("from a crash to the next answer: median %.1f ms, the first %.1f ms\n", times[times.size() / 2],
              first);
}

}  // namespace

int main() {
  run_if_isolated();
  node_config config;
  add_supervision_messages(config);
  caf::actor_system system{config};
  std::vector workers{actor_child("in the process", echoing), isolated_child("isolated", echoing)};
  for (auto& worker : workers) {
    worker.ref = make_stable_ref(system, {.name = worker.spec.id});
    worker.spec.delays = {.initial = 1ms,
                          .max = 1ms};  // The processes of services and jobs have these delays.
  }
  const auto root =
      spawn_supervisor(system, {.flags = {.intensity = supervisor_flags::unlimited}, .children = workers});
  for (const auto& worker : workers)
    std::printf("%s: %.1f us of CPU time per call\n", worker.spec.id.c_str(), cpu_per_call(worker.ref));
  measure_crashes(workers.back().ref);
  ask_to_stop(root);
}

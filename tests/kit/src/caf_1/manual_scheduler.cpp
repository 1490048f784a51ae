// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/testkit/manual_scheduler.hpp"

#include <caf/all.hpp>
#include <caf/detail/actor_system_access.hpp>
#include <caf/thread_hook.hpp>
#include <map>
#include <memory>
#include <utility>

#include "bulwark/actors/compat.hpp"

namespace bulwark::testkit {

namespace {

struct manual_clock final : bulwark::detail::virtual_clock {
  time_point now() const noexcept override { return time; }

  using virtual_clock::schedule;
  caf::disposable schedule(time_point when, caf::action callback) override {
    return timers.emplace(when, std::move(callback))->second.as_disposable();
  }

  instant time{};
  std::multimap<instant, caf::action> timers;
};

struct manual_run_queue final : caf::scheduler {
  void schedule(caf::resumable* job) override { jobs.push_back(job); }
  void delay(caf::resumable* job) override { jobs.push_back(job); }
  void start() override {}
  void stop() override {
    while (run_once()) {
    }
  }

  bool run_once() {
    if (jobs.empty()) return false;
    auto* const job = jobs.front();
    jobs.pop_front();
    if (job->resume(this, 1) == caf::resumable::resume_later)
      jobs.push_front(job);
    else
      caf::intrusive_ptr_release(job);
    return true;
  }

  std::deque<caf::resumable*> jobs;
};

/// A system calls the hooks of its configuration before it creates its default clock and scheduler.
struct manual_hook final : caf::thread_hook {
  void init(caf::actor_system& system) override {
    caf::detail::actor_system_access access{system};
    access.clock(std::make_unique<manual_clock>());
    access.scheduler(std::make_unique<manual_run_queue>());
  }
  void thread_started(caf::thread_owner) override {}
  void thread_terminates() override {}
};

manual_run_queue& run_queue_of(caf::actor_system* system) {
  return dynamic_cast<manual_run_queue&>(system->scheduler());
}
manual_clock& clock_of(caf::actor_system* system) { return dynamic_cast<manual_clock&>(system->clock()); }

}  // namespace

void manual_scheduler::use_for(caf::actor_system_config& config) { config.add_thread_hook<manual_hook>(); }

std::deque<caf::resumable*>& manual_scheduler::jobs() const { return run_queue_of(system_).jobs; }
bool manual_scheduler::run_once() const { return run_queue_of(system_).run_once(); }
instant& manual_scheduler::time() const { return clock_of(system_).time; }

std::optional<instant> manual_scheduler::next_timer() const {
  auto& timers = clock_of(system_).timers;
  while (!timers.empty() && timers.begin()->second.disposed()) timers.erase(timers.begin());
  return timers.empty() ? std::nullopt : std::optional{timers.begin()->first};
}

void manual_scheduler::ring() const {
  auto& timers = clock_of(system_).timers;
  while (!timers.empty() && timers.begin()->first <= time()) timers.extract(timers.begin()).mapped().run();
}

}  // namespace bulwark::testkit

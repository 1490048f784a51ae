// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <caf/all.hpp>
#include <caf/detail/actor_system_access.hpp>
#include <caf/detail/cleanup_and_release.hpp>
#include <caf/thread_hook.hpp>
#include <caf/thread_owner.hpp>
#include <memory>

#include "bulwark/actors/node_config.hpp"
#include "node_clock.hpp"
#include "runtime/node_scheduler.hpp"

namespace bulwark {

namespace {

class node_scheduler final : public caf::scheduler, public actor_threads {
 public:
  /// The system keeps the clock until after stop().
  node_scheduler(caf::actor_system& system, node_clock& clock) : actor_threads{system}, clock_{clock} {
    const auto& settings = system.config();
    const node_config_options defaults;
    make_pool(this,
              {.width = std::max<std::size_t>(
                   1, caf::get_or(settings, "caf.scheduler.max-threads", std::size_t{2})),
               .spares_max = caf::get_or(settings, spare_threads_setting, defaults.spare_threads)},
              caf::get_or(settings, "caf.scheduler.max-throughput", defaults.throughput));
  }

  void start() override {
    start_threads([this] { clock_.run(); });
  }

  void stop() override {
    stop_pool();
    clock_.stop();
    join_clock();
    clock_.cancel_all();
    while (auto* const leftover = take_leftover()) caf::detail::cleanup_and_release(leftover);
  }

  void schedule(caf::resumable* job) override { push(job); }
  void delay(caf::resumable* job) override { push(job); }

 private:
  node_clock& clock_;
};

/// An actor system initializes its thread hooks before it creates its default clock and scheduler.
class scheduler_hook final : public caf::thread_hook {
 public:
  void init(caf::actor_system& system) override {
    auto clock = std::make_unique<node_clock>();
    caf::detail::actor_system_access access{system};
    access.scheduler(std::make_unique<node_scheduler>(system, *clock));
    access.clock(std::move(clock));
  }
  void thread_started(caf::thread_owner) override {}
  void thread_terminates() override {}
};

}  // namespace

void use_node_scheduler(caf::actor_system_config& config) { config.add_thread_hook<scheduler_hook>(); }

actor_host host_of(caf::actor_system& system) { return &system.scheduler(); }

std::size_t throughput_of(caf::actor_system& system) {
  const auto* scheduler = dynamic_cast<const node_scheduler*>(&system.scheduler());
  return scheduler ? scheduler->throughput() : node_config_options{}.throughput;
}

void schedule_turn(caf::actor_system& system, caf::resumable* job) { system.scheduler().schedule(job); }
void announce_thread(caf::actor_system& system) { system.thread_started(caf::thread_owner::scheduler); }

bool has_virtual_time(caf::actor_system& system) {
  return dynamic_cast<const detail::virtual_clock*>(&system.clock()) != nullptr;
}

}  // namespace bulwark

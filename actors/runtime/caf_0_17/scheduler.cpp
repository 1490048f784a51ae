// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <caf/all.hpp>

#include "bulwark/actors/node_config.hpp"
#include "node_clock.hpp"
#include "runtime/node_scheduler.hpp"

namespace bulwark {

namespace {

class node_scheduler final : public caf::scheduler::abstract_coordinator, public actor_threads {
 public:
  explicit node_scheduler(caf::actor_system& system) : abstract_coordinator{system}, actor_threads{system} {}

  static caf::actor_system::module* make(caf::actor_system& system, caf::detail::type_list<>) {
    return new node_scheduler(system);
  }

  /// CAF spawns its first actors before it starts its modules.
  void init(caf::actor_system_config& settings) override {
    abstract_coordinator::init(settings);
    make_pool(
        host_of(system()),
        {.width = std::max<std::size_t>(1, num_workers()),
         .spares_max = caf::get_or(settings, spare_threads_setting, node_config_options{}.spare_threads)},
        max_throughput());
  }

  void start() override {
    start_threads([this] { clock_.run(); });
    abstract_coordinator::start();
  }

  void stop() override {
    stop_pool();
    stop_actors();
    clock_.stop();
    join_clock();
    clock_.cancel_all();
    while (auto* const leftover = take_leftover()) cleanup_and_release(leftover);
  }

  [[gnu::hot]] void enqueue(caf::resumable* job) override { push(job); }
  [[gnu::hot]] caf::actor_clock& clock() noexcept override { return clock_; }

 private:
  node_clock clock_;
};

}  // namespace

void use_node_scheduler(caf::actor_system_config& config) { config.load<node_scheduler>(); }

actor_host host_of(caf::actor_system& system) { return system.dummy_execution_unit(); }
std::size_t throughput_of(caf::actor_system& system) { return system.scheduler().max_throughput(); }
void schedule_turn(caf::actor_system& system, caf::resumable* job) { system.scheduler().enqueue(job); }
void announce_thread(caf::actor_system& system) { system.thread_started(); }

[[gnu::hot]] bool has_virtual_time(caf::actor_system& system) {
  return !system.scheduler().detaches_utility_actors();
}

}  // namespace bulwark

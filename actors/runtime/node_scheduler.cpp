// SPDX-License-Identifier: BSD-3-Clause
#include "node_scheduler.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <caf/detail/set_thread_name.hpp>
#include <caf/scoped_execution_unit.hpp>
#include <memory>
#include <thread>
#include <utility>

#include "actor_flags.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/actors/short_turn.hpp"
#include "node_clock.hpp"
#include "quiet_logger.hpp"
#include "worker_pool.hpp"

namespace bulwark {

namespace {

constinit thread_local int short_turns = 0;

/// What CAF wants from a scheduler, done by a worker_pool whose jobs are actors.
class node_scheduler final : public caf::scheduler::abstract_coordinator, worker_pool::client {
 public:
  explicit node_scheduler(caf::actor_system& system) : abstract_coordinator{system}, unit_{&system} {}

  static caf::actor_system::module* make(caf::actor_system& system, caf::detail::type_list<>) {
    return new node_scheduler(system);
  }

  /// CAF spawns its first actors before it starts its modules.
  void init(caf::actor_system_config& settings) override {
    abstract_coordinator::init(settings);
    const worker_pool_options options{
        .width = std::max<std::size_t>(1, num_workers()),
        .spares_max = caf::get_or(settings, spare_threads_setting, node_config_options{}.spare_threads)};
    pool_ = std::make_unique<worker_pool>(static_cast<worker_pool::client&>(*this), options);
  }

  void start() override {
    pool_->start();
    timer_ = std::thread{[this] { host_thread("bulwark.clock", [this] { clock_.run(); }); }};
    abstract_coordinator::start();
  }

  void stop() override {
    pool_->stop();
    stop_actors();
    clock_.stop();
    timer_.join();
    clock_.cancel_all();
    while (const auto left = pool_->take_leftover()) cleanup_and_release(actor_of(left));
  }

  [[gnu::hot]] void enqueue(caf::resumable* what) override {
    const bool is_system = what->subtype() == caf::resumable::scheduled_actor &&
                           static_cast<caf::scheduled_actor*>(what)->getf(is_system_actor_flag);
    pool_->push(what, is_system ? worker_pool::system_lane : worker_pool::user_lane, short_turns > 0);
  }

  [[gnu::hot]] caf::actor_clock& clock() noexcept override { return clock_; }

  [[nodiscard]] scheduler_stats stats() const { return pool_->stats(); }

 private:
  static caf::resumable* actor_of(worker_pool::job what) { return static_cast<caf::resumable*>(what); }

  [[gnu::hot]] bool run(worker_pool::job what) override {
    forget_quiet_logger(system());
    return actor_of(what)->resume(&unit_, max_throughput()) == caf::resumable::resume_later;
  }

  [[gnu::hot]] void release(worker_pool::job what) override { caf::intrusive_ptr_release(actor_of(what)); }

  void takes_long(worker_pool::job what) override {
    if (auto* service = dynamic_cast<service_actor*>(actor_of(what)))
      service->handler_watch().report_if_blocked();
  }

  void lacks_threads(const std::string& why) override {
    complain("threads", "actors wait, as handlers block their threads and " + why);
  }

  void host_thread(const char* name, const std::function<void()>& life) override {
    caf::detail::set_thread_name(name);
    system().thread_started();
    life();
    system().thread_terminates();
  }

  caf::scoped_execution_unit unit_;  ///< one for all threads: actors keep its address, and threads may end
  node_clock clock_;
  std::thread timer_;
  std::unique_ptr<worker_pool> pool_;
};

}  // namespace

[[gnu::hot]] short_turn::short_turn() noexcept { ++short_turns; }
[[gnu::hot]] short_turn::~short_turn() { --short_turns; }

[[gnu::hot]] long_stretch::long_stretch() noexcept : turns_around_{std::exchange(short_turns, 0)} {
  worker_pool::expect_long_turn();
}
[[gnu::hot]] long_stretch::~long_stretch() { short_turns = turns_around_; }

scheduler_stats scheduler_stats_of(caf::actor_system& system) {
  const auto* own = dynamic_cast<const node_scheduler*>(&system.scheduler());
  return own ? own->stats() : scheduler_stats{};
}

void use_node_scheduler(caf::actor_system_config& config) { config.load<node_scheduler>(); }

}  // namespace bulwark

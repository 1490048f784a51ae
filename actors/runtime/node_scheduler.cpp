// SPDX-License-Identifier: BSD-3-Clause
#include "node_scheduler.hpp"

#include <caf/all.hpp>
#include <caf/detail/set_thread_name.hpp>
#include <utility>

#include "bulwark/actors/batching_actor.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/actors/short_turn.hpp"
#include "quiet_logger.hpp"

namespace bulwark {

namespace {

caf::resumable* actor_of(worker_pool::job task) { return static_cast<caf::resumable*>(task); }

}  // namespace

void actor_threads::make_pool(actor_host host, const worker_pool_options& options, std::size_t throughput) {
  host_ = host;
  throughput_ = throughput;
  pool_ = std::make_unique<worker_pool>(static_cast<worker_pool::client&>(*this), options);
}

void actor_threads::start_threads(std::function<void()> run_clock) {
  pool_->start();
  timer_ = std::thread{[this, body = std::move(run_clock)] { host_thread("bulwark.clock", body); }};
}

[[gnu::hot]] bool actor_threads::run(worker_pool::job task) {
  forget_quiet_logger(actor_system_);
  return actor_of(task)->resume(host_, throughput_) == caf::resumable::resume_later;
}

[[gnu::hot]] void actor_threads::release(worker_pool::job task) {
  caf::intrusive_ptr_release(actor_of(task));
}

void actor_threads::takes_long(worker_pool::job task) {
  if (auto* service = dynamic_cast<service_actor*>(actor_of(task)))
    service->handler_watch().report_if_blocked();
}

void actor_threads::lacks_threads(const std::string& reason) {
  complain("threads", "actors are waiting because handlers block their threads and " + reason);
}

void actor_threads::host_thread(const char* name, const std::function<void()>& body) {
  caf::detail::set_thread_name(name);
  announce_thread(actor_system_);
  body();
  actor_system_.thread_terminates();
}

[[gnu::hot]] short_turn::short_turn() noexcept { ++actor_threads::short_turns; }
[[gnu::hot]] short_turn::~short_turn() { --actor_threads::short_turns; }

[[gnu::hot]] long_stretch::long_stretch() noexcept
    : turns_around_{std::exchange(actor_threads::short_turns, 0)} {
  worker_pool::expect_long_turn();
}
[[gnu::hot]] long_stretch::~long_stretch() { actor_threads::short_turns = turns_around_; }

batching_actor::batching_actor(caf::actor_config& config) : system_actor{config} { setf(makes_batches_flag); }

scheduler_stats scheduler_stats_of(caf::actor_system& system) {
  const auto* threads = dynamic_cast<const actor_threads*>(&system.scheduler());
  return threads ? threads->stats() : scheduler_stats{};
}

}  // namespace bulwark

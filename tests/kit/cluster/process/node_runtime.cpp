// SPDX-License-Identifier: BSD-3-Clause
#include "node_runtime.hpp"

#include <algorithm>

#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/consensus/cluster_node.hpp"
#include "runtime/actor_flags.hpp"
#include "runtime/node_scheduler.hpp"

namespace bulwark::testkit::detail {

namespace {

std::unique_ptr<caf::actor_system_config> make_simulated_config(
    const std::function<void(caf::actor_system_config&)>& configure) {
  auto config = std::make_unique<caf::actor_system_config>();
  manual_scheduler::use_for(*config);
  virtual_multiplexer::use_for(*config);
  add_actors_messages(*config);
  add_link_messages(*config);
  consensus::add_cluster_messages(*config);
  if (configure) configure(*config);
  return config;
}

const caf::scheduled_actor* actor_of_job(caf::resumable* job) {
  if (job->subtype() != caf::resumable::scheduled_actor) return nullptr;
  return static_cast<caf::scheduled_actor*>(job);
}

std::string actor_label(const caf::actor& handle) {
  if (const auto* service = actor_as<const service_actor>(handle)) return service->label();
  const auto* actor = actor_as<const caf::local_actor>(handle);
  return actor ? actor->name() + (' ' + std::to_string(actor->id())) : "an actor";
}

void keep_forever(std::shared_ptr<void> object) {
  static auto& abandoned = *new std::vector<std::shared_ptr<void>>;
  abandoned.push_back(std::move(object));
}

}  // namespace

node_runtime::node_runtime(virtual_process& process, simulation& world, virtual_disk& disk,
                           blocking_watchdog& watchdog,
                           const std::function<void(caf::actor_system_config&)>& configure)
    : process_{process},
      world_{world},
      watchdog_{watchdog},
      disk_waiters_{world, disk},
      schedule_{process.next_random()},
      config_{make_simulated_config(configure)},
      system_{std::make_unique<caf::actor_system>(*config_)},
      network_{dynamic_cast<virtual_multiplexer&>(system_->middleman().backend())} {
  update_clock();
}

node_runtime::~node_runtime() {
  kill_all_actors();
  if (system_->registry().running() == 0) return;
  // CAF would wait forever for an actor that has its own thread. The test has already failed because of it.
  keep_forever(std::move(system_));
  keep_forever(std::move(config_));
}

void node_runtime::update_clock() {
  time_ = process_.steady_time();
  has_due_timers_ = next_actor_timer() <= world_.now();
  disk_waiters_.release_due(jobs_);
}

duration node_runtime::next_actor_timer() const {
  const auto due = scheduler_.next_timer();
  return due ? world_.now() + (*due - time_) : duration::max();
}

duration node_runtime::next_timer() const {
  return std::min(next_actor_timer(), disk_waiters_.next_release());
}

std::size_t node_runtime::put_system_actors_first() {
  const auto others = std::partition(jobs_.begin(), jobs_.end(), [](caf::resumable* job) {
    const auto* actor = actor_of_job(job);
    return !actor || actor->getf(is_system_actor_flag);
  });
  return static_cast<std::size_t>(others - jobs_.begin());
}

void node_runtime::run_turn(bool is_processor_limited) {
  const process_scope scope{process_};
  auto actors = jobs_.size();
  if (is_processor_limited && schedule_.below(2) == 0) {
    const auto system_actors = put_system_actors_first();
    if (system_actors > 0 || network_.has_jobs() || has_due_timers_) actors = system_actors;
  }
  const auto choice =
      schedule_.below(actors + std::size_t{network_.has_jobs()} + std::size_t{has_due_timers_});
  if (choice < actors) {
    run_actor(choice);
  } else if (choice == actors && network_.has_jobs()) {
    network_.run_once();
  } else {
    has_due_timers_ = false;
    scheduler_.ring();
  }
}

void node_runtime::run_actor(std::size_t index) {
  std::swap(jobs_.front(), jobs_[index]);
  if (const auto* actor = actor_of_job(jobs_.front())) {
    track(*actor);
    if (disk_waiters_.hold(jobs_.front(), *actor)) return jobs_.pop_front();
    last_actor_id_ = actor->id();
    world_.trace(last_actor_id_);
  }
  const auto older_jobs = std::ssize(jobs_) - 1;
  watchdog_.run(describe_turn_, [this] { scheduler_.run_once(); });
  // CAF schedules a receiver where its sender runs. Moving it to its own node lets the cluster detect the
  // misuse.
  for (auto job = jobs_.begin() + older_jobs; job != jobs_.end();) {
    const auto* actor = actor_of_job(*job);
    if (actor && &actor->home_system() != system_.get()) {
      schedule_turn(actor->home_system(), *job);
      job = jobs_.erase(job);
    } else {
      ++job;
    }
  }
  if (system_->detached_actors() > threads_of_caf_)
    throw test_cluster_error{
        process_.name() +
        " has spawned an actor with its own thread, which a test cluster cannot control. "
        "Use actor_child() with {.blocking = true} instead of caf::detached."};
}

bool node_runtime::track(const caf::scheduled_actor& actor) {
  if (actors_.contains(actor.id())) return false;
  if (actors_.size() >= prune_at_) {
    std::erase_if(actors_, [](const auto& entry) { return !caf::actor_cast<caf::actor>(entry.second); });
    prune_at_ = std::max(prune_at_, 2 * actors_.size());
  }
  actors_.emplace(actor.id(), actor.address());
  return true;
}

std::string node_runtime::last_actor() const {
  caf::actor handle;
  if (actors_.contains(last_actor_id_)) handle = caf::actor_cast<caf::actor>(actors_.at(last_actor_id_));
  return actor_label(handle) + " on " + process_.name();
}

std::vector<std::string> node_runtime::living_actors() const {
  std::vector<std::string> labels;
  for (const auto& [id, address] : actors_) {
    const auto handle = caf::actor_cast<caf::actor>(address);
    if (handle && handle->getf(caf::abstract_actor::is_registered_flag))
      labels.push_back(actor_label(handle));
  }
  std::ranges::sort(labels);
  return labels;
}

void node_runtime::kill_all_actors() {
  disk_waiters_.release_all(jobs_);
  for (const auto& [id, address] : actors_) kill_now(caf::actor_cast<caf::actor>(address));
  finish_jobs();
  network_.stop_broker();
  finish_jobs();
  // Timers hold actors, which must be released while the system is intact.
  while (const auto due = scheduler_.next_timer()) {
    time_ = std::max(time_, *due);
    scheduler_.ring();
    finish_jobs();
  }
}

void node_runtime::finish_jobs() {
  for (network_.run(); !jobs_.empty(); network_.run()) {
    if (const auto* actor = actor_of_job(jobs_.front()); actor && track(*actor))
      kill_now(caf::actor_cast<caf::actor>(actor->address()));
    scheduler_.run_once();
  }
}

}  // namespace bulwark::testkit::detail

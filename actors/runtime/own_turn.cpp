// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/own_turn.hpp"

#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/process_messages.hpp"
#include "elements.hpp"
#include "node_scheduler.hpp"

namespace bulwark {

namespace {

thread_local own_turn* open_turn = nullptr;

void run_here(caf::actor_system& system, caf::resumable* job, std::size_t throughput) {
  switch (job->resume(host_of(system), throughput)) {
    case caf::resumable::resume_later: schedule_turn(system, job); break;
    case caf::resumable::done:
    case caf::resumable::awaiting_message: caf::intrusive_ptr_release(job); break;
    case caf::resumable::shutdown_execution_unit: break;
  }
}

}  // namespace

own_turn::own_turn(caf::actor_system& system, std::size_t turns_max) noexcept
    : system_{system}, turns_max_{turns_max}, outer_{open_turn} {
  if (!outer_) open_turn = this;
}

own_turn::~own_turn() {
  if (outer_) return;
  run();
  open_turn = nullptr;
}

void own_turn::run() {
  if (waiting_.empty()) return;
  const auto throughput = throughput_of(system_);
  // Each may add more, so by index.
  while (next_ < waiting_.size()) {
    auto* const job = waiting_[next_];
    if (++next_ > turns_max_) {
      schedule_turn(system_, job);
      continue;
    }
    run_here(system_, job, throughput);
  }
  waiting_.clear();
  next_ = 0;
}

std::function<void()> detail::post_for_this_thread(const caf::actor& receiver, letter message) {
  auto& system = receiver->home_system();
  std::function<void()> turn;
  taking_host mine{system, [&](caf::resumable* job) {
                     turn = [&system, job] { run_here(system, job, throughput_of(system)); };
                   }};
  hand_on(receiver, new_element(std::move(message.sender), message.id, std::move(message.content)),
          actor_host{&mine});
  return turn;
}

void prompt_actor::enqueue(caf::mailbox_element_ptr element, actor_host host) {
  if (auto* const turn = open_turn; prompt_ && turn && &turn->system_ == &home_system()) {
    taking_host mine{home_system(), [turn, first = goes_first_](caf::resumable* job) {
                       auto& line = turn->waiting_;
                       line.insert(
                           first ? line.begin() + static_cast<std::ptrdiff_t>(turn->next_) : line.end(), job);
                     }};
    return service_actor::enqueue(std::move(element), actor_host{&mine});
  }
  service_actor::enqueue(std::move(element), host);
}

}  // namespace bulwark

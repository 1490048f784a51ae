// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/own_turn.hpp"

#include <caf/all.hpp>
#include <caf/scoped_execution_unit.hpp>
#include <utility>

namespace bulwark {

namespace {

thread_local own_turn* open_turn = nullptr;

}  // namespace

/// Takes the actors that prompt_actor::enqueue sends here.
struct own_turn::host final : caf::scoped_execution_unit {
  host(own_turn& turn, bool first) : caf::scoped_execution_unit{&turn.system_}, turn_{turn}, first_{first} {}

  void exec_later(caf::resumable* job) override {
    auto& line = turn_.waiting_;
    line.insert(first_ ? line.begin() + static_cast<std::ptrdiff_t>(turn_.next_) : line.end(), job);
  }

 private:
  own_turn& turn_;
  const bool first_;
};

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
  const auto throughput = system_.scheduler().max_throughput();
  caf::scoped_execution_unit unit{&system_};
  // Each may add more, so by index.
  while (next_ < waiting_.size()) {
    auto* const job = waiting_[next_];
    if (++next_ > turns_max_) {
      system_.scheduler().enqueue(job);
      continue;
    }
    switch (job->resume(&unit, throughput)) {
      case caf::resumable::resume_later: system_.scheduler().enqueue(job); break;
      case caf::resumable::done:
      case caf::resumable::awaiting_message: caf::intrusive_ptr_release(job); break;
      case caf::resumable::shutdown_execution_unit: break;
    }
  }
  waiting_.clear();
  next_ = 0;
}

void prompt_actor::enqueue(caf::mailbox_element_ptr element, caf::execution_unit* host) {
  if (auto* const turn = open_turn; prompt_ && turn && &turn->system_ == &home_system()) {
    own_turn::host mine{*turn, goes_first_};
    return service_actor::enqueue(std::move(element), &mine);
  }
  service_actor::enqueue(std::move(element), host);
}

}  // namespace bulwark

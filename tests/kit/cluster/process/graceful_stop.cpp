// SPDX-License-Identifier: BSD-3-Clause
#include "graceful_stop.hpp"

#include <deque>

#include "bulwark/consensus/messages.hpp"
#include "node/drain_times.hpp"

namespace bulwark::testkit::detail {

namespace {

struct stop_step {
  std::function<void()> begin;
  std::function<bool()> is_done;
  duration timeout;
};

using stop_steps = std::shared_ptr<std::deque<stop_step>>;

constexpr duration stop_poll_interval = std::chrono::milliseconds{10};

void run_stop_steps(node_process& process, const stop_steps& steps) {
  for (; !steps->empty(); steps->pop_front()) {
    auto& step = steps->front();
    if (step.begin) std::exchange(step.begin, nullptr)();
    if (step.is_done() || step.timeout <= duration::zero()) continue;
    step.timeout -= stop_poll_interval;
    return process.after(stop_poll_interval, [&process, steps] { run_stop_steps(process, steps); });
  }
  caf::anon_send(process.find({}), stop_tree{node::tree_stop_timeout_ms});
}

bool has_left_group(const consensus::node_branches& branches) {
  const auto group = branches.board()->latest();
  const auto* self = group ? group->nodes().find(branches.life().node) : nullptr;
  return !self || !self->is_live();
}

}  // namespace

void stop_gracefully(node_process& process) {
  if (process.phase() == node::node_phase::draining) return;
  process.set_phase(node::node_phase::draining);
  const auto& branches = process.branches();
  const auto& names = branches.services();
  const duration half_of_drain = process.options().drain / 2;
  const auto steps = std::make_shared<std::deque<stop_step>>(std::deque<stop_step>{
      {[&] { caf::anon_send(branches.replica(), consensus::transfer_leadership{}); },
       [&] { return process.leader() != process.id() || !branches.has_successor(); }, half_of_drain},
      {[&] { names.begin_drain(); }, [&] { return !names.is_drain_held(); }, half_of_drain},
      {[&] { names.withdraw_all(); }, [&] { return branches.is_relieved(); }, half_of_drain},
      {nullptr, [&] { return !branches.has_successor(); }, node::hand_over_grace},
      {[&] { caf::anon_send(process.find({}), terminate_child{"app"}); },
       [&] { return !process.find("app"); }, node::app_stop_timeout},
      {[&] { branches.leave(duration::zero()); }, [&] { return has_left_group(branches); },
       node::leave_timeout}});
  process.after({}, [&process, steps] { run_stop_steps(process, steps); });
}

}  // namespace bulwark::testkit::detail

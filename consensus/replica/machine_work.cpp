// SPDX-License-Identifier: BSD-3-Clause
#include "machine_work.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/actors/core/invariant.hpp"

namespace bulwark::consensus {

machine_work::machine_work(caf::event_based_actor& self, apply_queue& queue,
                           const replica_actor_options& options, callbacks hooks)
    : self_{self},
      queue_{queue},
      options_{options},
      callbacks_{std::move(hooks)},
      askers_{self, queue, options.save_piece_bytes},
      snapshots_{
          self, queue, options, {callbacks_.step, [this] { askers_.forget_gathered(); }, callbacks_.failed}} {
}

disk_machine* machine_work::make_machine() {
  machine_ = options_.machine();
  disk_machine_ = dynamic_cast<disk_machine*>(machine_.get());
  if (disk_machine_) {
    disk_machine_->start(self_.system(), options_.log);
    snapshots_.set_disk_actor(disk_machine_->disk_actor());
  }
  return disk_machine_;
}

apply_queue::replies machine_work::replies_to(const apply& batch) {
  apply_queue::replies replies;
  replies.reserve(batch.what.commands.size());
  if (disk_machine_) disk_machine_->begin_slot(batch.at);
  for (const auto& entry : batch.what.commands) replies.push_back(machine_->apply(entry.payload));
  if (disk_machine_) disk_machine_->end_slot();
  return replies;
}

apply_queue::replies machine_work::replies_to(const query& request) const {
  apply_queue::replies replies;
  replies.push_back(machine_->query(request.payload));
  return replies;
}

template <class Effect>
void machine_work::offload(Effect& request) {
  const auto offloaded = std::make_shared<const Effect>(std::move(request));
  queue_.offload([this, offloaded] { return replies_to(*offloaded); },
                 [this, offloaded](apply_queue::replies replies) {
                   finish(*offloaded, std::move(replies));
                   callbacks_.offload_done();
                 });
}

void machine_work::execute(apply& batch) {
  BULWARK_INVARIANT(!snapshots_.is_restoring());
  const auto is_slow = [this](const command& entry) { return machine_->may_take_long(entry.payload); };
  if (std::ranges::any_of(batch.what.commands, is_slow))
    offload(batch);
  else if (batch.wants_replies)
    finish(batch, replies_to(batch));
  else
    deferred_ = std::move(batch);
}

void machine_work::execute(query& request) {
  if (machine_->may_take_long(request.payload)) return offload(request);
  finish(request, replies_to(request));
}

void machine_work::apply_deferred() {
  if (const auto batch = std::exchange(deferred_, std::nullopt)) finish(*batch, replies_to(*batch));
}

void machine_work::finish(const apply& batch, apply_queue::replies replies) {
  askers_.show(batch.at, *machine_);
  if (batch.wants_replies) callbacks_.step(replied{batch.number, std::move(replies)});
}

void machine_work::finish(const query& request, apply_queue::replies replies) {
  auto deferred = disk_machine_ ? disk_machine_->take_deferred_query() : disk_read{};
  if (!disk_machine_ || !deferred.read) return callbacks_.step(replied{request.number, std::move(replies)});
  const auto reply = [this, number = request.number](disk_read_result& result) {
    callbacks_.step(replied{number, {std::move(result.data)}});
  };
  self_.request(disk_machine_->disk_actor(), caf::infinite, std::move(deferred))
      .then([this, reply](disk_read_result& result) { queue_.enqueue(result, reply); },
            [this](caf::error& cause) { callbacks_.failed(std::move(cause)); });
}

void machine_work::request_state(const get_state& request, slot applied,
                                 const state_askers::promise& promise) {
  queue_.enqueue([this, request, applied, promise] {
    apply_deferred();
    askers_.add(request, applied, promise);
    if (!snapshots_.is_restoring()) askers_.show(applied, *machine_);
  });
}

void machine_work::resume(gather_more) {
  queue_.enqueue([this] { askers_.go_on(); });
}

void machine_work::resume(save_more request) {
  queue_.enqueue([this, request] { snapshots_.go_on_saving(request.at); });
}

void machine_work::report_machine_state() {
  queue_.enqueue([this] {
    if (snapshots_.is_restoring()) return;
    const bool understands = machine_->understands();
    if (std::exchange(understands_, understands) != understands) callbacks_.step(machine_state{understands});
  });
}

void machine_work::cancel() {
  queue_.cancel();
  askers_.give_up();
  snapshots_.give_up();
  if (disk_machine_) disk_machine_->stop();
}

}  // namespace bulwark::consensus

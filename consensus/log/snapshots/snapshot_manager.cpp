// SPDX-License-Identifier: BSD-3-Clause
#include "snapshot_manager.hpp"

#include "snapshot_writer_actor.hpp"

namespace bulwark::consensus {

caf::error replaced_replica() {
  return caf::make_error(caf::sec::runtime_error, "the log serves a later incarnation of this replica");
}

void snapshot_manager::close() {
  for (auto& pending : sealed_) pending.promise.deliver(caf::make_error(caf::sec::request_receiver_down));
  sealed_.clear();
  while (!writing_.empty()) discard(snapshot_key{writing_.begin()->first});
  store_.reset();
}

caf::result<log_snapshot_written> snapshot_manager::write(log_write_snapshot& request) {
  const snapshot_key key{request.group, request.installed};
  if (!store_->is_writer(request.group, request.incarnation)) return replaced_replica();
  if (request.offset == 0) {
    discard(key);
    try {
      begin(key, request.at);
    } catch (const log_failure& failure) {
      if (may_pass(failure.code())) {
        disk_->snapshot_refused(failure);
        return log_snapshot_written{};
      }
      self_.quit(to_error(failure));
      return caf::make_error(caf::sec::request_receiver_down);
    }
  }
  const auto open = writing_.find(key);
  if (open == writing_.end() || open->second.at != request.at) return log_snapshot_written{};
  self_.delegate(open->second.writer, std::move(request));
  return caf::delegated<log_snapshot_written>{};
}

void snapshot_manager::begin(const snapshot_key& key, slot at) {
  const std::shared_ptr<snapshot_writer> output = store_->begin_snapshot(key.first, at);
  auto writer = spawn_snapshot_writer(self_.system(), output, detached_, disk_);
  self_.monitor(writer);
  writing_[key] = {at, output, std::move(writer)};
}

void snapshot_manager::discard(const snapshot_key& key) {
  const auto open = writing_.find(key);
  if (open == writing_.end()) return;
  caf::anon_send(open->second.writer, stop_writing{});
  writing_.erase(open);
}

void snapshot_manager::discard(const log_discard_snapshot& request) {
  if (store_->is_writer(request.group, request.incarnation))
    discard(snapshot_key{request.group, request.installed});
}

void snapshot_manager::forget(group_id group) {
  std::erase_if(sealed_, [group](sealed_snapshot& pending) {
    if (pending.key.first != group) return false;
    pending.promise.deliver(replaced_replica());
    return true;
  });
  discard(snapshot_key{group, false});
  discard(snapshot_key{group, true});
}

caf::result<log_snapshot_saved> snapshot_manager::finish(const log_finish_snapshot& request) {
  const snapshot_key key{request.group, request.installed};
  if (!store_->is_writer(request.group, request.incarnation)) return replaced_replica();
  const auto open = writing_.find(key);
  if (open == writing_.end() || open->second.at != request.at) return log_snapshot_saved{false, 0, {}};
  store_->retain(request.group, request.retained_bytes);
  store_->hold_for_archive(request.group, request.hold);
  auto promise = self_.make_response_promise<log_snapshot_saved>();
  self_.request(open->second.writer, caf::infinite, seal_snapshot{})
      .then([this, key, promise, output = open->second.output](
                snapshot_sealed sealed) { on_sealed(key, output, sealed.done, promise); },
            [promise](caf::error& error) mutable { promise.deliver(std::move(error)); });
  return promise;
}

void snapshot_manager::on_sealed(const snapshot_key& key, const std::shared_ptr<snapshot_writer>& output,
                                 bool sealed, caf::typed_response_promise<log_snapshot_saved> promise) {
  const auto open = writing_.find(key);
  // Another incarnation of the replica may have started in the meantime.
  const bool current = open != writing_.end() && open->second.output == output;
  if (current) discard(key);
  if (!current || !sealed) {
    promise.deliver(log_snapshot_saved{false, 0, store_->kept(key.first)});
    return;
  }
  sealed_.push_back({key, output, std::move(promise)});
  if (sealed_.size() == 1) install();
}

void snapshot_manager::install() {
  while (!sealed_.empty()) {
    auto& [key, output, promise] = sealed_.front();
    const auto size = output->id().total;
    bool saved = true;
    try {
      store_->finish_snapshot(key.first, *output, key.second);
    } catch (const log_failure& failure) {
      if (!may_pass(failure.code())) return self_.quit(to_error(failure));
      disk_->snapshot_refused(failure);
      if (key.second) {
        self_.delayed_send(&self_, retry_interval_, install_now{});
        return;
      }
      saved = false;
    }
    if (saved) disk_->snapshot_saved();
    promise.deliver(log_snapshot_saved{saved, size, store_->kept(key.first)});
    sealed_.pop_front();
  }
}

}  // namespace bulwark::consensus

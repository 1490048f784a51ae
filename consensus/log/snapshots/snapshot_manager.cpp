// SPDX-License-Identifier: BSD-3-Clause
#include "snapshot_manager.hpp"

#include "snapshot_writer_actor.hpp"

namespace bulwark::consensus {

caf::error replaced_replica() {
  return caf::make_error(caf::sec::runtime_error, "the log serves a later incarnation of this replica");
}

void snapshot_manager::close() {
  for (auto& one : sealed_) one.promise.deliver(caf::make_error(caf::sec::request_receiver_down));
  sealed_.clear();
  while (!writing_.empty()) discard(kind{writing_.begin()->first});
  store_.reset();
}

caf::result<log_snapshot_written> snapshot_manager::write(log_write_snapshot& what) {
  const kind of{what.group, what.installed};
  if (!store_->is_writer(what.group, what.incarnation)) return replaced_replica();
  if (what.offset == 0) {
    discard(of);
    try {
      begin(of, what.at);
    } catch (const log_failure& failure) {
      if (may_pass(failure.code())) {
        disk_->snapshot_refused(failure);
        return log_snapshot_written{};
      }
      self_.quit(to_error(failure));
      return caf::make_error(caf::sec::request_receiver_down);
    }
  }
  const auto open = writing_.find(of);
  if (open == writing_.end() || open->second.at != what.at) return log_snapshot_written{};
  self_.delegate(open->second.writer, std::move(what));
  return caf::delegated<log_snapshot_written>{};
}

void snapshot_manager::begin(const kind& of, slot at) {
  const std::shared_ptr<snapshot_writer> to = store_->begin_snapshot(of.first, at);
  auto writer = spawn_snapshot_writer(self_.system(), to, detached_, disk_);
  self_.monitor(writer);
  writing_[of] = {at, to, std::move(writer)};
}

void snapshot_manager::discard(const kind& of) {
  const auto open = writing_.find(of);
  if (open == writing_.end()) return;
  caf::anon_send(open->second.writer, stop_writing{});
  writing_.erase(open);
}

void snapshot_manager::discard(const log_discard_snapshot& what) {
  if (store_->is_writer(what.group, what.incarnation)) discard(kind{what.group, what.installed});
}

void snapshot_manager::forget(group_id group) {
  std::erase_if(sealed_, [group](sealed_snapshot& one) {
    if (one.of.first != group) return false;
    one.promise.deliver(replaced_replica());
    return true;
  });
  discard(kind{group, false});
  discard(kind{group, true});
}

caf::result<log_snapshot_saved> snapshot_manager::finish(const log_finish_snapshot& what) {
  const kind of{what.group, what.installed};
  if (!store_->is_writer(what.group, what.incarnation)) return replaced_replica();
  const auto open = writing_.find(of);
  if (open == writing_.end() || open->second.at != what.at) return log_snapshot_saved{false, 0, {}};
  auto promise = self_.make_response_promise<log_snapshot_saved>();
  self_.request(open->second.writer, caf::infinite, seal_snapshot{})
      .then([this, of, promise,
             to = open->second.to](snapshot_sealed sealed) { take(of, to, sealed.done, promise); },
            [promise](caf::error& why) mutable { promise.deliver(std::move(why)); });
  return promise;
}

void snapshot_manager::take(const kind& of, const std::shared_ptr<snapshot_writer>& to, bool sealed,
                            caf::typed_response_promise<log_snapshot_saved> promise) {
  const auto open = writing_.find(of);
  // Another incarnation of the replica may have come meanwhile.
  const bool current = open != writing_.end() && open->second.to == to;
  if (current) discard(of);
  if (!current || !sealed) {
    promise.deliver(log_snapshot_saved{false, 0, store_->kept(of.first)});
    return;
  }
  sealed_.push_back({of, to, std::move(promise)});
  if (sealed_.size() == 1) install();
}

void snapshot_manager::install() {
  while (!sealed_.empty()) {
    auto& [of, what, promise] = sealed_.front();
    const auto size = what->id().total;
    bool saved = true;
    try {
      store_->finish_snapshot(of.first, *what, of.second);
    } catch (const log_failure& failure) {
      if (!may_pass(failure.code())) return self_.quit(to_error(failure));
      disk_->snapshot_refused(failure);
      if (of.second) return void(self_.delayed_send(&self_, retry_, install_now{}));
      saved = false;
    }
    if (saved) disk_->snapshot_saved();
    promise.deliver(log_snapshot_saved{saved, size, store_->kept(of.first)});
    sealed_.pop_front();
  }
}

}  // namespace bulwark::consensus

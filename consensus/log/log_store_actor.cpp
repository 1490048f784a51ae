// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/log_store_actor.hpp"

#include <algorithm>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

#include "bulwark/consensus/messages.hpp"
#include "bytes_to_write.hpp"
#include "disk_watch.hpp"
#include "log/snapshots/snapshot_manager.hpp"
#include "replica/actor_base.hpp"

namespace bulwark::consensus {
namespace {

/// Appends that wait together share a batch up to this size, far below the largest that a store takes.
constexpr std::size_t shared_batch_bytes = 32u << 20;

/// Ends a turn: everything that was in the mailbox before it has been taken in.
struct write_now {};

/// There may be room on the disk again.
struct open_now {};
struct recover_now {};

struct purge_step_due {};
constexpr duration purge_step_pause = std::chrono::milliseconds{5};

/// Others fill the disk as well.
struct look_at_disk {};
constexpr duration look_interval = std::chrono::seconds{10};

}  // namespace
}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::write_now)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::open_now)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::recover_now)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::purge_step_due)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::look_at_disk)

namespace bulwark::consensus {
namespace {

class log_store_actor final : public actor_base {
 public:
  log_store_actor(caf::actor_config& config, log_store_actor_options options)
      : actor_base{config, false}, options_{std::move(options)} {}

  const char* name() const override { return "bulwark.log"; }

  caf::behavior make_behavior() override {
    in_use_ = std::unique_lock{*options_.in_use, std::defer_lock};
    if (options_.detached) in_use_.lock();
    set_down_handler([this](caf::down_msg& down) {
      if (down.reason && down.reason != caf::exit_reason::user_shutdown) quit(std::move(down.reason));
    });
    return open();
  }

  void on_exit() override {
    for (auto& append : waiting_) append.promise.deliver(caf::make_error(caf::sec::request_receiver_down));
    for (auto& one : recovering_) one.promise.deliver(caf::make_error(caf::sec::request_receiver_down));
    end_purge(fail_state());
    waiting_.clear();
    recovering_.clear();
    snapshots_.close();
    if (store_) store_->close();
    store_.reset();
    if (in_use_) in_use_.unlock();
  }

 private:
  struct waiting_append {
    std::vector<group_record> records;
    caf::typed_response_promise<log_appended> promise;
    caf::strong_actor_ptr sender;
    bool told_to_wait = false;
  };

  /// A replica that begins anew, and waits for room.
  struct waiting_recovery {
    log_recover what;
    caf::typed_response_promise<log_recovered> promise;
  };

  /// What it does once the store is open, or until it is. Without room it waits: a restart would find no
  /// more, and who asks something meanwhile is answered later.
  caf::behavior open() {
    // Without a thread of its own, waiting for the lock would keep the previous log from releasing it.
    if (!in_use_ && !in_use_.try_lock()) return open_after(std::chrono::milliseconds{1});
    try {
      store_ = std::make_shared<shared_log_store>(options_.open());
    } catch (const log_failure& failure) {
      if (!may_pass(failure.code())) {
        quit(to_error(failure));
        return {};
      }
      disk_->log_unwritable(failure);
      return open_after(options_.retry);
    }
    refuse_unknown_messages();
    snapshots_.open(store_);
    look();
    disk_->log_writable(store_->directory());
    if (options_.on_ready) options_.on_ready();
    return serving();
  }

  caf::behavior open_after(duration delay) {
    keep_unknown_messages();
    delayed_send(this, delay, open_now{});
    return {[this](open_now) { become(open()); }};
  }

  caf::behavior serving() {
    return {
        [this](log_append& what) { return take(what); },
        [this](const log_recover& what) { return recover(what); },
        [this](const log_read& what) { return read(what); },
        [this](write_now) { write(); },
        [this](log_erase request) { erase(request.group); },
        [this](log_find_start request) { return log_start{store_->kept(request.group)}; },
        [this](log_purge) {
          purges_.push_back(make_response_promise());
          purge(true);
        },
        [this](purge_step_due) { purge(false); },
        [this](log_write_snapshot& what) { return snapshots_.write(what); },
        [this](const log_finish_snapshot& what) { return snapshots_.finish(what); },
        [this](const log_discard_snapshot& what) { snapshots_.discard(what); },
        [this](const log_read_snapshot& what) { return read(what); },
        [this](install_now) { snapshots_.install(); },
        [this](recover_now) { recover_all(); },
        [this](look_at_disk) {
          disk_->refresh();
          look();
        },
    };
  }

  void look() {
    if (!store_->directory().empty()) delayed_send(this, look_interval, look_at_disk{});
  }

  /// Quits if the action fails; false then.
  template <class Action>
  bool guarded(Action&& action) {
    try {
      action();
      return true;
    } catch (const log_failure& failure) {
      quit(to_error(failure));
      return false;
    }
  }

  caf::result<log_appended> take(log_append& what) {
    if (!what.records.empty() && !store_->is_writer(what.records.front().group, what.incarnation))
      return replaced_replica();
    auto asker = current_sender();  // the promise takes it away
    auto promise = make_response_promise<log_appended>();
    waiting_.push_back({std::move(what.records), promise, std::move(asker)});
    // Not written at once: what else is in the mailbox already can share the fsync.
    if (!std::exchange(write_scheduled_, true)) send(this, write_now{});
    return promise;
  }

  void write() {
    write_scheduled_ = false;
    if (waiting_.empty()) return;
    const auto rest = gather_batch();
    try {
      store_->append(batch_);
    } catch (const log_failure& failure) {
      if (may_pass(failure.code())) return wait_for_room(failure);
      return quit(to_error(failure));
    }
    takes_again();
    std::optional<own_turn> turn;  // whoever waited is run by this thread, if it is one of its own
    if (options_.detached) turn.emplace(system());
    for (auto append = waiting_.begin(); append != rest; ++append) {
      if (append->told_to_wait) tell(append->sender, true);
      append->promise.deliver(log_appended{});
    }
    waiting_.erase(waiting_.begin(), rest);
    if (waiting_.empty()) return;
    write_scheduled_ = true;
    send(this, write_now{});
  }

  /// Takes the records of the first appends that wait, as many as fit; returns the first of the others.
  std::vector<waiting_append>::iterator gather_batch() {
    batch_.clear();
    std::size_t batch_bytes = 0;
    auto append = waiting_.begin();
    for (; append != waiting_.end(); ++append) {
      batch_bytes += bytes_to_write(append->records);
      if (!batch_.empty() && batch_bytes > shared_batch_bytes) break;
      batch_.insert(batch_.end(), append->records.begin(), append->records.end());
    }
    return append;
  }

  void wait_for_room(const log_failure& why) {
    refused_ = true;
    disk_->log_unwritable(why);
    for (auto& append : waiting_)
      if (!std::exchange(append.told_to_wait, true)) tell(append.sender, false);
    write_scheduled_ = true;
    delayed_send(this, options_.retry, write_now{});
  }

  void tell(const caf::strong_actor_ptr& who, bool writable) {
    if (who) send(caf::actor_cast<caf::actor>(who), log_writable{writable});
  }

  void drop_pending_work(group_id group) {
    const auto stale =
        std::stable_partition(waiting_.begin(), waiting_.end(), [&](const waiting_append& append) {
          return append.records.empty() || append.records.front().group != group;
        });
    for (auto append = stale; append != waiting_.end(); ++append) append->promise.deliver(replaced_replica());
    waiting_.erase(stale, waiting_.end());
    snapshots_.forget(group);
  }

  /// On a full disk, the group's snapshots stay until the log is opened again.
  void erase(group_id group) {
    drop_pending_work(group);
    try {
      store_->erase(group);
    } catch (const log_failure& failure) {
      if (!may_pass(failure.code())) quit(to_error(failure));
    }
  }

  /// Another request starts the purge again, and all are answered at its end.
  void purge(bool begins) try {
    if (purges_.empty()) return;
    if (begins) {
      store_->begin_purge();
    } else if (store_->continue_purge()) {
      return end_purge(log_purged{});
    }
    delayed_send(this, purge_step_pause, purge_step_due{});
  } catch (const log_failure& failure) {
    end_purge(to_error(failure));
    if (!may_pass(failure.code())) quit(to_error(failure));
  }

  template <class Result>
  void end_purge(const Result& result) {
    for (auto& promise : std::exchange(purges_, {})) promise.deliver(result);
  }

  caf::result<log_recovered> recover(const log_recover& what) {
    store_->set_writer(what.group, what.incarnation);
    drop_pending_work(what.group);
    auto promise = make_response_promise<log_recovered>();
    recovering_.push_back({what, promise});
    if (recovering_.size() == 1) recover_all();
    return promise;
  }

  /// Where a log begins may have to be written first.
  void recover_all() {
    for (; !recovering_.empty(); recovering_.pop_front()) {
      auto& [what, promise] = recovering_.front();
      if (!store_->is_writer(what.group, what.incarnation)) {
        promise.deliver(replaced_replica());
        continue;
      }
      log_recovered out;
      try {
        out.state = store_->recover(what.group);
      } catch (const log_failure& failure) {
        if (!may_pass(failure.code())) return quit(to_error(failure));
        refused_ = true;
        disk_->log_unwritable(failure);
        return void(delayed_send(this, options_.retry, recover_now{}));
      }
      out.store = store_;
      promise.deliver(std::move(out));
    }
    if (waiting_.empty()) takes_again();
  }

  void takes_again() {
    if (std::exchange(refused_, false)) disk_->log_writable(store_->directory());
  }

  caf::result<log_entries> read(const log_read& what) {
    log_entries out;
    if (!guarded([&] { out.entries = store_->read(what.group, what.first, what.last, what.bytes_max); }))
      return fail_state();
    return out;
  }

  caf::result<log_snapshot_part> read(const log_read_snapshot& what) {
    log_snapshot_part out;
    if (!guarded([&] { out.part = store_->read_snapshot(what.group, what.at, what.offset, what.bytes_max); }))
      return fail_state();
    return out;
  }

  static caf::error fail_state() { return caf::make_error(caf::sec::request_receiver_down); }

  const log_store_actor_options options_;
  std::unique_lock<std::mutex> in_use_;  ///< of options_: held from the first turn to on_exit()
  std::shared_ptr<shared_log_store> store_;
  std::vector<waiting_append> waiting_;  ///< one per replica at most, as replicas have one append in flight
  std::deque<waiting_recovery> recovering_;
  std::vector<caf::response_promise> purges_;
  const std::shared_ptr<disk_watch> disk_ = std::make_shared<disk_watch>();
  bool refused_ = false;  ///< an append, since the last one that was taken
  snapshot_manager snapshots_{*this, disk_, options_.retry, options_.detached};
  std::vector<group_record> batch_;
  bool write_scheduled_ = false;
};

}  // namespace

caf::actor spawn_log_store(caf::actor_system& system, log_store_actor_options options) {
  if (options.detached) return system.spawn<log_store_actor, caf::detached>(std::move(options));
  return system.spawn<log_store_actor>(std::move(options));
}

caf::error to_error(const log_failure& failure) {
  const auto code = static_cast<std::uint8_t>(static_cast<std::uint8_t>(failure.code()) + 1);
  return error_with(log_error_code{code}, caf::make_message(std::string{failure.what()}));
}

std::optional<std::string> text_of(const caf::error& why) {
  if (why.category() != category_of<log_error_code> || !why.context().match_elements<std::string>())
    return std::nullopt;
  return why.context().get_as<std::string>(0);
}

}  // namespace bulwark::consensus

// SPDX-License-Identifier: BSD-3-Clause
#include "row_actor.hpp"

#include "bulwark/actors/system_actor.hpp"
#include "copy_source.hpp"
#include "row_compaction.hpp"
#include "row_receiver.hpp"
#include "row_repair.hpp"
#include "row_sender.hpp"

namespace bulwark::consensus::rows {
namespace {
struct hold_check_due {};
}  // namespace
}  // namespace bulwark::consensus::rows

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::rows::hold_check_due)

namespace bulwark::consensus::rows {

namespace {

constexpr std::size_t running_reads_max = 8;
constexpr duration hold_check_interval = std::chrono::seconds{1};
constexpr duration peer_silence_max = std::chrono::seconds{10};

class row_actor final : public system_actor {
 public:
  row_actor(caf::actor_config& config, std::shared_ptr<row_context> context)
      : system_actor{config}, calls_{std::in_place, *this, std::move(context)} {}

  const char* name() const override { return "bulwark.rows"; }

  caf::behavior make_behavior() override {
    return {
        [this](const log_recover& request) { recover(request, reply_with<log_recovered>()); },
        [this](changes_frozen) { write_rows(); },
        [this](disk_call_due due) { calls_->on(due); },
        [this](disk_read& request) {
          reads_.emplace_back(std::move(request), reply_with<disk_read_result>());
          start_read();
        },
        [this](log_write_snapshot& request) { write_snapshot(request); },
        [this](const log_finish_snapshot& request) { finish_snapshot(request); },
        [this](const log_discard_snapshot& request) { discard_snapshot(request); },
        [this](const peer_snapshot_read& request) {
          sender_->read(request, reply_with<log_snapshot_part>());
          watch_hold();
        },
        [this](const peer_log_read& report) { sender_->on_log_read(report); },
        [this](hold_check_due) {
          is_watching_hold_ = false;
          sender_->check_hold();
          copies_->expire();
          watch_hold();
        },
        [this](const storage_wire::read_copy& request) {
          read_copy(request, reply_with<storage_wire::copy_page>());
        },
        [this](rows_lost) { repair_->begin(); },
        [this](forget_silent_peers) {
          calls_->context().with_positions(
              [this](peer_positions& peers) { peers.forget_silent(clock().now() - peer_silence_max); });
        },
        [this](compact_rows request) {
          return is_recovered_ ? compaction_->poll(request.up_to) : compaction_state{};
        },
    };
  }

  void on_exit() override {
    reads_.clear();
    unpublished_.reset();
    sender_.reset();
    receiver_.reset();
    copies_.reset();
    repair_.reset();
    compaction_.reset();
    calls_.reset();
    system_actor::on_exit();
  }

 private:
  template <class Reply>
  using callback = std::function<void(Reply)>;

  /// A request that is still open when the actor exits gets the reason for that.
  struct open_request {
    explicit open_request(row_actor& actor) : self{actor}, promise{actor.make_response_promise()} {}
    ~open_request() {
      if (promise.pending()) promise.deliver(self.fail_state());
    }

    row_actor& self;
    caf::response_promise promise;
  };

  template <class Reply>
  callback<Reply> reply_with() {
    return [open = std::make_shared<open_request>(*this)](Reply reply) {
      open->promise.deliver(std::move(reply));
    };
  }

  [[nodiscard]] pending_rows& pending() const { return *calls_->context().pending; }

  void recover(const log_recover& request, const callback<log_recovered>& reply) {
    const auto open = [](row_context& context) {
      context.stored = std::make_shared<stored_rows>(context.settings.location, context.pending,
                                                     stored_rows::on_damage::await_repair);
    };
    calls_->run(open, [this, request, reply] {
      calls_->ask_log<log_recovered>(request, [this, reply](log_recovered found) {
        pending().on_logged(found.state.chosen);
        note_log(found.state.kept, found.state.snapshot);
        is_recovered_ = true;
        reply(std::move(found));
        repair_->begin();
        write_rows();  // A dropped range may still have rows.
      });
    });
  }

  void write_rows() {
    if (std::exchange(is_writing_, true)) return;
    const auto has_written = std::make_shared<bool>();
    calls_->run([has_written](row_context& context) { *has_written = context.stored->write_next(); },
                [this, has_written] {
                  is_writing_ = false;
                  publish_snapshot();
                  if (*has_written || pending().next_to_commit()) write_rows();
                });
  }

  void start_read() {
    if (reads_.empty() || running_reads_ == running_reads_max) return;
    auto next = std::move(reads_.front());
    reads_.pop_front();
    ++running_reads_;
    const auto result = std::make_shared<disk_read_result>();
    calls_->run([result, read = std::move(next.first.read)](row_context&) { result->data = read(); },
                [this, result, reply = std::move(next.second)] {
                  reply(std::move(*result));
                  --running_reads_;
                  start_read();
                });
  }

  void read_copy(const storage_wire::read_copy& request, const callback<storage_wire::copy_page>& reply) {
    if (!is_recovered_) return reply({});
    copies_->read(request, reply);
    if (pending().next_to_commit()) write_rows();
    watch_hold();
  }

  void note_log(slot kept, slot snapshot) const {
    calls_->context().with_positions([=](peer_positions& peers) { peers.on_log(kept, snapshot); });
  }

  [[nodiscard]] std::uint64_t log_bytes_for_peers() const {
    const auto database = pending().stored().database;
    if (!database || !calls_->context().with_positions(std::mem_fn(&peer_positions::is_log_needed))) return 0;
    return calls_->context().settings.retained_log_bytes(database->usage().file_bytes);
  }

  void write_snapshot(log_write_snapshot& request) {
    if (request.installed) return receiver_->write(std::move(request), reply_with<log_snapshot_written>());
    calls_->ask_log<log_snapshot_written>(std::move(request), reply_with<log_snapshot_written>());
  }

  void finish_snapshot(const log_finish_snapshot& request) {
    const auto on_saved = [this, at = request.at,
                           reply = reply_with<log_snapshot_saved>()](log_snapshot_saved result) {
      if (result.saved) note_log(result.kept, at);
      reply(result);
    };
    if (request.installed) return receiver_->finish(request, on_saved);
    unpublished_.emplace(request, on_saved);
    publish_snapshot();
  }

  void discard_snapshot(const log_discard_snapshot& request) {
    if (request.installed) {
      receiver_->discard();
    } else if (unpublished_) {
      std::exchange(unpublished_, std::nullopt)->second({.saved = false});
    }
    caf::anon_send(calls_->context().log, request);
  }

  /// Publishing a snapshot truncates the log. Until then, the replica begins no other.
  void publish_snapshot() {
    if (!unpublished_ || !pending().is_snapshot_stored() || sender_->holds_log()) return;
    unpublished_->first.retained_bytes = log_bytes_for_peers();
    unpublished_->first.hold = calls_->context().settings.hold_for_archive();
    calls_->ask_log<log_snapshot_saved>(unpublished_->first, unpublished_->second);
    unpublished_.reset();
  }

  void watch_hold() {
    publish_snapshot();
    if ((!sender_->is_idle() || !copies_->is_idle()) && !std::exchange(is_watching_hold_, true))
      delayed_send(this, hold_check_interval, hold_check_due{});
  }

  // These are empty after the exit, so that the next incarnation can open the database.
  std::optional<disk_calls> calls_;
  std::optional<row_sender> sender_{std::in_place, *calls_};
  std::optional<row_receiver> receiver_{std::in_place, *calls_};
  std::optional<copy_source> copies_{std::in_place, *calls_};
  std::optional<row_repair> repair_{std::in_place, *this, *calls_};
  std::optional<row_compaction> compaction_{std::in_place, *calls_};

  std::deque<std::pair<disk_read, callback<disk_read_result>>> reads_;
  std::size_t running_reads_ = 0;
  std::optional<std::pair<log_finish_snapshot, callback<log_snapshot_saved>>> unpublished_;
  bool is_recovered_ = false, is_writing_ = false, is_watching_hold_ = false;
};

}  // namespace

caf::actor spawn_row_actor(caf::actor_system& system, std::shared_ptr<row_context> context) {
  return system.spawn<row_actor>(std::move(context));
}

}  // namespace bulwark::consensus::rows

// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/replica_actor.hpp"
#include "bulwark/actors/error_names.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "actor_base.hpp"
#include "apply_queue.hpp"
#include "backlog_watch.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/group_exchange.hpp"
#include "bulwark/consensus/log_store_actor.hpp"
#include "bulwark/consensus/messages.hpp"
#include "change_log.hpp"
#include "disk_link.hpp"
#include "disk_notes.hpp"
#include "log/bytes_to_write.hpp"
#include "log/random_not_zero.hpp"
#include "machine_work.hpp"
#include "open_requests.hpp"
#include "packet_inbox.hpp"
#include "packet_outbox.hpp"
#include "persist_queue.hpp"
#include "report.hpp"
#include "storage_watch.hpp"
#include "submit_rules.hpp"
#include "turn_messages.hpp"
#include "vote_warning.hpp"

namespace bulwark::consensus {
namespace {

class replica_actor final : public actor_base {
 public:
  replica_actor(caf::actor_config& config, replica_actor_options options)
      : actor_base{config, options.prompt},
        options_{std::move(options)},
        inbox_{options_.wire_group.value_or(options_.core.group), options_.core.self},
        outbox_{options_.wire_group.value_or(options_.core.group), options_.packet_bytes,
                options_.spare_pause},
        machine_{*this,
                 queue_,
                 options_,
                 {[this](event what) { step(std::move(what)); }, [this] { end_turn_later(); },
                  [this](caf::error why) { log_lost(std::move(why)); }}} {
    if (options_.core.incarnation == 0) options_.core.incarnation = random_not_zero();
    if (options_.core.seed == 0) options_.core.seed = random_not_zero();
  }

  const char* name() const override { return "bulwark.replica"; }

  caf::behavior make_behavior() override {
    const auto source = disk_link_.connect(machine_.make_machine(), options_.log,
                                           [this](caf::error why) { log_lost(std::move(why)); });
    keep_unknown_messages();
    request(source, caf::infinite, log_recover{options_.core.group, options_.core.incarnation})
        .then([this](log_recovered& what) { start(what); },
              [this](caf::error& why) { log_lost(std::move(why)); });
    return {[](get_replica_status) { return report_of_recovery(); }};
  }

  void on_exit() override {
    machine_.cancel();
    open_.give_up();
    // The log may still owe this actor an answer, and so hold it: without this they would keep each other.
    options_.log = nullptr;
    quick_log_.reset();
    options_.links.clear();
    options_.book.reset();
    options_.exchange = nullptr;
    options_.observe = nullptr;
  }

 private:
  // -- messages to events

  void start(log_recovered& log) {
    if (options_.prompt) quick_log_ = std::move(log.store);
    if (options_.disk) read_disk();
    core_.emplace(options_.core, std::move(log.state), now());
    refuse_unknown_messages();
    become([this](submit& what) { return take(what); }, [this](submit_several& what) { return take(what); },
           [this](const peer_packet& packet) { take(packet); },
           [this](const peer_link_state& link) {
             step(link_state{node_id{link.peer}, link.up});
           },
           [this](const peer_silence& what) { step(what); },
           [this](log_writable what) { set_writable(what.writable); },
           [this](timer_fired timer) { wake_up(timer.generation); }, [this](turn_ended) { end_turn(); },
           [this](gather_more what) { machine_.resume(what); },
           [this](save_more what) { machine_.resume(what); },
           [this](get_replica_status) { return report_of(*core_, options_.core.self, takes_entries()); },
           [this](transfer_leadership what) { return take(what); },
           [this](change_group& what) { return take(what); },
           [this](conditional_group_change& request) { return take(request); },
           [this](renew_snapshots) { core_->renew_snapshots(); },
           [this](const get_state& what) { return take(what); });
    step(tick{});
    if (options_.on_ready) options_.on_ready();
  }

  caf::result<submit_result> take(submit& what) {
    if (auto error = validate_submit(what)) return error;
    auto promise = make_response_promise<submit_result>();
    arrive(open_.add(promise), what);
    return promise;
  }

  caf::result<submit_results> take(submit_several& what) {
    for (const auto& one : what.all)
      if (auto error = validate_submit(one)) return error;
    if (what.all.empty()) return submit_results{};
    auto promise = make_response_promise<submit_results>();
    auto number = open_.add(promise, what.all.size());
    for (auto& one : what.all) arrive(number++, one);
    return promise;
  }

  void arrive(std::uint64_t number, submit& what) {
    queue_.enqueue(what, [this, number](submit& it) {
      if (request_kind{it.kind} == request_kind::write) machine_.stamp(it.payload);
      arrived_.push_back(to_request(number, std::move(it)));
      end_turn_later();
    });
  }

  caf::result<transfer_result> take(transfer_leadership what) {
    auto promise = make_response_promise<transfer_result>();
    step(transfer{open_.add(promise), node_id{what.to}});
    return promise;
  }

  caf::result<group_change_result> take(change_group& what) {
    auto promise = make_response_promise<group_change_result>();
    change_members wanted{open_.add(promise), change_kind{what.kind}, node_id{what.node}, node_id{what.by},
                          std::move(what.address)};
    for (const auto one : what.voters) wanted.voters.push_back(node_id{one});
    step(std::move(wanted));
    return promise;
  }

  caf::result<group_change_result> take(conditional_group_change& request) {
    if (core_->group().at == request.base) return take(request.change);
    return group_change_result{static_cast<std::uint8_t>(change_outcome::busy)};
  }

  caf::result<replica_state> take(const get_state& what) {
    auto promise = make_response_promise<replica_state>();
    machine_.request_state(what, core_->status().applied, promise);
    return promise;
  }

  void take(const peer_packet& packet) {
    if (packet.channel != 0) return;
    const auto came = now();
    const auto take_message = [this, came](envelope& message) {
      outbox_.on_received(message, core_->awaits(message.what), came);
      disk_link_.on_received(message, came);
      if (auto* passed = std::get_if<forward>(&message.what); passed && passed->kind == request_kind::write)
        machine_.stamp(passed->what.payload);
      step(received{std::move(message)});
    };
    const bool has_room = queue_.try_reserve(packet.bytes.size());
    inbox_.unpack(packet, came, [&](envelope& message) {
      const bool is_beat =
          std::holds_alternative<beat>(message.what) || std::holds_alternative<beat_ack>(message.what);
      if (is_beat && is_urgent(message.what))
        take_message(message);
      else if (has_room)
        queue_.enqueue(message, take_message);
    });
  }

  void read_disk() {
    options_.core.disk = options_.disk->now();
    node_disk_ = options_.core.disk.id;
    if (options_.derive_disk) options_.core.disk = options_.derive_disk(node_disk_);
  }

  void step(event what) {
    // The guard of the links renumbers an outdated disk before it lets a packet pass.
    if (options_.disk && options_.disk->id() != node_disk_) {
      read_disk();
      core_->step(disk_renumbered{options_.core.disk.id}, now(), effects_);
    }
    core_->step(std::move(what), now(), effects_);
    if (performing_) return;
    performing_ = true;
    // Performing one may append more: by index, and each moved out first.
    for (std::size_t i = 0; i < effects_.size(); ++i) {
      auto one = std::move(effects_[i]);
      std::visit([this](auto& e) { perform(e); }, one);
    }
    effects_.clear();
    performing_ = false;
    end_turn_later();
  }

  /// What else is in the mailbox already belongs to the same turn.
  void end_turn_later() {
    if (!std::exchange(turn_open_, true)) caf::event_based_actor::send(this, turn_ended{});
  }

  // -- effects

  void perform(consensus::send& what) { post(std::move(what.what)); }

  void perform(persist& what) { persists_.add(options_.core.group, std::move(what)); }

  /// All that has no function of its own here.
  template <class Effect>
  void perform(Effect& what) {
    machine_.perform(what);
  }

  void perform(answer& what) {
    if (what.result == outcome::overloaded) ++process_shedding().refused_requests;
    open_.finish(what, what.as_of ? now() : instant{});
  }

  void perform(fetch& what) {
    disk_link_.on_log_read(what.peer, what.first);
    request(options_.log, caf::infinite, log_read{options_.core.group, what.first, what.last, what.bytes_max})
        .then(
            [this, peer = what.peer](log_entries& found) {
              // A replay gets ahead of the machine by one piece at most.
              queue_.enqueue(found, [this, peer](log_entries& it) {
                step(fetched{peer, std::move(it.entries)});
              });
            },
            [this](caf::error& why) { log_lost(std::move(why)); });
  }

  template <class Change>
  void report(const Change& change) {
    if (options_.name.empty())
      log_change(options_.core.self, change);
    else
      log_named_change(options_.name, change);
    if (options_.observe) options_.observe(*core_);
  }

  void perform(leader_changed& what) { report(what); }
  void perform(configured& what) { report(what); }

  void perform(transferred& what) {
    report(what);
    open_.finish(what);
  }

  void perform(members_changed& what) {
    report(what);
    open_.finish(what);
  }

  /// Seldom enough to be done at once; what fails is asked for again.
  void perform(note_disk& what) {
    if (const auto noted = try_record_disk(*options_.disk, options_.core.self, what)) step(*noted);
  }

  void perform(note_sound&) {
    if (try_record_admission(*options_.disk, options_.core.self)) step(sound_noted{});
  }

  void post(envelope message) {
    if (message.to == options_.core.self) return step(received{std::move(message)});
    outbox_.add(message, [this](peer_packet packet) { send_packet(std::move(packet)); });
  }

  void send_packet(peer_packet packet) {
    const node_id peer{packet.peer};
    if (options_.exchange)
      return caf::event_based_actor::send(
          options_.exchange,
          group_packet{peer, std::move(packet.bytes), packet.is_urgent, std::move(packet.urgent_copy)});
    auto link = options_.links.find(peer);
    if (link == options_.links.end() && options_.book)
      if (auto later = options_.book->link_to(number(peer)))
        link = options_.links.emplace(peer, std::move(later)).first;
    if (link != options_.links.end()) caf::event_based_actor::send(link->second, std::move(packet));
  }

  // -- the end of a turn

  void end_turn() {
    const auto began = now();
    if (backlog_.update(disk_link_.is_backlogged(), *core_, began)) step(storage_state{takes_entries()});
    queue_.set_paused(backlog_.pauses());
    if (!arrived_.empty()) step(client_requests{std::exchange(arrived_, {})});
    machine_.report_machine_state();
    turn_open_ = false;
    const auto held_until = outbox_.flush(
        now(), [this](const message& vote) { return core_->awaits(vote); },
        [this](peer_packet packet) { send_packet(std::move(packet)); });
    start_append();
    if (!turn_open_) machine_.apply_deferred();
    set_timer(std::min({held_until, core_->next_wakeup(), backlog_.next_check(began)}));
  }

  void start_append() {
    if (!persists_.can_start()) return;
    auto records = persists_.start();
    disk_link_.on_append_started(records);
    const auto self = options_.core.incarnation;
    if (records.empty() || (quick_log_ && quick_log_->append_quickly(records, self))) return appended();
    storage_.on_append_started(bytes_to_write(records), now());
    request(options_.log, caf::infinite, log_append{std::move(records), self})
        .then([this](log_appended) { appended(); }, [this](caf::error& why) { log_lost(std::move(why)); });
  }

  void appended() {
    auto durable = persists_.finish();
    disk_link_.on_append_finished();
    storage_.on_append_finished(now());
    if (options_.disk) options_.disk->note_log_write();
    set_writable(true);
    for (auto& one : durable) {
      for (auto& message : one.then) post(std::move(message));
      step(persisted{one.number});
    }
  }

  [[nodiscard]] bool takes_entries() const { return writable_ && !backlog_.refuses_entries(); }

  void set_writable(bool writable) {
    if (std::exchange(writable_, writable) == writable) return;
    spdlog::warn("replica {}: the log {}", to_string(options_.core.self),
                 writable ? "accepts writes again" : "is stalled");
    step(storage_state{takes_entries()});
  }

  void log_lost(caf::error why) {
    if (why != caf::exit_reason::user_shutdown)
      spdlog::error("replica {}: the log is unavailable: {}", to_string(options_.core.self),
                    error_sentence(why));
    quit(std::move(why));
  }

  // -- time

  instant now() { return clock().now(); }

  /// Keeps at most one timer that matters. One that comes too early does no harm, so an earlier one is never
  /// replaced by a later.
  void set_timer(instant due) {
    due = std::min(due, storage_.next_deadline());
    if (due == instant::max() || (timer_due_ && *timer_due_ <= due)) return;
    timer_due_ = due;
    scheduled_send(this, std::max(due, now()), timer_fired{++timer_generation_});
  }

  void wake_up(std::uint64_t generation) {
    if (generation != timer_generation_) return;
    storage_.on_timer(*std::exchange(timer_due_, std::nullopt), *core_, writable_, now());
    if (storage_.is_stalled()) set_writable(false);
    step(tick{});
    if (options_.disk && !options_.derive_disk) vote_warning_.update(core_->status(), now());
    if (options_.observe) options_.observe(*core_);
  }

  replica_actor_options options_;
  std::optional<replica> core_;  ///< none until the log is recovered

  disk_id node_disk_{};
  open_requests open_;
  std::vector<client_request> arrived_;  ///< in this turn

  std::vector<effect> effects_;
  bool performing_ = false;
  bool turn_open_ = false;  ///< a turn_ended is on its way
  packet_inbox inbox_;
  packet_outbox outbox_;
  apply_queue queue_{*this};
  machine_work machine_;
  disk_link disk_link_{*this};
  backlog_watch backlog_{options_.stall_after};

  persist_queue persists_;
  std::shared_ptr<shared_log_store> quick_log_;  ///< none: each append is a message to the log
  bool writable_ = true;
  storage_watch storage_{options_.stall_after, options_.health, options_.name.empty()};

  vote_warning vote_warning_{options_.core.self, options_.core.group};

  std::optional<instant> timer_due_;
  std::uint64_t timer_generation_ = 0;
};

}  // namespace

caf::actor spawn_replica(caf::actor_system& system, replica_actor_options options) {
  return system.spawn<replica_actor>(std::move(options));
}

}  // namespace bulwark::consensus

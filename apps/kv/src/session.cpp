// SPDX-License-Identifier: BSD-3-Clause
#include "session.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <chrono>
#include <optional>
#include <set>
#include <vector>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/next_tick.hpp"
#include "bulwark/actors/own_turn.hpp"
#include "bulwark/actors/router.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/consensus/submit_several.hpp"
#include "session_messages.hpp"

namespace bulwark::kv {

namespace {

using consensus::outcome;
using consensus::request_kind;

constexpr auto tick_interval = std::chrono::milliseconds{200};

/// Who never pauses sends no pipeline but one command upon the other. After so long the connection ends all
/// the same, for the client to open a new one: better than to refuse its commands for ever.
constexpr auto pause_patience = std::chrono::seconds{1};

/// What a client sends meanwhile can make the pause shorter that is waited for.
constexpr auto pause_look_interval = std::chrono::milliseconds{50};

replica_view to_view(const consensus::replica_report& report) {
  return {.role = report.role,
          .leader = report.leader,
          .ballot = report.ballot,
          .chosen = report.chosen,
          .applied = report.applied,
          .elections = report.elections,
          .quorum = report.quorum};
}

/// One connection, as its session sees it.
struct client {
  client(client_opened opened, service::shared& service)
      : hold{std::move(opened.connection)},
        connection{hold->get()},
        talk{service.options.conversation, std::move(opened.client), service} {}

  [[nodiscard]] bool awaits_events() const { return talk.client().subscriptions() > 0 || talk.is_blocked(); }

  const std::shared_ptr<client_hold> hold;
  channel& connection;
  conversation talk;
  std::size_t unread = 0;  // bytes received and not yet reported as consumed
  std::uint64_t question =
      0;          // number of the last request to the replica: answers to earlier ones come too late
  instant asked;  // when the awaited answer was asked for
  bool pause_awaited = false;            // a message will come when it may be over
  std::optional<instant> refuses_since;  // the rest of a pipeline
  bool has_failed = false;
  std::optional<instant> blocked_until;
  bool has_blocking_timer = false;
  bool awaits_peers = false;  // Its subscriptions are confirmed once all nodes count them.
};

/// Whom an answer of the replica is for.
struct asker {
  std::uint64_t client = 0;
  std::uint64_t question = 0;
};

/// What the clients of one turn submit of one kind.
struct bundle {
  std::vector<asker> askers;
  consensus::submit_several what;
};

outcome outcome_of(const caf::error& problem) {
  // A full stable reference never passed it on.
  return problem == caf::make_error(service_error::overloaded) ? outcome::overloaded : outcome::unknown;
}

class session : public prompt_actor {
 public:
  session(caf::actor_config& config, std::shared_ptr<service::shared> service)
      : prompt_actor{config}, service_{std::move(service)} {}

  caf::behavior make_behavior() override {
    scheduled_send(this, next_tick(system(), tick_interval), session_tick{});
    return {
        [this](client_opened& opened) {
          const auto id = opened.client.id;
          clients_.emplace(id, std::make_unique<client>(std::move(opened), *service_));
        },
        [this](client_received& bytes) { received(bytes); },
        [this](const client_changed& changed) { this->changed(changed.client, changed.what); },
        [this](const session_messages& published) { hear(published.all); },
        [this](session_turn_ended) { submit_bundles(); },
        [this](session_tick) { tick(); },
        [this](session_drain) { drain(); },
    };
  }

  void on_exit() override { clients_.clear(); }

  const char* name() const override { return "bulwark.kv.session"; }

 private:
  client* find(std::uint64_t id) {
    const auto found = clients_.find(id);
    return found == clients_.end() ? nullptr : found->second.get();
  }

  void received(const client_received& input) {
    const auto& [id, data, opened] = input;
    auto* from = find(id);
    if (from == nullptr) return;
    if (from->talk.finished()) return from->connection.consumed(data.size());
    from->unread += data.size();
    from->talk.received(data, opened);
    advance(*from);
  }

  void changed(std::uint64_t id, client_change what) {
    if (what == client_change::closed) {
      clients_.erase(id);
      listeners_.erase(id);
      return;
    }
    auto* it = find(id);
    if (it == nullptr) return;
    if (what == client_change::input_ended) it->talk.input_ended();
    if (what == client_change::paused) it->pause_awaited = false;
    if (what == client_change::has_turn) it->talk.turn_came();
    if (what == client_change::is_counted) {
      it->awaits_peers = false;
      say(*it);
    }
    advance(*it);
  }

  /// Takes the conversation as far as it goes: until it needs input or an answer, or the client does not
  /// read.
  void advance(client& it) {
    if (it.has_failed) return;
    it.has_failed = !contain("a client connection", [&] { advance_unguarded(it); }).empty();
    if (it.has_failed) service_->close_client(it.talk.client().id);
  }

  void advance_unguarded(client& it) {
    auto needed = conversation::need::more;
    while (needed == conversation::need::more && !it.awaits_peers &&
           (it.talk.is_blocked() || !it.connection.must_pause())) {
      follow_blocking_timeout(it);
      needed = it.talk.advance();
      if (it.talk.take_subscription_change())
        it.awaits_peers = service_->all_subscribers.await_peers(it.talk.client().id);
      if (needed == conversation::need::submit) submit(it);
      if (needed == conversation::need::status) ask_status(it);
      if (const auto wait = it.talk.take_wait())
        delayed_send(this, *wait, client_changed{it.talk.client().id, client_change::has_turn});
      say(it);
      const auto left = it.talk.buffered();
      if (left < it.unread) it.connection.consumed(it.unread - left);
      it.unread = left;
    }
    if (it.talk.listens()) listeners_.insert(it.talk.client().id);
    await_pause(it);
  }

  /// A timer is set only shortly before it is due. Most waits end early, and their timers would pile up.
  void follow_blocking_timeout(client& it) {
    if (const auto timeout = it.talk.take_blocking_timeout(); timeout > duration{}) {
      it.blocked_until = std::chrono::steady_clock::now() + *timeout;
      it.has_blocking_timer = false;
    }
    if (!it.talk.is_blocked()) it.blocked_until.reset();
    if (!it.blocked_until) return;
    const auto left = *it.blocked_until - std::chrono::steady_clock::now();
    if (left <= duration{}) it.talk.blocking_timed_out();
    if (left < 2 * tick_interval && !std::exchange(it.has_blocking_timer, true))
      delayed_send(this, std::max<duration>(left, {}),
                   client_changed{it.talk.client().id, client_change::is_woken});
  }

  /// Who does not read them is disconnected, as for replies.
  void hear(const published_messages& all) {
    std::erase_if(listeners_, [&](std::uint64_t id) {
      auto& it = *find(id);
      it.talk.heard(all);
      say(it);
      return !it.talk.listens() || it.talk.finished();
    });
  }

  void say(client& it) {
    if (it.awaits_peers) return;
    const auto output = it.talk.take_output();
    if (it.talk.finished())
      it.connection.finish(output);
    else if (!output.empty())
      it.connection.send(output);
  }

  void await_pause(client& it) {
    if (!it.talk.refuses())
      it.refuses_since.reset();
    else if (!it.refuses_since)
      it.refuses_since = std::chrono::steady_clock::now();
    const auto pause = it.talk.pause_needed();
    if (!pause || it.pause_awaited || it.awaits_peers) return;
    if (const auto left = it.connection.until_quiet(*pause); left.count() > 0) {
      it.pause_awaited = true;
      delayed_send(this, std::min(left, pause_look_interval),
                   client_changed{it.talk.client().id, client_change::paused});
      return;
    }
    it.talk.paused();
    it.refuses_since.reset();
    say(it);
  }

  void submit(client& it) {
    auto taken = it.talk.take_submit();
    const asker who{it.talk.client().id, ++it.question};
    consensus::submit what{static_cast<std::uint8_t>(taken.kind), std::move(taken.payload),
                           static_cast<std::uint64_t>(taken.at_most.count())};
    what.is_new_work = true;
    // One stale read may need the leader where the next does not.
    if (!service_->options.replica_takes_several || clients_.size() == 1 ||
        taken.kind == request_kind::stale_read)
      return submit_alone(it, who, std::move(what));
    if (reads_.askers.empty() && writes_.askers.empty()) {
      turn_began_ = std::chrono::steady_clock::now();
      send(this, session_turn_ended{});
    }
    it.asked = turn_began_;
    auto& to = taken.kind == request_kind::read ? reads_ : writes_;
    to.askers.push_back(who);
    to.what.all.push_back(std::move(what));
  }

  void submit_alone(client& it, asker who, consensus::submit what) {
    it.asked = std::chrono::steady_clock::now();
    request(service_->options.replica, caf::infinite, std::move(what))
        .then(
            [this, who](const consensus::submit_result& result) {
              answered(who, result, std::chrono::steady_clock::now());
            },
            [this, who](const caf::error& problem) { failed(who, outcome_of(problem)); });
  }

  void submit_bundles() {
    for (auto* gathered : {&reads_, &writes_}) {
      if (gathered->askers.empty()) continue;
      const auto askers = std::make_shared<const std::vector<asker>>(std::exchange(gathered->askers, {}));
      request(service_->options.replica, caf::infinite, std::exchange(gathered->what, {}))
          .then(
              [this, askers](consensus::submit_results& results) {
                const auto now = std::chrono::steady_clock::now();
                for (std::size_t i = 0; i < askers->size(); ++i)
                  answered((*askers)[i], std::exchange(results.all.at(i), {}), now);
              },
              [this, askers](const caf::error& problem) {
                for (const auto who : *askers) failed(who, outcome_of(problem));
              });
    }
  }

  void failed(asker who, outcome why) {
    answered(who, {static_cast<std::uint8_t>(why), {}, 0}, std::chrono::steady_clock::now());
  }

  void answered(asker who, const consensus::submit_result& result, instant now) {
    auto* it = find(who.client);
    if (it == nullptr || it->question != who.question) return;
    ++it->question;
    waits_.note(now - it->asked);
    it->talk.answered(static_cast<outcome>(result.outcome), result.reply,
                      std::chrono::milliseconds{result.age_ms});
    // Sent before going on: what is said next may take long.
    say(*it);
    advance(*it);
  }

  void ask_status(client& it) {
    const auto id = it.talk.client().id;
    const auto question = ++it.question;
    request(service_->options.replica, service_->options.status_timeout, consensus::get_replica_status{})
        .then([this, id,
               question](const consensus::replica_report& report) { status(id, question, to_view(report)); },
              [this, id, question](const caf::error&) { status(id, question, std::nullopt); });
  }

  void status(std::uint64_t id, std::uint64_t question, std::optional<replica_view> view) {
    auto* it = find(id);
    if (it == nullptr || it->question != question) return;
    it->talk.status_known(std::move(view));
    advance(*it);
  }

  void tick() {
    scheduled_send(this, next_tick(system(), tick_interval), session_tick{});
    if (service_->draining) drain();  // clients that were on their way here, too
    service_->traffic.add(0, std::exchange(waits_, {}));
    service_->all_subscribers.flush();
    service_->named_clients.flush();
    service_->publishers.use([](subscription_gate& gate) { gate.expire(std::chrono::steady_clock::now()); });
    give_up_pauses();
    give_up_overdue();
    for (const auto& [id, it] : clients_)
      if (it->blocked_until) advance(*it);
    tell_who_leads();
  }

  void tell_who_leads() {
    if (std::ranges::none_of(clients_, [](const auto& one) { return one.second->awaits_events(); })) return;
    request(service_->options.replica, service_->options.status_timeout, consensus::get_replica_status{})
        .then(
            [this](const consensus::replica_report& report) {
              const auto view = to_view(report);
              for (const auto& [id, it] : clients_)
                if (it->awaits_events()) it->talk.leader_known(view), say(*it);
            },
            [](const caf::error&) {});
  }

  void drain() {
    if (!draining_since_) draining_since_ = std::chrono::steady_clock::now();
    for (const auto& [id, it] : clients_) {
      it->talk.drain();
      advance(*it);
    }
  }

  void give_up_pauses() {
    const auto latest = std::chrono::steady_clock::now() - pause_patience;
    const bool all = draining_since_ && *draining_since_ <= latest;
    for (const auto& [id, it] : clients_) {
      if (!all && !(it->refuses_since && *it->refuses_since <= latest)) continue;
      it->talk.end_without_pause();
      advance(*it);
    }
  }

  /// A replica that is killed forgets what it was asked.
  void give_up_overdue() {
    const auto latest = std::chrono::steady_clock::now() - service_->options.answer_timeout;
    std::vector<asker> overdue;
    for (const auto& [id, it] : clients_)
      if (it->talk.awaits_answer() && it->asked <= latest) overdue.push_back({id, it->question});
    for (const auto who : overdue) failed(who, outcome::unknown);
  }

  const std::shared_ptr<service::shared> service_;
  std::unordered_map<std::uint64_t, std::unique_ptr<client>> clients_;
  std::set<std::uint64_t> listeners_;  // among them
  bundle reads_, writes_;              // of this turn
  instant turn_began_;
  wait_counts waits_;  // since the last tick
  std::optional<std::chrono::steady_clock::time_point> draining_since_;
};

}  // namespace

caf::actor spawn_session(caf::actor_system& system, std::shared_ptr<service::shared> service) {
  caf::actor result = system.spawn<session>(service);
  service->add_session(result);
  return result;
}

}  // namespace bulwark::kv

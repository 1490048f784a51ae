// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/consensus/core/identity_check.hpp"
#include "member.hpp"

namespace bulwark::test {

/// A machine with a disk. Several machines may have the same node number.
struct copied_machine : member {
  using member::member;

  consensus::disk_memory stored{};
  std::optional<consensus::identity_check> identity{};
  std::uint64_t start_number = 0;
  bool has_written = false;
  int side = 0;  ///< Only machines on one side of a partition reach each other.
  std::map<consensus::node_id, copied_machine*>
      sessions{};  ///< A new session displaces the one before, as in a link.
};

/// Real replicas and identity checks under load, on a network in which a node number can stand for several
/// machines.
class copied_disks_world final : public member_observer {
 public:
  copied_disks_world(std::uint64_t seed, std::uint32_t nodes, bool checks_identities)
      : random{seed}, checks_identities_{checks_identities} {
    options_.snapshot_entries = 20 * random.below(2);
    for (std::uint32_t node = 1; node <= nodes; ++node) options_.members.push_back(consensus::node_id{node});
    for (const auto node : options_.members) {
      auto& machine = machines.emplace_back(node, *this);
      machine.know_disk({consensus::disk_id{++numbers_}, consensus::disk_standing::fresh, {}});
      start(machine);
    }
  }

  copied_machine& copy(const copied_machine& original) {
    auto& machine = machines.emplace_back(original.id(), *this);
    machine.copy_disk_of(original, 1000 * machines.size());
    machine.stored = original.stored;
    return machine;
  }

  void start(copied_machine& machine) {
    machine.start_number = random();
    machine.stored = consensus::disk_memory::decode(machine.stored.encode()).value();
    machine.stored.own.advance(machine.start_number);
    machine.identity.emplace(++numbers_, "", machine.stored, now_);
    options_.self = machine.id();
    options_.seed = random();
    machine.start(options_, now_);
  }

  static void stop(copied_machine& machine) {
    machine.crash(0);
    machine.sessions.clear();
  }

  /// Ends early when two replicas disagree.
  void run(duration length) {
    for (const auto end = now_ + length; now_ < end && !has_diverged; now_ += step_length) {
      while (!events_.empty() && events_.begin()->first <= now_ && !has_diverged)
        events_.extract(events_.begin()).mapped()();
      for (auto& machine : machines)
        if (machine.is_up() && !has_diverged) take_turn(machine);
    }
  }

  random_stream random;
  std::deque<copied_machine> machines;
  bool has_diverged = false;
  std::uint64_t acknowledged = 0;
  std::uint64_t renumbered = 0;

 private:
  static constexpr auto step_length = std::chrono::milliseconds{10};

  static bool has_session(const copied_machine& from, const copied_machine& to) {
    const auto found = from.sessions.find(to.id());
    return found != from.sessions.end() && found->second == &to && to.is_up() && from.side == to.side;
  }
  static bool are_linked(const copied_machine& left, const copied_machine& right) {
    return has_session(left, right) && has_session(right, left);
  }

  void take_turn(copied_machine& machine) {
    if (machine.identity->is_duplicate()) return stop(machine);
    machine.sync(machine.disk().unsynced(), now_);
    if (machine.core().next_wakeup() <= now_) machine.step(consensus::tick{}, now_);
    if (random.below(20) == 0) {
      const auto request = ++numbers_;
      machine.step(
          consensus::client_request{request, consensus::request_kind::write, "k " + std::to_string(request)},
          now_);
    }
    if (now_.time_since_epoch() % std::chrono::seconds{1} == duration{}) store_history(machine);
    for (auto& peer : machines)
      if (peer.id() < machine.id() && peer.is_up() && peer.side == machine.side &&
          !are_linked(machine, peer) && random.below(3) == 0)
        shake_hands(machine, peer);
  }

  void store_history(copied_machine& machine) {
    machine.stored = machine.identity->memory();
    if (std::exchange(machine.has_written, false)) machine.stored.own.advance(machine.start_number);
    machine.identity->set_history(machine.stored.own);
    for (auto& peer : machines)
      if (are_linked(machine, peer) && !accepts(peer, machine, true)) peer.sessions.erase(machine.id());
  }

  bool accepts(copied_machine& receiver, const copied_machine& sender, bool is_in_session) {
    if (!checks_identities_) return true;
    const auto statement = sender.identity->statement_for(receiver.id(), sender.book().id, now_);
    const auto verdict =
        receiver.identity->check(sender.id(), statement, is_in_session, receiver.book().id, now_);
    if (verdict.is_own_disk_outdated) {
      receiver.renumber_disk(consensus::disk_id{++numbers_}, now_);
      ++renumbered;
    }
    return verdict.fault == consensus::identity_fault::none;
  }

  void shake_hands(copied_machine& dialler, copied_machine& listener) {
    const bool is_welcome = accepts(listener, dialler, false);
    if (!accepts(dialler, listener, false) || !is_welcome) return;
    for (const auto& [end, other] : {std::pair{&dialler, &listener}, std::pair{&listener, &dialler}}) {
      end->step(consensus::link_state{other->id(), false}, now_);
      end->sessions[other->id()] = other;
      end->step(consensus::link_state{other->id(), true}, now_);
      if (!accepts(*end, *other, true)) end->sessions.erase(other->id());
    }
  }

  void later(member& machine, std::function<void(member&, instant)> action) {
    events_.emplace(now_ + step_length * random.below(3),
                    [this, &machine, life = machine.life(), action = std::move(action)] {
                      if (machine.is_up() && machine.life() == life) action(machine, now_);
                    });
  }

  void on_send(member& source, consensus::envelope message) override {
    const auto& sender = static_cast<copied_machine&>(source);
    const auto session = sender.sessions.find(message.to);
    if (session == sender.sessions.end()) return;
    later(*session->second, [&sender, message](member& receiver, instant now) {
      if (are_linked(sender, static_cast<copied_machine&>(receiver)))
        receiver.step(consensus::received{message}, now);
    });
  }
  void on_apply(member&, const consensus::apply& entry) override {
    if (applied_.emplace(entry.at, entry.what).first->second != entry.what) has_diverged = true;
  }
  void on_answer(member&, const consensus::answer& answer, instant) override {
    if (answer.result == consensus::outcome::done) ++acknowledged;
  }
  void on_durable(member& source, const std::vector<consensus::record>&) override {
    static_cast<copied_machine&>(source).has_written = true;
  }
  void on_fetch(member& source, const consensus::fetch& range) override {
    later(source, [range](member& machine, instant now) { machine.read(range, now); });
  }
  void on_disk_work(member& source, std::function<void(member&, instant)> work) override {
    later(source, std::move(work));
  }
  bool disk_has_room(member&) override { return true; }
  bool on_query(member&, std::function<void(member&, instant)>) override { return false; }
  void on_write(member&, const consensus::persist&) override {}
  void on_transferred(member&, const consensus::transferred&) override {}
  void on_members_changed(member&, const consensus::members_changed&) override {}
  void on_configured(member&, const consensus::configuration&) override {}
  void on_leader(member&, consensus::ballot) override {}
  void on_restored(member&, consensus::slot, bool) override {}

  bool checks_identities_;
  consensus::replica_options options_;
  instant now_{std::chrono::hours{1}};
  std::uint64_t numbers_ = 0;
  std::multimap<instant, std::function<void()>> events_;
  std::map<consensus::slot, consensus::value> applied_;
};

}  // namespace bulwark::test

// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/request_outcome.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "bulwark/supervision/keyed_letter.hpp"
#include "holders/holder_actor.hpp"
#include "key_residents.hpp"
#include "lease_watchdog.hpp"

namespace bulwark::consensus::keys {

namespace {

/// Between two searches for where a key lives now; the longer, the more messages the last was for.
constexpr duration view_pause = std::chrono::milliseconds{10};
constexpr duration view_pause_each = std::chrono::microseconds{10};
/// By then each other host has heard that this one has no shard.
constexpr duration news_time = 2 * holder_renewal;

caf::message unwrap(key_answer answer) {
  if (answer.schema.empty() || !answer.content.match_elements<once::kept_answer>())
    return std::move(answer.content);
  auto kept = answer.content.get_as<once::kept_answer>(0);
  if (const auto schema = learn_schema(answer.schema)) kept.value.schema = schema->fingerprint();
  return caf::make_message(std::move(kept));
}

class key_host final : public holder_actor {
 public:
  key_host(caf::actor_config& config, node_ties given, keyed_kind kind, host_finder host_on)
      : holder_actor{config, std::move(given)}, options_{kind.options}, host_on_{std::move(host_on)} {
    if (options_.kills_process && !has_virtual_time(home_system()))
      watchdog_ = std::make_shared<lease_watchdog>();
    residents_.emplace(
        *this, std::move(kind), permit_, watchdog_, [this](visit one) { wait_for_view(std::move(one)); },
        ties_.find_key_host);
  }

  const char* name() const override { return "bulwark.key_host"; }

  caf::behavior make_behavior() override {
    begin();
    return {[this](turn_report& report) { residents_->take(report), speak_soon(); },
            [this](const key_ended& end) { residents_->take(end), speak_soon(); }};
  }

  void on_exit() override {
    permit_->end();
    residents_->abandon();
    residents_.reset();
    for (const auto& one : std::exchange(parked_, {}))
      one.refuse(caf::make_error(service_error::not_handled));
    for (const auto& one : std::exchange(forwarded_, {}))
      one.refuse(caf::make_error(caf::sec::request_receiver_down));
    host_on_ = nullptr;
    holder_actor::on_exit();
  }

 private:
  bool takes(caf::mailbox_element& element) override {
    const auto& content = std::as_const(element).content();
    if (content.match_elements<keyed_letter>()) {
      const auto& got = content.get_as<keyed_letter>(0);
      welcome({got.key, got.what});
    } else if (content.match_elements<key_call>()) {
      const auto& got = content.get_as<key_call>(0);
      welcome({.key = got.key,
               .what = {element.sender, element.mid, got.content},
               .is_forwarded = true,
               .caller = got.caller});
    } else {
      return holder_actor::takes(element);
    }
    return true;
  }

  // -- the way of a message

  static instant deadline_of(const visit& one) { return one.above ? one.above->deadline : instant::max(); }

  void welcome(visit one) {
    if (one.key.empty() || one.key.size() > key_bytes_max)
      return one.refuse(
          caf::make_error(caf::sec::invalid_argument,
                          "a key of " + std::to_string(one.key.size()) + " bytes; expected 1 to 255"));
    if (std::cmp_greater(waiting_.use_count(), options_.waiting_max))
      return one.refuse(caf::make_error(service_error::overloaded));
    one.above = errand_of(one.what.sender, one.what.id);
    for (const auto* context = one.above.get(); context && one.caller.number == 0;
         context = context->above.get())
      if (context->keyed_turn)
        one.caller = *static_cast<const key_control::turn_id*>(context->keyed_turn.get());
    one.until = std::min(clock().now() + options_.patience, deadline_of(one));
    one.counted = waiting_;
    route(std::move(one));
  }

  [[nodiscard]] bool is_mine(std::uint32_t shard) const { return grants_[shard].host == self_on_roll_.id; }

  void route(visit one) {
    const auto shard = shard_of(one.key);
    const auto& owner = grants_[shard];
    if (is_mine(shard) && residents_->accepts(one, shard)) {
      residents_->admit(std::move(one), owner.token);
      if (residents_->has_news()) speak_soon();
    } else if (one.is_forwarded || owner.host == 0 || owner.node == ties_.node) {
      wait_for_view(std::move(one));
    } else {
      forward(std::move(one), owner.node);
    }
  }

  void forward(visit one, std::uint32_t node) {
    const auto asked = ask(host_on_(node), options_.patience + options_.turn_limit + holder_lease,
                           key_call{one.key, one.what.content, one.caller});
    const auto place = forwarded_.insert(forwarded_.end(), std::move(one));
    asked.start({this, deadline_of(*place)}, [this, place](caf::expected<key_answer> got) {
      auto back = std::move(*place);
      forwarded_.erase(place);
      if (got)
        back.answer(unwrap(std::move(*got)));
      else if (outcome_of(got.error()) == request_outcome::not_done)
        wait_for_view(std::move(back));
      else
        back.refuse(std::move(got.error()));
    });
  }

  /// One of the two hosts has not heard yet where the key lives. The one that was asked first tries again.
  void wait_for_view(visit one) {
    if (one.is_forwarded)
      one.refuse(caf::make_error(service_error::not_handled));
    else
      parked_.push_back(std::move(one));
    if (!std::exchange(wants_view_, true))
      bulwark::detail::wait_then(this, view_pause + rerouted_ * view_pause_each, [this] {
        is_view_due_ = true;
        speak_soon();
      });
  }

  // -- exchanges

  void on_tick() override {
    const auto now = clock().now();
    if (watchdog_ && watchdog_->is_overdue(now))
      complain("keyed overdue",
               "the lease of this node's keys is over, and a handler is still at work: unless that returns "
               "at once the process is killed (keyed_options::kills_process)");
    residents_->tick();
    parked_.remove_if([now](const visit& one) {
      if (now > one.until) one.refuse(caf::make_error(service_error::expired));
      return now > one.until;
    });
    if (relieved_at_ && now >= *relieved_at_) drain_hold_.reset();
  }

  void on_stop() override {
    for (std::uint32_t shard = 0; shard < shard_count; ++shard) residents_->vacate(shard);
  }

  void speak() override {
    keys::exchange what{.known_version = version_, .drains = stops_for_ || ties_.is_draining()};
    what.leaves = stops_for_.has_value();
    for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
      const bool is_vacant = residents_->is_vacant(shard);
      if (is_vacant && is_mine(shard)) what.given_up.push_back(shard);
      what.leaves = what.leaves && is_vacant;
    }
    const bool has_news =
        residents_->has_news() || !what.given_up.empty() || what.leaves || what.drains != drains_;
    if (!has_news && !is_view_due_ && !is_exchange_due_ && !is_renewal_due()) return;
    is_exchange_due_ = false;
    reroutes_ = std::exchange(is_view_due_, false);
    if (reroutes_) wants_view_ = false;
    drains_ = what.drains;
    what.host = next_turn();
    what.now_ms = time_of_day_ms(home_system());
    what.silent = lost_holders();
    what.may_isolate = has_isolation();
    residents_->fill(what);
    set_reminder_timers(what);
    const auto given_up = what.given_up;
    exchange(std::move(what), [this, given_up](view& seen) { take(seen, given_up); });
  }

  /// The reply to an exchange names the reminders that are due. A new one that is due before the next lease
  /// renewal gets an exchange of its own.
  void set_reminder_timers(const keys::exchange& outgoing) {
    for (const auto& [key, stored] : outgoing.saves) {
      if (stored.alarms.empty()) continue;
      const auto due_ms = stored.alarms.front().due_ms;
      const auto delay_ms = due_ms - outgoing.now_ms;
      if (delay_ms <= 0 || delay_ms > whole_ms(holder_renewal)) continue;
      if (!reminder_timers_ms_.insert(due_ms).second) continue;
      bulwark::detail::wait_then(this, std::chrono::milliseconds{delay_ms}, [this, due_ms] {
        reminder_timers_ms_.erase(due_ms);
        is_exchange_due_ = true;
        speak_soon();
      });
    }
  }

  void take(view& seen, const std::vector<std::uint32_t>& given_up) {
    if (seen.is_dismissed)
      return quit(caf::make_error(service_error::fenced,
                                  std::string{"its keys have gone to other nodes, as this one was silent"}));
    if (watchdog_) watchdog_->extend(spoke_at_ + holder_lease);
    permit_->extend(spoke_at_ + holder_lease);
    watch_holders(seen.hosts);
    if (!lost_holders().empty()) is_exchange_due_ = true;
    if (!seen.isolated_key.empty())
      seen.due.push_back(seen.isolated_key);
    else if (seen.has_suspects && !has_isolation() && begin_isolation())
      is_exchange_due_ = true;
    else
      end_isolation();
    reroutes_ = std::exchange(version_, seen.version) != seen.version || reroutes_;
    if (!seen.grants.empty()) grants_ = std::move(seen.grants);
    if (!stops_for_)
      for (const auto shard : given_up) residents_->reopen(shard);
    residents_->settle(seen);
    for (const auto shard : seen.to_give_up) residents_->vacate(shard);
    for (auto& key : seen.due)
      if (const auto shard = shard_of(key); !residents_->is_vacating(shard))
        residents_->admit({.key = std::move(key), .is_reminder = true}, grants_[shard].token);
    if (reroutes_) {
      rerouted_ = std::ssize(parked_);
      for (auto& one : std::exchange(parked_, {})) route(std::move(one));
    }
    if (drains_ && seen.to_give_up.empty() && !relieved_at_) {
      const bool is_last =
          std::ranges::none_of(grants_, [&](const grant& one) { return one.node != ties_.node; });
      relieved_at_ = clock().now() + (is_last ? duration::zero() : news_time);
    }
  }

  const keyed_options options_;
  host_finder host_on_;
  const permit_ptr permit_ = std::make_shared<run_permit>(0);
  std::shared_ptr<lease_watchdog> watchdog_;  ///< may be null
  std::optional<key_residents> residents_;
  std::vector<grant> grants_ = std::vector<grant>(shard_count);
  std::uint64_t version_ = 0;
  const std::shared_ptr<const void> waiting_ = std::make_shared<bool>();  ///< each visit has a copy
  std::list<visit> parked_;                                               ///< for the next view
  std::list<visit> forwarded_;
  std::set<std::int64_t> reminder_timers_ms_;
  bool is_exchange_due_ = false;
  bool wants_view_ = false;
  bool is_view_due_ = false;
  bool reroutes_ = false;  ///< with the answer to the present exchange
  std::ptrdiff_t rerouted_ = 0;
  bool drains_ = false;  ///< it has said so
  std::optional<instant> relieved_at_;
};

}  // namespace

caf::actor spawn_key_host(caf::actor_system& system, node_ties ties, keyed_kind kind, host_finder host_on) {
  return system.spawn<key_host>(std::move(ties), std::move(kind), std::move(host_on));
}

}  // namespace bulwark::consensus::keys

// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/request_outcome.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "bulwark/supervision/keyed_letter.hpp"
#include "key_activations.hpp"
#include "lease/lease_holder.hpp"
#include "lease_watchdog.hpp"
#include "served_shards.hpp"

namespace bulwark::consensus::keys {

namespace {

/// The pause between two lookups of the shard owners. It grows with the number of requests that the last
/// lookup rerouted.
constexpr duration view_pause = std::chrono::milliseconds{10};
constexpr duration view_pause_per_request = std::chrono::microseconds{10};
/// After this time, all other hosts have learned that this host owns no shard.
constexpr duration propagation_time = 2 * holder_renewal;

/// A host that has not reached its table after this time tells its callers why that may be.
constexpr duration first_view_timeout = std::chrono::seconds{5};

caf::message unwrap(key_answer answer) {
  if (answer.schema.empty() || !answer.content.match_elements<once::kept_answer>())
    return std::move(answer.content);
  auto kept = answer.content.get_as<once::kept_answer>(0);
  if (const auto schema = learn_schema(answer.schema)) kept.value.schema = schema->fingerprint();
  return caf::make_message(std::move(kept));
}

class key_host final : public lease_holder {
 public:
  key_host(caf::actor_config& config, node_context node, keyed_kind kind, host_finder host_on)
      : lease_holder{config, std::move(node)}, options_{kind.options}, host_on_{std::move(host_on)} {
    if (options_.kills_process && !has_virtual_time(home_system()))
      watchdog_ = std::make_shared<lease_watchdog>();
    activations_.emplace(
        *this, std::move(kind), permit_, watchdog_,
        [this](pending_request pending) { wait_for_view(std::move(pending)); }, node_context_);
  }

  const char* name() const override { return "bulwark.key_host"; }

  caf::behavior make_behavior() override {
    begin();
    return {[this](turn_report& report) {
              activations_->take(report);
              flush_soon();
            },
            [this](const host_task& task) {
              task.run();
              flush_soon();
            },
            [this](const key_ended& ended) {
              activations_->take(ended);
              flush_soon();
            }};
  }

  void on_exit() override {
    permit_->end();
    activations_->abandon();
    activations_.reset();
    for (const auto& pending : std::exchange(parked_, {}))
      pending.refuse(caf::make_error(service_error::not_handled));
    for (const auto& pending : std::exchange(forwarded_, {}))
      pending.refuse(caf::make_error(caf::sec::request_receiver_down));
    host_on_ = nullptr;
    lease_holder::on_exit();
  }

  [[nodiscard]] shard_set served_shards() {
    shard_set shards;
    if (!activations_ || !permit_->may_act(clock().now())) return shards;
    for (std::uint32_t shard = 0; shard < shard_count; ++shard)
      shards[shard] = owns(shard) && !activations_->is_vacating(shard);
    return shards;
  }

 private:
  bool takes(caf::mailbox_element& element) override {
    const auto& content = std::as_const(element).content();
    if (content.match_elements<keyed_letter>()) {
      const auto& call = content.get_as<keyed_letter>(0);
      accept_request({call.key, call.what});
    } else if (content.match_elements<key_call>()) {
      const auto& call = content.get_as<key_call>(0);
      accept_request({.key = call.key,
                      .envelope = {element.sender, element.mid, call.content},
                      .is_forwarded = true,
                      .caller = call.caller});
    } else {
      return lease_holder::takes(element);
    }
    return true;
  }

  // -- routing

  static instant deadline_of(const pending_request& pending) {
    return pending.above ? pending.above->deadline : instant::max();
  }

  void accept_request(pending_request pending) {
    if (pending.key.empty() || pending.key.size() > key_bytes_max)
      return pending.refuse(
          caf::make_error(caf::sec::invalid_argument,
                          "the key has " + std::to_string(pending.key.size()) + " bytes; expected 1 to 255"));
    // The requests that fill the host may be waiting for a transaction, so that must be able to end.
    if (std::cmp_greater(waiting_.use_count(), options_.waiting_max) && !pending.passes_lock())
      return pending.refuse(caf::make_error(service_error::overloaded));
    pending.above = errand_of(pending.envelope.sender, pending.envelope.id);
    for (const auto* context = pending.above.get(); context && pending.caller.number == 0;
         context = context->above.get())
      if (context->keyed_turn)
        pending.caller = *static_cast<const key_control::turn_id*>(context->keyed_turn.get());
    pending.start_by = std::min(clock().now() + options_.patience, deadline_of(pending));
    pending.quota = waiting_;
    if (pending.above) pending.timeline.trace = pending.above->trace;
    route(std::move(pending));
  }

  [[nodiscard]] bool owns(std::uint32_t shard) const { return grants_[shard].host == identity_.id; }

  void route(pending_request pending) {
    const auto shard = shard_of(pending.key);
    const auto& owner = grants_[shard];
    if (owns(shard) && activations_->accepts(pending, shard)) {
      activations_->admit(std::move(pending), owner.token);
      if (activations_->needs_exchange()) flush_soon();
    } else if (pending.is_forwarded || owner.host == 0 || owner.node == node_context_.node) {
      if (owner.host != 0 && !owns(shard) && !pending.is_forwarded) {
        pending.timeline.enter("wait", "has restarted, and its previous lease on the key has not ended yet",
                               owner.node);
      } else {
        pending.timeline.enter("wait", "for the key to be assigned to a node");
      }
      wait_for_view(std::move(pending));
    } else {
      forward(std::move(pending), owner.node);
    }
  }

  void forward(pending_request pending, std::uint32_t node) {
    // Such a request must not be forwarded to a node that cannot decode it.
    if (auto unsupported = activations_->check_support(pending))
      return pending.refuse(std::move(unsupported));
    const auto host = host_on_(node);
    if (!host) unreachable_nodes_.insert(node);
    if (unreachable_nodes_.contains(node)) {
      pending.timeline.enter("wait", "is unreachable, and its lease on the key has not expired yet", node);
      return wait_for_view(std::move(pending));
    }
    pending.timeline.enter("forward", "has the key", node);
    const auto call = ask(host, options_.patience + options_.turn_limit + holder_lease,
                          key_call{pending.key, pending.envelope.content, pending.caller});
    const auto position = forwarded_.insert(forwarded_.end(), std::move(pending));
    const asking context{this, deadline_of(*position), {}, position->timeline.trace};
    call.start(context, [this, position](caf::expected<key_answer> reply) {
      auto returned = std::move(*position);
      forwarded_.erase(position);
      if (reply)
        returned.answer(unwrap(std::move(*reply)));
      else if (outcome_of(reply.error()) == request_outcome::not_done)
        wait_for_view(std::move(returned));
      else
        returned.refuse(std::move(reply.error()));
    });
  }

  /// Handles a request for which one of the two hosts has an outdated view of the key's owner. The host that
  /// received the request first retries it.
  void wait_for_view(pending_request pending) {
    if (pending.is_forwarded)
      pending.refuse(caf::make_error(service_error::not_handled));
    else
      parked_.push_back(std::move(pending));
    if (!std::exchange(wants_view_, true))
      bulwark::detail::wait_then(this, view_pause + rerouted_ * view_pause_per_request, [this] {
        is_view_due_ = true;
        flush_soon();
      });
  }

  // -- exchanges

  void on_tick() override {
    const auto now = clock().now();
    if (watchdog_ && watchdog_->is_overdue(now))
      complain("keyed overdue",
               "this node's lease on its keys has expired while a handler is still running; the process will "
               "be killed unless the handler returns immediately (see keyed_options::kills_process)");
    activations_->tick();
    if (version_ == 0 && now >= started_at_ + first_view_timeout) refuse_unsupported_requests();
    parked_.remove_if([now](const pending_request& pending) {
      if (now > pending.start_by) pending.refuse(caf::make_error(service_error::expired));
      return now > pending.start_by;
    });
    if (drained_at_ && now >= *drained_at_) drain_hold_.reset();
  }

  /// The table of a new service does not answer before the other nodes have that service, too.
  void refuse_unsupported_requests() {
    parked_.remove_if([this](const pending_request& pending) {
      const auto unsupported = activations_->check_support(pending);
      if (unsupported)
        pending.refuse(caf::make_error(
            service_error::not_handled,
            "either this node has not reached a majority yet, or " + error_sentence(unsupported)));
      return bool{unsupported};
    });
  }

  void on_stop() override {
    for (std::uint32_t shard = 0; shard < shard_count; ++shard) activations_->vacate(shard);
  }

  void flush() override {
    keys::exchange command{.known_version = version_, .drains = stop_reason_ || node_context_.is_draining()};
    command.leaves = stop_reason_.has_value();
    for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
      const bool is_vacant = activations_->is_vacant(shard);
      if (is_vacant && owns(shard)) command.given_up.push_back(shard);
      command.leaves = command.leaves && is_vacant;
    }
    const bool needs_exchange = activations_->needs_exchange() || !command.given_up.empty() ||
                                command.leaves || command.drains != drains_;
    if (!needs_exchange && !is_view_due_ && !is_exchange_due_ && !is_renewal_due()) return;
    is_exchange_due_ = false;
    reroutes_ = std::exchange(is_view_due_, false);
    if (reroutes_) wants_view_ = false;
    drains_ = command.drains;
    command.host = next_turn();
    command.now_ms = time_of_day_ms(home_system());
    command.silent = lost_holders();
    command.may_isolate = has_isolation();
    activations_->fill(command);
    set_reminder_timers(command);
    const auto given_up = command.given_up;
    exchange(std::move(command), [this, given_up](view& reply) { apply_view(reply, given_up); });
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
        flush_soon();
      });
    }
  }

  void apply_view(view& reply, const std::vector<std::uint32_t>& given_up) {
    if (reply.is_dismissed)
      return quit(caf::make_error(service_error::fenced,
                                  std::string{"this node lost its keys because it did not renew its lease"}));
    if (watchdog_) watchdog_->extend(last_sent_at_ + holder_lease);
    permit_->extend(last_sent_at_ + holder_lease);
    watch_holders(reply.hosts);
    if (!lost_holders().empty()) is_exchange_due_ = true;
    if (!reply.isolated_key.empty())
      reply.due.push_back(reply.isolated_key);
    else if (reply.has_suspects && !has_isolation() && begin_isolation())
      is_exchange_due_ = true;
    else
      end_isolation();
    reroutes_ = std::exchange(version_, reply.version) != reply.version || reroutes_;
    if (!reply.grants.empty()) grants_ = std::move(reply.grants);
    if (!stop_reason_)
      for (const auto shard : given_up) activations_->reopen(shard);
    activations_->settle(reply);
    for (const auto shard : reply.to_give_up) activations_->vacate(shard);
    if (reply.is_version_3) resume_new_shards(reply.unfinished_shards);
    for (auto& key : reply.due)
      if (const auto shard = shard_of(key); !activations_->is_vacating(shard))
        activations_->admit({.key = std::move(key), .is_reminder = true}, grants_[shard].token);
    if (reroutes_) {
      unreachable_nodes_.clear();
      rerouted_ = std::ssize(parked_);
      for (auto& pending : std::exchange(parked_, {})) route(std::move(pending));
    }
    if (drains_ && reply.to_give_up.empty() && !drained_at_) {
      const bool is_last =
          std::ranges::none_of(grants_, [&](const grant& owner) { return owner.node != node_context_.node; });
      drained_at_ = clock().now() + (is_last ? duration::zero() : propagation_time);
    }
  }

  /// An unfinished key stays active on its host, so the table is searched only when a shard arrives.
  void resume_new_shards(std::uint64_t unfinished_shards) {
    std::uint64_t new_shards = 0;
    for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
      const auto token = owns(shard) && !activations_->is_vacating(shard) ? grants_[shard].token : 0;
      if (std::exchange(resumed_tokens_[shard], token) != token && token != 0)
        new_shards |= std::uint64_t{1} << shard;
    }
    if ((new_shards & unfinished_shards) != 0) resume_keys({.shards = new_shards});
  }

  void resume_keys(const key_listing::list_keys& query) {
    ask(node_context_.state, holder_lease, query)
        .start(this, [this, query](const caf::expected<key_listing::key_page>& page) {
          if (!page) return resumed_tokens_.fill(0);  // The next view starts another search.
          for (const auto& listed : page->keys)
            if (const auto shard = shard_of(listed.key); owns(shard) && !activations_->is_vacating(shard))
              activations_->resume(listed.key, grants_[shard].token);
          if (page->keys.size() == query.count)
            resume_keys({.shards = query.shards, .after = page->keys.back().key});
          flush_soon();
        });
  }

  std::array<std::uint64_t, shard_count> resumed_tokens_{};
  /// Requests for these nodes are parked. Later ones are parked behind them, to keep their order.
  std::set<std::uint32_t> unreachable_nodes_;
  const instant started_at_ = clock().now();
  const keyed_options options_;
  host_finder host_on_;
  const permit_ptr permit_ = std::make_shared<run_permit>(0);
  std::shared_ptr<lease_watchdog> watchdog_;  ///< The watchdog may be null.
  std::optional<key_activations> activations_;
  std::vector<grant> grants_ = std::vector<grant>(shard_count);
  std::uint64_t version_ = 0;
  /// Each pending request holds a copy of this pointer, so use_count() counts them.
  const std::shared_ptr<const void> waiting_ = std::make_shared<bool>();
  std::list<pending_request> parked_;  ///< These requests wait for the next view.
  std::list<pending_request> forwarded_;
  std::set<std::int64_t> reminder_timers_ms_;
  bool is_exchange_due_ = false;
  bool wants_view_ = false;
  bool is_view_due_ = false;
  bool reroutes_ = false;  ///< The reply to the current exchange reroutes the parked requests.
  std::ptrdiff_t rerouted_ = 0;
  bool drains_ = false;  ///< The last exchange announced that this host is draining.
  std::optional<instant> drained_at_;
};

}  // namespace

shard_set served_shards(const caf::actor& host) {
  auto* const actor = actor_as<key_host>(host);
  return actor ? actor->served_shards() : shard_set{};
}

caf::actor spawn_key_host(caf::actor_system& system, node_context node, keyed_kind kind,
                          host_finder host_on) {
  return system.spawn<key_host>(std::move(node), std::move(kind), std::move(host_on));
}

}  // namespace bulwark::consensus::keys

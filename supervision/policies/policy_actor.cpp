// SPDX-License-Identifier: BSD-3-Clause
// This file has the actor that holds the state of a policy on one node.
#include <set>

#include "bulwark/actors/core/retry_budget.hpp"
#include "bulwark/actors/reply_promise.hpp"
#include "cluster_limiter.hpp"
#include "limiting_actor.hpp"
#include "policy_directory.hpp"
#include "policy_status.hpp"
#include "services/services_state.hpp"

namespace bulwark::policy_actors {

namespace {

/// Hedging must not double the load on a dependency that is slow for everyone.
constexpr retry_budget_options hedge_budget{.ratio = 0.1, .reserve = 5};

class policy_actor final : public limiting_actor {
 public:
  /// `cluster_limiter` is null if the limits apply to this node.
  policy_actor(caf::actor_config& config, const call_policy& policy, caf::actor cluster_limiter,
               const caf::actor& supervisor)
      : limiting_actor{config, policy.options(), {}},
        options_{policy.options()},
        cluster_limiter_{std::move(cluster_limiter)},
        status_{policy.name(), supervisor.address()} {}

  const char* name() const override { return "bulwark.policy"; }

  caf::behavior make_behavior() override {
    repeat(renewal_period, [this] { on_tick(); });
    return {[this](const acquire_permit& request) {
              acquire(request);
              return reply_promise::later();
            },
            [this](const release_permit& request) { return release(request.call, request.verdict); }};
  }

  void on_exit() override {
    calls_.clear();
    cluster_limiter_ = {};
    status_.clear();
  }

 private:
  struct open_call {
    request_context holder;
    reply_promise promise;  ///< It is pending while the call waits.
    bool is_hedge;
    std::optional<circuit_breaker::ticket> ticket{};
    instant started{};
    bool is_known_to_cluster = false;
  };

  void acquire(const acquire_permit& wanted) {
    const request_context holder{.asker = caf::actor_cast<caf::actor_addr>(current_sender())};
    auto& call =
        calls_.emplace(wanted.call, open_call{holder, reply_promise{this}, wanted.is_hedge}).first->second;
    if (wanted.is_hedge && (breaker_.state() != circuit_state::closed || !hedges_.try_spend()))
      return on_decision({wanted.call, call_rejection::concurrency_limit});
    call.ticket = breaker_.admit(clock().now());
    status_.observe(breaker_);
    if (!call.ticket)
      return on_decision({wanted.call, call_rejection::circuit_open, breaker_.retry_after(clock().now())});
    if (!cluster_limiter_) return request_turn(wanted);
    if (is_limiter_lost_) return decide_without_limiter(wanted);
    call.is_known_to_cluster = true;
    ask_limiter(wanted, clock().now() + duration{wanted.timeout_ns}, 0);
  }

  /// A call that was queued at a limiter which has moved goes on waiting at the next one.
  void ask_limiter(acquire_permit wanted, instant deadline, std::uint32_t failures) {
    if (!calls_.contains(wanted.call)) return;
    const bool has_fallback = options_.concurrency.calls == 0;
    const auto wait_max = std::max(deadline - clock().now(), duration::zero());
    wanted.timeout_ns = wait_max.count();
    const auto on_error = [=, this](const caf::error&) {
      if (!calls_.contains(wanted.call)) return;
      const auto delay = delay_after(failures + 1, {}, 0.5);
      if (!has_fallback && !is_limiter_lost_ && clock().now() + delay < deadline)
        return bulwark::detail::wait_then(this, delay,
                                          [=, this] { ask_limiter(wanted, deadline, failures + 1); });
      set_limiter_lost(true);
      decide_without_limiter({wanted.call, wanted.caller});
    };
    request(cluster_limiter_, wait_max + (has_fallback ? limiter_timeout / 4 : limiter_timeout), wanted)
        .then(
            [this, wanted](const permit_decision& decision) {
              on_decision({wanted.call, decision.rejection, duration{decision.retry_after_ns}});
            },
            on_error);
  }

  /// A rate limit must not take a service down with its limiter. A concurrency limit may guard a contract.
  void decide_without_limiter(const acquire_permit& wanted) {
    if (options_.concurrency.calls == 0) return request_turn(wanted);
    on_decision({wanted.call, call_rejection::no_limiter, renewal_period});
  }

  void on_decision(const limiter_decision& decision) override {
    const auto found = calls_.find(decision.call);
    if (found == calls_.end()) return;
    auto& call = found->second;
    const auto now = clock().now();
    permit_decision answer{decision.rejection, decision.retry_after.count()};
    // The circuit may have opened while the call was waiting.
    if (answer.rejection == call_rejection::none && !breaker_.is_current(*call.ticket)) {
      call.ticket = breaker_.admit(now);
      if (!call.ticket) answer = {call_rejection::circuit_open, breaker_.retry_after(now).count()};
    }
    call.promise.deliver(answer);
    call.started = now;
    if (answer.rejection == call_rejection::none) {
      ++status_.calls;
      if (call.is_hedge) ++status_.hedges;
      return;
    }
    if (!call.is_hedge) ++status_.rejections;
    release(decision.call, call_verdict::inconclusive);
  }

  bool release(std::uint64_t id, call_verdict verdict) {
    const auto ended = calls_.extract(id);
    if (!ended) return false;
    const auto& call = ended.mapped();
    const auto now = clock().now();
    if (call.ticket) breaker_.record(*call.ticket, verdict, now - call.started, now);
    status_.observe(breaker_);
    if (call.is_known_to_cluster) send(cluster_limiter_, release_permit{id});
    release_turn(id);
    if (verdict == call_verdict::succeeded) {
      retries_.on_success();
      if (!call.is_hedge) hedges_.on_success();
    }
    if (verdict != call_verdict::failed) return true;
    ++status_.failures;
    const bool may_retry = options_.retries.ratio == 0 || retries_.try_spend();
    if (!may_retry) ++status_.denied_retries;
    return may_retry;
  }

  void on_tick() {
    // A process that has crashed cannot release its permits.
    std::vector<std::uint64_t> orphans;
    for (const auto& [id, call] : calls_)
      if (call.holder.is_abandoned()) orphans.push_back(id);
    for (const auto id : orphans) release(id, call_verdict::inconclusive);
    renew_permits renewal;
    duration longest{};
    for (const auto& [id, call] : calls_) {
      auto& list = call.promise.pending() ? renewal.waiting : renewal.running;
      list.push_back(id);
      if (!call.promise.pending()) longest = std::max(longest, clock().now() - call.started);
    }
    if (options_.concurrency.calls > 0) status_.set_longest_call(longest);
    status_.publish(renewal.running.size(), renewal.waiting.size());
    if (!cluster_limiter_) return;
    if (options_.concurrency.calls == 0) renewal.running.clear();
    request(cluster_limiter_, limiter_timeout, std::move(renewal))
        .then(
            [this](bool) {
              renewed_at_ = clock().now();
              set_limiter_lost(false);
            },
            [this](const caf::error&) {
              if (clock().now() - renewed_at_ > limiter_timeout) set_limiter_lost(true);
            });
  }

  void set_limiter_lost(bool is_lost) {
    if (std::exchange(is_limiter_lost_, is_lost) == is_lost) return;
    const char* consequence =
        options_.concurrency.calls > 0 ? "its calls are rejected" : "this node applies the rate limit alone";
    status_.set_limiter_outage(is_lost ? consequence : "");
  }

  const policy_options options_;
  caf::actor cluster_limiter_;
  bool is_limiter_lost_ = false;
  instant renewed_at_ = clock().now();  ///< One renewal may fail because the limiter moves.
  circuit_breaker breaker_{options_.breaker};
  retry_budget retries_{options_.retries};
  retry_budget hedges_{hedge_budget};
  policy_status status_;
  std::map<std::uint64_t, open_call> calls_;
};

child supervisor_of(caf::actor_system& system, const services* names,
                    const std::vector<call_policy>& policies) {
  std::vector<child> children;
  std::set<std::string> listed;
  for (const auto& policy : policies) {
    if (!policy) continue;
    if (!listed.insert(policy.name()).second)
      throw std::invalid_argument{"two policies are called \"" + policy.name() + "\"; expected one"};
    caf::actor limiter;
    if (names && policy.options().scope == policy_scope::cluster) {
      children.push_back(cluster_limiter_child(*names, policy));
      limiter = cluster_limiter_of(*names, policy);
    }
    auto& added = children.emplace_back();
    added.spec.id = policy.name();
    added.ref = make_stable_ref(system, {.name = policy.name()});
    added.start = [policy, limiter](caf::actor_system& where, const caf::actor& supervisor) {
      return where.spawn<policy_actor>(policy, limiter, supervisor);
    };
    register_policy(policy, added.ref);
  }
  return supervisor_child({.name = "policies",
                           .flags = {.intensity = supervisor_flags::unlimited},
                           .children = std::move(children)});
}

}  // namespace

}  // namespace bulwark::policy_actors

namespace bulwark {

child policies_child(const services& names, const std::vector<call_policy>& policies) {
  return policy_actors::supervisor_of(names.state()->system(), &names, policies);
}

child policies_child(caf::actor_system& system, const std::vector<call_policy>& policies) {
  return policy_actors::supervisor_of(system, nullptr, policies);
}

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
// This file has the caller's side of a policy.
#include "bulwark/supervision/call_policy.hpp"

#include <atomic>
#include <cctype>
#include <map>
#include <mutex>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/policy_errors.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "limiting_actor.hpp"
#include "policy_directory.hpp"

namespace bulwark::policy_actors {

namespace {

using attempt_result = call_policy::attempt_result;

[[maybe_unused]] const bool knows_messages =
    bulwark::detail::declare_block<bulwark_messages>("bulwark's policies");

constexpr duration decision_time_max = std::chrono::milliseconds{500};

struct call_ids {
  std::atomic<std::uint64_t> next{random_bits()};
};

/// Releases the call even if its actor exits or its request for the permit times out.
struct call_permit {
  explicit call_permit(caf::actor policy) : keeper{std::move(policy)} {}
  call_permit(const call_permit&) = delete;
  call_permit& operator=(const call_permit&) = delete;
  ~call_permit() { release(call_verdict::inconclusive); }

  void release(call_verdict verdict) {
    if (keeper) caf::anon_send(std::exchange(keeper, {}), release_permit{call, verdict});
  }

  caf::actor keeper;
  const std::uint64_t call = process_local<call_ids>().next++;
};

struct guarded_task {
  call_policy policy;
  call_policy::attempt_function attempt;
  std::uint64_t caller;
  bool may_hedge;
};

/// Runs one start of a guarded task: its attempt, and perhaps a hedge.
class guarded_call : public std::enable_shared_from_this<guarded_call> {
 public:
  guarded_call(std::shared_ptr<const guarded_task> task, asking context,
               call_policy::attempt_callback callback)
      : task_{std::move(task)}, context_{std::move(context)}, callback_{std::move(callback)} {}

  void acquire(bool is_hedge) {
    ++open_attempts_;
    const auto& options = task_->policy.options();
    const auto keeper = find_policy(context_.self->home_system(), task_->policy.name(), &options);
    const auto remaining = bulwark::detail::time_for_step(context_, duration::max());
    if (!keeper || !remaining) {
      // Like every other rejection, this one comes after start() has returned.
      const auto reject = std::bind_front(&guarded_call::on_rejection, shared_from_this(), is_hedge,
                                          keeper ? remaining.error() : keeper.error());
      return bulwark::detail::wait_then(context_.self, {}, reject);
    }
    auto wait_max = options.rate.wait_max;
    if (options.concurrency.calls > 0) {
      wait_max += options.concurrency.wait_max;
      if (options.scope == policy_scope::cluster) wait_max += learning_time + renewal_period;
    }
    // A call that has waited until its deadline would only time out, and count against the dependency.
    const auto timeout = is_hedge ? duration::zero() : std::min(wait_max, *remaining / 2);
    const auto permit = std::make_shared<call_permit>(*keeper);
    ask(keeper, timeout + 2 * limiter_timeout,
        acquire_permit{permit->call, task_->caller, timeout.count(), is_hedge})
        .start(context_,
               [self = shared_from_this(), permit, is_hedge](const caf::expected<permit_decision>& decision) {
                 self->on_decision(permit, is_hedge, decision);
               });
  }

 private:
  void on_decision(const std::shared_ptr<call_permit>& permit, bool is_hedge,
                   const caf::expected<permit_decision>& answer) {
    if (!answer && bulwark::detail::is_internal_error(answer.error()))
      return on_rejection(is_hedge, answer.error());
    const auto decision =
        answer ? *answer : permit_decision{call_rejection::no_limiter, renewal_period.count()};
    if (decision.rejection != call_rejection::none) {
      if (answer) permit->keeper = {};
      return on_rejection(is_hedge,
                          bulwark::detail::rejection_error(
                              {task_->policy.name(), decision.rejection, duration{decision.retry_after_ns}}));
    }
    const auto remaining = bulwark::detail::time_for_step(context_, duration::max());
    if (!remaining) return on_rejection(is_hedge, remaining.error());
    if (!callback_) return;
    if (task_->may_hedge && !is_hedge)
      bulwark::detail::wait_then(context_.self, task_->policy.options().hedge_after,
                                 [weak = weak_from_this()] {
                                   if (const auto self = weak.lock(); self && self->callback_)
                                     self->acquire(true);
                                 });
    auto context = context_;
    // If the dependency hangs, the caller must get the budget's decision before its own timeout lets it
    // retry.
    if (task_->policy.options().retries.ratio > 0)
      context.deadline =
          context.self->clock().now() + *remaining - std::min(*remaining / 10, decision_time_max);
    task_->attempt(context, [self = shared_from_this(), permit](attempt_result result) {
      self->on_result(*permit, std::move(result));
    });
  }

  void on_result(call_permit& permit, attempt_result result) {
    if (result.value || result.verdict != call_verdict::failed ||
        task_->policy.options().retries.ratio == 0) {
      permit.release(result.verdict);
      return finish_attempt(std::move(result));
    }
    // The error itself carries the budget's decision to whichever layer would retry, on whichever node.
    ask(std::exchange(permit.keeper, {}), 2 * limiter_timeout, release_permit{permit.call, result.verdict})
        .start({.self = context_.self, .trace = context_.trace},
               [self = shared_from_this(), error = result.error](const caf::expected<bool>& may_retry) {
                 self->finish_attempt(
                     {.error = may_retry && *may_retry ? error : bulwark::detail::without_retries(error)});
               });
  }

  void on_rejection(bool is_hedge, const caf::error& error) {
    if (!is_hedge) return finish_attempt({.error = error});
    if (--open_attempts_ == 0) answer();
  }

  void finish_attempt(attempt_result result) {
    result_ = std::move(result);
    if (--open_attempts_ == 0 || result_.verdict == call_verdict::succeeded) answer();
  }

  void answer() {
    if (callback_) std::exchange(callback_, nullptr)(std::move(result_));
  }

  const std::shared_ptr<const guarded_task> task_;
  const asking context_;
  call_policy::attempt_callback callback_;
  attempt_result result_;
  int open_attempts_ = 0;
};

}  // namespace

}  // namespace bulwark::policy_actors

namespace bulwark {

call_policy::call_policy(std::string name, const policy_options& options) {
  const auto is_allowed = [](unsigned char letter) {
    return std::isalnum(letter) != 0 || letter == '-' || letter == '_' || letter == '.';
  };
  auto problem = options.validate();
  if (name.empty() || name.size() > 64 || !std::ranges::all_of(name, is_allowed))
    problem = "its name must have 1 to 64 letters, digits, hyphens, underscores or dots";
  if (!problem.empty()) throw std::invalid_argument{"the policy \"" + name + "\" is invalid: " + problem};
  static std::mutex mutex;
  static auto& definitions = *new std::multimap<std::string, policy_options>;
  const std::lock_guard guard{mutex};
  const auto [first, last] = definitions.equal_range(name);
  const auto known = std::find_if(first, last, [&](const auto& entry) { return entry.second == options; });
  definition_ = known != last ? &*known : &*definitions.emplace(std::move(name), options);
}

caf::error call_policy::check_listed(caf::actor_system& system) const {
  if (!definition_) return {};
  const auto found = policy_actors::find_policy(system, name(), &options());
  return found ? caf::error{} : found.error();
}

call_policy::attempt_function call_policy::guard(attempt_function attempt, std::string_view caller,
                                                 bool may_change) const {
  const bool may_hedge = !may_change && options().hedge_after > duration::zero();
  const auto task = std::make_shared<const policy_actors::guarded_task>(
      policy_actors::guarded_task{*this, std::move(attempt), stable_hash_of(caller), may_hedge});
  return [task](const asking& context, const attempt_callback& callback) {
    std::make_shared<policy_actors::guarded_call>(task, context, callback)->acquire(false);
  };
}

call_verdict verdict_on(const caf::error& error) {
  // These errors arise before the dependency is called.
  if (rejection_delay(error) || detail::is_internal_error(error)) return call_verdict::inconclusive;
  return outcome_of(error) == request_outcome::refused ? call_verdict::succeeded : call_verdict::failed;
}

std::optional<duration> rejection_delay(const caf::error& error) {
  const auto rejection = detail::rejection_in(error);
  if (!rejection) return std::nullopt;
  return rejection->retry_after;
}

}  // namespace bulwark

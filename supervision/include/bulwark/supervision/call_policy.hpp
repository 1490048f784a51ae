// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/actors/core/policy_options.hpp"
#include "bulwark/actors/later.hpp"

namespace bulwark {

class services;
struct child;

/// Says how a policy counts an error by default.
[[nodiscard]] call_verdict verdict_on(const caf::error& error);

/// Protects the calls to one dependency; see docs/policies.md. It is an immutable value that any thread may
/// use. Its state is in an actor of each node, so it must also be listed in the part call_policies().
///
///     const call_policy payments{"payments", {.breaker = {.failure_rate = 0.5}}};
///     return payments.run(ask(bank, 5s, charge{42}));
class call_policy {
 public:
  /// This policy lets every call through.
  call_policy() = default;
  /// The name may have up to 64 letters, digits, hyphens, underscores and dots. Throws std::invalid_argument.
  call_policy(std::string name, const policy_options& options);

  explicit operator bool() const noexcept { return definition_ != nullptr; }
  /// These two need a policy with a name.
  [[nodiscard]] const std::string& name() const { return definition_->first; }
  [[nodiscard]] const policy_options& options() const { return definition_->second; }

  /// Returns the error that calls would get if the policy is not listed.
  [[nodiscard]] caf::error check_listed(caf::actor_system& system) const;

  /// Returns a future that starts the task if the policy allows it. A rejection is `not_done`. `caller`
  /// matters for a rate limit per caller. `judge` replaces the rule that a value is a success, and an error
  /// is what verdict_on() says.
  template <class T>
  later<T> run(
      const later<T>& task, std::string_view caller = {},
      const std::type_identity_t<std::function<call_verdict(const caf::expected<T>&)>>& judge = {}) const {
    if (!definition_) return task;
    const auto attempt = [task, judge](const asking& context, const attempt_callback& report) {
      task.start(context, [judge, report](caf::expected<T> result) {
        auto verdict = result ? call_verdict::succeeded : verdict_on(result.error());
        if (judge) verdict = judge(result);
        if (!result) return report({nullptr, std::move(result.error()), verdict});
        report({std::make_shared<T>(std::move(*result)), {}, verdict});
      });
    };
    const auto guarded = guard(attempt, caller, task.may_change());
    const auto launch = [guarded](const asking& context, const typename later<T>::taker& callback) {
      guarded(context, [callback](attempt_result result) {
        if (!result.value) return callback(std::move(result.error));
        callback(std::move(*static_cast<T*>(result.value.get())));
      });
    };
    return later<T>{launch, task.may_change()};
  }

  // run() uses these types to keep its logic out of this header.
  struct attempt_result {
    std::shared_ptr<void> value{};
    caf::error error{};
    call_verdict verdict = call_verdict::inconclusive;
  };
  using attempt_callback = std::function<void(attempt_result)>;
  using attempt_function = std::function<void(const asking&, const attempt_callback&)>;

 private:
  [[nodiscard]] attempt_function guard(attempt_function attempt, std::string_view caller,
                                       bool may_change) const;

  /// Equal policies share a definition, which is never freed. Options that hold a policy can thus be
  /// constexpr.
  const std::pair<const std::string, policy_options>* definition_ = nullptr;
};

/// Returns how long to wait if the error is the rejection of a policy, and otherwise nothing.
[[nodiscard]] std::optional<duration> rejection_delay(const caf::error& error);

/// Returns a supervisor "policies" with the actors of these policies. An application uses the part
/// call_policies() instead. Without `services`, the scope `cluster` means this process. Both throw
/// std::invalid_argument.
[[nodiscard]] child policies_child(const services& names, const std::vector<call_policy>& policies);
[[nodiscard]] child policies_child(caf::actor_system& system, const std::vector<call_policy>& policies);

}  // namespace bulwark

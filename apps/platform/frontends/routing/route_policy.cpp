// SPDX-License-Identifier: BSD-3-Clause
#include "route_policy.hpp"

#include "bulwark/actors/policy_errors.hpp"
#include "frontends/client_errors.hpp"

namespace bulwark::fronts {

later<http_answer> under_policies(const std::vector<route_policy>& policies, const http_call& call,
                                  const std::function<later<http_answer>()>& handle) {
  const auto judge = [](const caf::expected<http_answer>& answer) {
    if (answer ? is_policy_rejection(*answer) : rejection_delay(answer.error()).has_value())
      return call_verdict::inconclusive;
    const auto status = answer ? answer->status : http_status_of(answer.error());
    return status >= 500 ? call_verdict::failed : call_verdict::succeeded;
  };
  const auto was_admitted = std::make_shared<bool>();
  auto work = later<done>{done{}}.then([was_admitted, handle] {
    *was_admitted = true;
    return handle();
  });
  for (auto entry = policies.rbegin(); entry != policies.rend(); ++entry)
    work = entry->policy.run(work, entry->caller_of ? entry->caller_of(call) : call.identity, judge);
  return work.otherwise([was_admitted](const caf::error& error) -> later<http_answer> {
    // The rate limit of a dependency is not this client's fault.
    const auto rejection = bulwark::detail::rejection_in(error);
    if (*was_admitted || !rejection || rejection->cause != call_rejection::rate_limit) return error;
    auto answer = http_routes::failure(error);
    answer.status = 429;
    return answer;
  });
}

}  // namespace bulwark::fronts

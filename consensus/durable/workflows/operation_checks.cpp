// SPDX-License-Identifier: BSD-3-Clause
#include "operation_checks.hpp"

#include "bulwark/consensus/cluster_version.hpp"
#include "transactions/transaction_attempt.hpp"

namespace bulwark::detail {

namespace workflows = consensus::workflows;
using workflows::entry_kind;

namespace {

std::string check_operation(const workflow_operation& operation, std::size_t branches) {
  if (branches > branches_max) return "parallel() takes at most 64 tasks";
  if (operation.entry.kind != entry_kind::call && operation.entry.name.size() > workflows::name_bytes_max)
    return "its name is longer than 200 bytes";
  return workflows::check_size("its input", operation.entry.input, workflows::value_limit(branches));
}

/// `{.delays = {.initial = 30s}}` brings the general default of the longest delay, which is far shorter.
void derive_longest_delay(backoff_options& delays) {
  if (delays.max == backoff_options{}.max && delays.initial > delays.max)
    delays.max = std::max(delays.initial, step_options{}.delays.max);
}

std::string check_options(const workflow_operation& operation) {
  const auto& options = operation.options;
  if (options.attempts == 0) return "attempts is 0; expected 1 or more";
  if (options.timeout <= duration::zero() || options.timeout > step_timeout_max)
    return "timeout is out of range; expected above zero, and at most 12 hours";
  if (auto problem = options.delays.validate(); !problem.empty()) return problem;
  if (operation.transaction.timeout <= duration::zero())
    return "timeout is out of range; expected above zero";
  return check_attempt_timeout(operation.transaction);
}

}  // namespace

std::string prepare_operation(workflow_operation& operation, std::size_t branches) {
  derive_longest_delay(operation.options.delays);
  const auto problem = check_operation(operation, branches);
  return problem.empty() ? problem : describe_entry(operation.entry) + " is invalid: " + problem;
}

void replace_invalid_options(workflow_operation& operation) {
  if (check_options(operation).empty()) return;
  operation.options = {};
  operation.transaction = {};
}

std::string find_obstacle(const workflow_operation& operation) {
  const auto& entry = operation.entry;
  if ((entry.is_race || entry.task_count > 0) && !consensus::is_upgrade_finalized())
    return consensus::unfinalized_text(entry.is_race ? "first_of()" : "parallel_for()");
  if (const auto problem = check_options(operation); !problem.empty())
    return "the options of " + describe_entry(entry) + " are invalid: " + problem + ". Deploy valid options";
  return {};
}

}  // namespace bulwark::detail

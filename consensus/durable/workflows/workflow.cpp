// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/workflow.hpp"

#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/consensus/core/workflow_groups.hpp"
#include "operation_actor.hpp"
#include "workflow_replay.hpp"

namespace bulwark {

namespace {

const consensus::workflows::operation_attempt& current_step(const detail::workflow_replay& replay,
                                                            const std::string& function) {
  const auto* attempt = consensus::workflows::current_operation_attempt();
  if (!attempt || attempt->replay.get() != &replay)
    throw workflow_failed{function + " must be called directly in the function of a step"};
  return *attempt;
}

}  // namespace

const std::string& workflow::id() const { return replay_.id; }

const services& workflow::names() const { return replay_.names; }

std::string workflow::idempotency_key() const {
  return current_step(replay_, "idempotency_key()").idempotency_key();
}

std::stop_token workflow::stop_token() const {
  return current_step(replay_, "stop_token()").control->token();
}

void workflow::await_time(std::int64_t after_ms, std::int64_t at_ms) {
  execute_one({{.kind = consensus::workflows::entry_kind::sleep, .after_ms = after_ms, .at_ms = at_ms}});
}

std::chrono::system_clock::time_point workflow::now() {
  const auto now_ms = step("now", [] { return cluster_time().likely_ms; });
  return std::chrono::system_clock::time_point{std::chrono::milliseconds{now_ms}};
}

consensus::workflows::journal_entry workflow::await_signal(const std::string& name, std::int64_t timeout_ms) {
  auto entry = execute_one({{consensus::workflows::entry_kind::signal, name, timeout_ms}});
  if (entry.state != consensus::workflows::entry_state::succeeded && timeout_ms == no_timeout)
    pause_on_result(entry, "it has timed out, but the code waits without a timeout");
  return entry;
}

void workflow::on_failure(const std::function<void()>& compensation) { replay_.on_failure(compensation); }

void workflow::add_tag(const std::string& tag) { replay_.add_tag(tag); }

bool workflow::has_change(const std::string& name) { return replay_.has_change(name); }

bool workflow::should_restart() const { return replay_.should_restart(); }

std::vector<consensus::workflows::journal_entry> workflow::execute(
    std::vector<detail::workflow_operation> operations) {
  return replay_.execute(std::move(operations));
}

consensus::workflows::journal_entry workflow::execute_one(detail::workflow_operation operation) {
  std::vector<detail::workflow_operation> operations;
  operations.push_back(std::move(operation));
  return std::move(execute(std::move(operations)).front());
}

std::vector<consensus::workflows::journal_entry> workflow::execute_race(
    const std::vector<consensus::workflows::new_entry>& events) {
  std::vector<detail::workflow_operation> operations;
  for (auto entry : events) {
    entry.is_race = true;
    operations.push_back({std::move(entry)});
  }
  return execute(std::move(operations));
}

std::vector<consensus::workflows::journal_entry> workflow::execute_pool(
    std::size_t count, std::size_t concurrency,
    const std::function<detail::workflow_operation(std::size_t)>& make_operation) {
  return replay_.execute_pool(count, concurrency, make_operation);
}

std::vector<packed> workflow::pool_results(const std::vector<consensus::workflows::journal_entry>& slots) {
  std::vector<packed> values;
  for (auto& result : consensus::workflows::results_of_pool(slots)) values.push_back(std::move(result.value));
  if (!slots.empty() && values.size() != slots.front().task_count)
    pause_on_result(slots.front(), "the journal has tasks without a result");
  return values;
}

void workflow::restart(const std::string& kind, packed input) {
  replay_.restart(kind, with_schema(std::move(input)));
}

void workflow::pause_on_input(const std::string& problem) {
  replay_.pause("the code does not match the workflow's input: " + problem +
                ". Deploy code that can read it");
}

void workflow::pause_on_result(const consensus::workflows::journal_entry& entry, const std::string& problem) {
  replay_.pause_on_mismatch(entry, problem);
}

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/workflow.hpp"

#include "bulwark/actors/unix_time.hpp"
#include "lease/lease_holder.hpp"
#include "operation_actor.hpp"
#include "workflow_replay.hpp"

namespace bulwark {

const std::string& workflow::id() const { return replay_.id; }

const services& workflow::names() const { return replay_.names; }

std::string workflow::idempotency_key() const {
  const auto* attempt = consensus::workflows::current_operation_attempt();
  if (!attempt || attempt->replay.get() != &replay_)
    throw workflow_failed{"idempotency_key() must be called directly in the function of a step"};
  return attempt->idempotency_key();
}

void workflow::sleep(duration length) {
  execute_one({{.kind = consensus::workflows::entry_kind::sleep,
                .after_ms = consensus::whole_ms(std::max(length, duration::zero()))}});
}

void workflow::sleep_until(std::chrono::system_clock::time_point time) {
  execute_one({{.kind = consensus::workflows::entry_kind::sleep,
                .after_ms = 0,
                .at_ms = consensus::whole_ms(time.time_since_epoch())}});
}

std::chrono::system_clock::time_point workflow::now() {
  return std::chrono::system_clock::time_point{std::chrono::milliseconds{step("now", unix_ms)}};
}

std::optional<packed> workflow::await_signal(const std::string& name, duration timeout) {
  const auto after_ms =
      timeout == duration::max() ? -1 : consensus::whole_ms(std::max(timeout, duration::zero()));
  auto entry = execute_one({{consensus::workflows::entry_kind::signal, name, after_ms}});
  if (entry.state == consensus::workflows::entry_state::succeeded) return std::move(entry.value);
  if (timeout == duration::max())
    pause("the code waits without a timeout where the journal has one that expired");
  return std::nullopt;
}

void workflow::on_failure(const std::function<void()>& compensation) { replay_.on_failure(compensation); }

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

void workflow::restart(const std::string& kind, packed input) {
  replay_.restart(kind, with_schema(std::move(input)));
}

void workflow::pause(const std::string& reason) { replay_.pause_on_mismatch(reason); }

}  // namespace bulwark

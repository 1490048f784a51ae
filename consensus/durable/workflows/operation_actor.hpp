// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>

#include "step_control.hpp"
#include "workflow_messages.hpp"
#include "workflow_replay.hpp"

namespace bulwark::consensus::workflows {

/// One attempt of a step or a transaction.
struct operation_attempt {
  using answer = entry_result;

  /// This keeps the workflow's stack alive, to which the operation refers, even after a timeout.
  std::shared_ptr<const bulwark::detail::workflow_replay> replay{};
  const bulwark::detail::workflow_operation* operation = nullptr;
  journal_entry entry{};
  std::uint64_t nonce = 0;
  instant start_by{};  ///< After this time, another run may have the workflow, so the attempt fails with
                       ///< `fenced`.
  bool is_cancelling = false;
  std::shared_ptr<step_control> control = std::make_shared<step_control>();
  /// A step sets this for its policy before it answers.
  std::shared_ptr<call_verdict> verdict = std::make_shared<call_verdict>(call_verdict::succeeded);

  [[nodiscard]] std::string name() const { return unique_name(replay->id, nonce, entry.number); }
  /// Returns a digest of the name, or the name itself for a step that an earlier release may have attempted.
  [[nodiscard]] std::string idempotency_key() const;
  /// Returns the result of a failure that another attempt may overcome.
  [[nodiscard]] entry_result failure(const std::string& problem,
                                     attempt_failure kind = attempt_failure::not_handled) const;
  /// Returns the result of a step that has yielded this error, or that a policy has rejected.
  [[nodiscard]] entry_result step_failure(const caf::error& cause) const;
};

/// Spawns an actor that answers one operation_attempt and exits. Operations may block or throw, and run in
/// parallel.
[[nodiscard]] caf::actor spawn_operation_actor(caf::actor_system& system);

/// Returns the attempt whose step this thread is running, or null.
[[nodiscard]] const operation_attempt* current_operation_attempt();

}  // namespace bulwark::consensus::workflows

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::workflows::operation_attempt)

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <utility>
#include <variant>

#include "bulwark/consensus/core/workflow_record.hpp"

namespace bulwark::consensus::workflows {

/// Must be saved together with the record.
struct instance_effects {
  using message = std::variant<start_workflow, control_workflow, entry_result>;

  std::optional<claim_run> run{};  ///< A job to submit, or a direct run to offer to this node.
  std::vector<std::pair<std::string, message>> messages{};  ///< These go to other workflows, by their IDs.
  std::int64_t wake_ms = 0;                                 ///< When to call settle() again, or 0.
  std::uint8_t run_crashes = 0;  ///< The job begins with this count; see crash_policy.hpp.
};

/// Decides how one message changes a workflow. Call at most one of the other functions, and then settle().
///
/// A workflow is `running` exactly while a job or a direct run exists for it. Only the latest attempt may
/// extend the journal. As soon as all pending entries wait for a time, a signal or a child, the attempt loses
/// the workflow.
class workflow_instance {
 public:
  /// Unless the upgrade `is_finalized`, earlier releases can still change the record afterwards.
  workflow_instance(const std::string& id, workflow_record& record, std::int64_t now_ms,
                    bool is_finalized = true)
      : id_{id}, record_{record}, now_ms_{now_ms}, is_finalized_{is_finalized} {}

  /// `nonce` must be random.
  bool start(const start_workflow& request, std::uint64_t nonce);
  void claim(const claim_run& request);
  void update(const update_run& request);
  /// Takes the result of a child or a transaction.
  void receive(const entry_result& result);
  /// Returns false if there is no room for it.
  [[nodiscard]] bool signal(const send_signal& request);
  /// @pre To resume a finished workflow, check_resumable() has no objection. The action is not `purge`.
  bool control(control_action action);
  /// The job of a running workflow does not exist, as after the restore of an inconsistent backup.
  void replace_lost_run();

  /// Replaces a direct run by a job.
  void hand_over(bool is_node_lost);

  /// If a run must begin and `direct_token` is not 0, it becomes a direct run with that token.
  [[nodiscard]] instance_effects settle(std::uint64_t direct_token = 0);

 private:
  void append(const new_entry& request, std::size_t branches);
  void refill(const slot_refill& request);
  void begin(journal_entry& entry);
  void act(const update_run& request);
  void fail(const update_run& request);
  void begin_next_compensation();
  void pause(const std::string& reason);
  void finish(workflow_state state);
  void cancel_children();
  bool retry();
  bool end_backoffs();
  void start_over();
  void resume_failure();
  void resume_for_parent(const parent_link& parent);
  void repeat_failed_entries();
  void release(workflow_state state);
  void settle_entry(journal_entry& entry);
  void settle_state(std::uint64_t direct_token);
  void note_takeover();
  void note_end_times();

  const std::string& id_;
  workflow_record& record_;
  const std::int64_t now_ms_;
  const bool is_finalized_;
  instance_effects effects_;
};

}  // namespace bulwark::consensus::workflows

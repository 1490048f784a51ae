// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/consensus/core/crash_policy.hpp"

/// Defines the state of a workflow and the messages that change it. They are stored, so fields and
/// enumerators may only be appended. All values have their schemas embedded; see with_schema().
namespace bulwark::consensus::workflows {

/// This keyed service stores the workflows by their IDs, with their states as labels.
inline constexpr const char* instance_service = "bulwark.workflows";

inline constexpr std::size_t name_bytes_max =
    200;  ///< This limits workflow IDs, tags and the names of steps.
inline constexpr std::size_t tags_max = 8;
inline constexpr std::size_t value_bytes_max = 32u << 10;
inline constexpr std::size_t problem_bytes_max = 512;
inline constexpr std::size_t signal_bytes_max = 64u << 10;  ///< This limits all waiting signals together.

enum class workflow_state : std::uint8_t { none, running, waiting, paused, completed, failed, cancelled };
enum class entry_kind : std::uint8_t { step, call, transaction, sleep, signal, child, change };
enum class entry_state : std::uint8_t { pending, succeeded, failed, timed_out, cancelled, skipped };

[[nodiscard]] const char* to_string(workflow_state state);
[[nodiscard]] const char* to_string(entry_kind kind);
[[nodiscard]] const char* to_string(entry_state state);

/// The result of a task of a pool. An empty `form` stands for that of the result before it.
struct task_result {
  std::uint32_t task = 0;
  packed value{};
};

/// One operation of a workflow. It is saved before it begins, and again with its result.
struct journal_entry {
  entry_kind kind = entry_kind::step;
  std::string name{};
  std::uint32_t branches = 1;  ///< The number of entries that run in parallel, including this one.
  std::uint64_t number = 0;    ///< A workflow never uses a number twice.
  entry_state state = entry_state::pending;
  packed value{};  ///< The result, or the input of a child that has not succeeded.
  std::string problem{};
  std::uint32_t failures = 0;
  std::int64_t due_ms = 0;  ///< The end of a sleep, a timeout or a backoff, or 0.

  // Version 3. These keep their defaults until the upgrade is finalized.
  std::int64_t started_ms = 0;
  std::int64_t ended_ms = 0;
  std::uint8_t crashes = 0;  ///< See crash_policy.hpp.
  bool is_race = false;      ///< Only the first of the parallel entries succeeds, and the others are skipped.
  bool is_child_resumable = false;  ///< The child has ended, and can go on without repeating a step.
  /// If this is above 0, the parallel entries are the slots of a pool that runs this many tasks. A slot whose
  /// task has succeeded takes the next one, so each task that has left its slot has succeeded.
  std::uint32_t task_count = 0;
  std::uint32_t task = 0;
  std::vector<task_result> earlier_results{};  ///< Tasks without a result are left out.
  bool has_opaque_key = false;       ///< The step's idempotency key does not show the workflow's ID.
  bool is_problem_internal = false;  ///< See has_internal_problem().

  [[nodiscard]] bool is_pending() const { return state == entry_state::pending; }
  [[nodiscard]] bool needs_worker() const { return kind <= entry_kind::transaction; }
  [[nodiscard]] bool is_dead_letter() const {
    return is_pending() && crashes >= crash_policy::dead_letter_after;
  }
  [[nodiscard]] bool is_runnable() const {
    return is_pending() && needs_worker() && due_ms == 0 && !is_dead_letter();
  }
  [[nodiscard]] std::size_t size() const;
};

/// Names the entry of a parent that waits for a child.
struct parent_link {
  std::string id{};
  std::uint64_t nonce = 0;
  std::uint64_t entry = 0;
};

struct send_signal {
  using answer = std::string;  ///< A signal_receipt. Earlier releases answer with nothing.
  std::string name{};
  packed value{};

  // Version 3. A stored signal has none of these.
  std::uint64_t call = 0;       ///< This is random, and lets the sender recognize its own receipt.
  bool may_come_first = false;  ///< If the workflow does not exist, the signal waits for its start.
  std::string start_kind{};  ///< If this is set, a workflow that does not exist is started with the signal.
  packed start_input{};
};

/// A direct run has no job, and executes on the node of its workflow's key. Its token has this bit, which no
/// token of a job has. Such runs need the newest cluster version.
inline constexpr std::uint64_t direct_token_bit = std::uint64_t{1} << 63;

struct workflow_record {
  std::string kind{};
  workflow_state state = workflow_state::none;
  std::uint64_t nonce = 0;  ///< This tells the workflow from earlier ones with the same ID.
  packed input{};
  packed result{};
  std::string problem{};  ///< Why the workflow has failed or is compensating.
  std::string pause_reason{};
  std::int64_t started_ms = 0;
  parent_link parent{};
  std::vector<journal_entry> journal{};
  std::uint64_t last_number = 0;
  std::vector<send_signal> signals{};  ///< These have arrived before the workflow waited for them.

  bool is_cancelled = false;
  /// While the workflow compensates, these are the journal positions of the on_failure() calls that remain.
  std::vector<std::uint32_t> compensations{};
  std::uint32_t forward_end = 0;         ///< The length of the journal when the workflow failed.
  std::uint32_t compensation_start = 0;  ///< The position of the current compensation's first entry.

  std::uint64_t run = 0;       ///< The number of the job that may execute the workflow.
  std::uint64_t token = 0;     ///< The fencing token of the attempt that has claimed the run, or 0.
  std::uint64_t sequence = 0;  ///< That attempt's last update.
  bool is_taken_over = false;  ///< An earlier attempt may not know yet that it has lost the workflow.
  std::uint32_t mismatches = 0;
  std::int64_t resume_ms = 0;        ///< When a paused workflow tries its journal again, or 0.
  std::string trace{};               ///< The traceparent of the request that started the workflow.
  bool is_problem_internal = false;  ///< It came with version 3; see has_internal_problem().
  std::vector<std::string> tags{};   ///< They came with version 4. The newest is last.

  [[nodiscard]] bool is_finished() const { return state >= workflow_state::completed; }
  [[nodiscard]] bool has_direct_run() const { return (token & direct_token_bit) != 0; }
  [[nodiscard]] bool is_compensating() const { return !compensations.empty(); }
  [[nodiscard]] bool is_cancelling() const { return is_cancelled && !is_compensating(); }
  [[nodiscard]] std::size_t journal_bytes() const;
};

struct start_workflow {
  using answer = bool;  ///< This is false if the ID exists.
  std::string kind{};
  packed input{};
  parent_link parent{};
  /// The parent is resumed, so its child goes on, but does not start anew. This came with version 3.
  bool resumes = false;
};

struct read_workflow {
  using answer = workflow_record;
};

/// Earlier releases would take `resume` and `purge` for `cancel`, so these need the newest cluster version.
enum class control_action : std::uint8_t { cancel, force_cancel, retry, resume, purge };

struct control_workflow {
  using answer = bool;  ///< This is false if nothing has changed.
  control_action action = control_action::cancel;
  bool skips_finished = false;  ///< Earlier releases ignore this field.
};

/// Reports the end of an operation. The state `pending` stands for a failed attempt that will be retried.
struct entry_result {
  std::uint64_t nonce = 0;
  std::uint64_t number = 0;
  entry_state state = entry_state::succeeded;
  packed value{};
  std::string problem{};
  std::int64_t retry_after_ms = 0;

  // Version 3. These keep their defaults until the upgrade is finalized.
  attempt_failure failure = attempt_failure::not_handled;
  bool is_child_resumable = false;
  bool is_problem_internal = false;
};

/// This is the input of a run's job. With a token, it claims the workflow for one attempt of that job.
struct claim_run {
  using answer = workflow_record;
  std::string id{};
  std::uint64_t nonce = 0;
  std::uint64_t run = 0;
  std::uint64_t token = 0;

  [[nodiscard]] bool is_direct() const { return (token & direct_token_bit) != 0; }
};

struct new_entry {
  entry_kind kind = entry_kind::step;
  std::string name{};
  std::int64_t after_ms = -1;  ///< The length of a sleep or a timeout, unless it is negative.
  std::int64_t at_ms = 0;      ///< A sleep does not end before this time.
  packed input{};

  // Version 3; see journal_entry.
  bool is_race = false;
  std::uint32_t task_count = 0;
  std::uint32_t task = 0;
};

/// Gives a slot of a pool its next task.
struct slot_refill {
  std::uint64_t number = 0;  ///< This identifies the slot's entry, which has succeeded.
  new_entry entry{};
};

enum class run_action : std::uint8_t {
  proceed,
  release,  ///< The worker gives the workflow back.
  complete,
  fail,
  restart,
  finish_compensation,
  pause_compensation,
  pause_on_mismatch,
  hand_over,  ///< A direct run has failed or has found no worker, so a job continues.
};

/// Saves the results of a run's last operations together with its next ones.
struct update_run {
  using answer = workflow_record;
  std::uint64_t token = 0;
  std::uint64_t sequence = 0;
  std::vector<entry_result> results{};
  std::vector<new_entry> entries{};
  run_action action = run_action::proceed;
  packed value{};  ///< The workflow's result, or its next input.
  std::string problem{};
  std::vector<std::uint32_t> compensations{};

  // Version 3. These keep their defaults until the upgrade is finalized.
  std::vector<slot_refill> refills{};
  bool is_problem_internal = false;
  std::uint32_t known_entries = 0;  ///< The answer leaves out this many entries at the start of the journal.

  std::vector<std::string> tags{};  ///< These are added. They came with version 4.
};

/// Returns a name that no other entry or run of any workflow has.
[[nodiscard]] std::string unique_name(const std::string& prefix, std::uint64_t nonce, std::uint64_t number);
/// Returns the size limit for each result of a group of parallel entries.
[[nodiscard]] std::size_t value_limit(std::size_t branches);
/// Returns an empty string if the value fits.
[[nodiscard]] std::string check_size(const std::string& subject, const packed& value,
                                     std::size_t limit = value_bytes_max);
/// Returns an empty string if the result fits into the entry.
[[nodiscard]] std::string check_result_size(const journal_entry& entry, const packed& result);
/// Returns whether the operation has had its effect, and has failed only by check_result_size().
[[nodiscard]] bool has_oversized_result(const journal_entry& entry);
/// Says why the journal has no room for the entries and their results, or returns an empty string.
[[nodiscard]] std::string check_room(const workflow_record& record, const std::vector<new_entry>& entries);
/// Says why the journal has no room for a pool's next results, or returns an empty string.
[[nodiscard]] std::string check_room_for_refill(const workflow_record& record);

/// Says why a finished workflow cannot go on from where it has failed, or returns an empty string.
[[nodiscard]] std::string check_resumable(const workflow_record& record);

/// Returns whether the journal ends with operations that have failed or timed out, which a resumption
/// repeats.
[[nodiscard]] bool ends_with_failure(const workflow_record& record);
/// Returns whether the journal ends with a wait for signals that its timeout or a timer has ended.
[[nodiscard]] bool ends_with_timeout(const workflow_record& record);

/// Returns whether the workflow's problem quotes an unexpected exception or the error of a step, which are
/// meant for operators and not for clients.
[[nodiscard]] bool has_internal_problem(const workflow_record& record);

/// Keeps only the newest tags, because each restart may bring others.
void add_tags(workflow_record& record, const std::vector<std::string>& tags);

/// Has no effect unless the entry is pending.
void apply_result(workflow_record& record, const entry_result& result, std::int64_t now_ms);
/// Cuts the text to problem_bytes_max, between two UTF-8 characters.
[[nodiscard]] std::string shortened(std::string problem);

}  // namespace bulwark::consensus::workflows

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <set>
#include <string>
#include <vector>

#include "bulwark/actors/core/saturated_time.hpp"
#include "bulwark/consensus/core/workflow_record.hpp"
#include "bulwark/consensus/keyed_actor.hpp"

namespace bulwark {

using consensus::workflows::workflow_record;
using consensus::workflows::workflow_state;

/// It is delivered as a caf::error whose context has the details.
enum class workflow_error : std::uint8_t {
  none = 0,
  no_such_workflow = 1,  ///< The workflow was never started, or has finished and expired.
  failed = 2,
  cancelled = 3,
};
[[nodiscard]] std::string to_string(workflow_error error);

/// Starts and manages workflows from any node. This handle is thread-safe and cheap to copy. Its futures
/// retry for up to ten seconds.
class workflow_client {
 public:
  /// Throws std::invalid_argument if the application has no workflows.
  explicit workflow_client(const services& names);

  /// Yields true once the workflow is stored. If the ID exists, it yields false and changes nothing.
  template <class Input>
  later<bool> start(const std::string& id, const Input& input) const {
    return start_packed(id, detail::job_kind_name<Input>(), pack(input));
  }
  /// Starts the workflow if and only if the changes of a keyed actor's current message are saved.
  template <class Input>
  void start_when_saved(keyed_actor_base* self, const std::string& id, const Input& input) const {
    start_packed_when_saved(self, id, detail::job_kind_name<Input>(), pack(input));
  }

  /// Waits until the workflow has finished. Fails with a workflow_error, or with `sec::request_timeout`.
  template <class Input>
  later<answer_to<Input>> result(const std::string& id, duration timeout) const {
    return packed_result(id, detail::job_kind_name<Input>(), timeout).then([](const packed& value) {
      return detail::read_result<answer_to<Input>>(value);
    });
  }
  template <class Input, class Rep, class Period>
  later<answer_to<Input>> result(const std::string& id, std::chrono::duration<Rep, Period> timeout) const {
    return result<Input>(id, saturated_duration(timeout));
  }

  /// Stores a signal for an unfinished workflow. Repeating it with the same idempotency key has no further
  /// effect, unless the workflow has started over since. Another signal with that key is refused.
  template <class Signal>
  later<done> signal(const std::string& id, const Signal& value,
                     const std::string& idempotency_key = {}) const {
    return signal_packed(id, detail::job_kind_name<Signal>(), pack(value), idempotency_key);
  }

  /// Works like signal(), but waits up to `timeout` for the workflow to be started.
  template <class Signal>
  later<done> signal_when_started(const std::string& id, const Signal& value, saturating_duration timeout,
                                  const std::string& idempotency_key = {}) const {
    return await_start(id, timeout).then([sent = signal(id, value, idempotency_key)](const workflow_record&) {
      return sent;
    });
  }

  /// Stores a signal, and starts the workflow in the same write if its ID does not exist. Yields whether it
  /// has started the workflow.
  template <class Input, class Signal>
  later<bool> signal_with_start(const std::string& id, const Input& input, const Signal& value,
                                const std::string& idempotency_key = {}) const {
    return send(id,
                {.name = detail::job_kind_name<Signal>(),
                 .value = pack(value),
                 .start_kind = detail::job_kind_name<Input>(),
                 .start_input = pack(input)},
                idempotency_key);
  }

  /// Sends the signal exactly once if the changes of a keyed actor's current message are saved. If the
  /// workflow does not exist yet, the signal is kept for it for the retention of workflows.
  template <class Signal>
  void signal_when_saved(keyed_actor_base* self, const std::string& id, const Signal& value) const {
    signal_packed_when_saved(self, id, detail::job_kind_name<Signal>(), pack(value));
  }

  /// Yields the workflow as soon as it exists. Fails with `no_such_workflow` after the timeout.
  later<workflow_record> await_start(const std::string& id, saturating_duration timeout) const;

  /// Yields the state and the journal, after waiting up to `wait` for the workflow to finish.
  later<workflow_record> status(const std::string& id, duration wait = {}) const;
  template <class Rep, class Period>
  later<workflow_record> status(const std::string& id, std::chrono::duration<Rep, Period> wait) const {
    return status(id, saturated_duration(wait));
  }
  /// Yields the IDs of the workflows that are paused because they kept crashing their nodes. A new one
  /// appears within a few seconds.
  later<std::set<std::string>> dead_letters() const;

  // These yield false if they had nothing to change.

  /// Stops the workflow at its current wait or next operation, and runs its compensations.
  later<bool> cancel(const std::string& id) const;
  /// Ends the workflow at once, without compensation.
  later<bool> force_cancel(const std::string& id) const;
  /// Resumes a paused workflow, ends the backoff of a step, or repeats the operation at which a workflow has
  /// failed. No journaled step runs again. It is refused if the workflow was cancelled or compensated.
  later<bool> resume(const std::string& id) const;
  /// Deletes a finished workflow before its retention has passed, so that its ID can be used again.
  later<bool> purge(const std::string& id) const;
  /// Works like resume(), but starts a failed or cancelled workflow from the beginning.
  later<bool> retry(const std::string& id) const;

  // These work with values that are already serialized.
  later<bool> start_packed(const std::string& id, const std::string& kind, const packed& input) const;
  void start_packed_when_saved(keyed_actor_base* self, const std::string& id, const std::string& kind,
                               const packed& input) const;
  later<done> signal_packed(const std::string& id, const std::string& name, const packed& value,
                            const std::string& idempotency_key) const;
  later<packed> packed_result(const std::string& id, const std::string& kind, duration timeout) const;

 private:
  later<bool> send(const std::string& id, consensus::workflows::send_signal request,
                   const std::string& idempotency_key) const;
  void signal_packed_when_saved(keyed_actor_base* self, const std::string& id, const std::string& name,
                                const packed& value) const;
  /// A dead-lettered workflow is stored as running, because only its job knows that it has stopped.
  later<workflow_record> stored_status(const std::string& id, duration wait = {}) const;
  later<bool> control_with_run(const std::string& id, consensus::workflows::control_action action) const;

  keyed_ref instances_;
  caf::actor run_table_;
};

/// Selects workflows. Members that keep their defaults select all.
struct workflow_filter {
  std::string kind{};
  std::vector<workflow_state> states{};
  saturating_duration older_than{};  ///< Ages count from the start of the workflow.
  saturating_duration newer_than{};
  std::vector<std::string> tags{};  ///< A workflow must have all of them; see workflow::add_tag().
};

struct listed_workflow {
  std::string id{};
  workflow_record record{};
};

struct workflow_page {
  std::vector<listed_workflow> workflows{};
  std::string next{};  ///< This is empty on the last page. Earlier pages may be short, or even empty.
};

/// Yields the matching workflows among the next 1000, in the order of their IDs. `after` is the `next` of the
/// previous page.
later<workflow_page> list_workflows(const services& names, const workflow_filter& filter = {},
                                    const std::string& after = {});

}  // namespace bulwark

BULWARK_ERROR_CODES(bulwark::workflow_error, "workflow")

CAF_BEGIN_TYPE_ID_BLOCK(bulwark_workflow_errors, caf::first_custom_type_id + 189)
CAF_ADD_TYPE_ID(bulwark_workflow_errors, (bulwark::workflow_error))
CAF_END_TYPE_ID_BLOCK(bulwark_workflow_errors)
BULWARK_DECLARE_BLOCK(bulwark_workflow_errors)

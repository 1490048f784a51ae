// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <set>
#include <string>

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
  /// effect.
  template <class Signal>
  later<done> signal(const std::string& id, const Signal& value,
                     const std::string& idempotency_key = {}) const {
    return signal_packed(id, detail::job_kind_name<Signal>(), pack(value), idempotency_key);
  }

  /// Yields the state and the journal, after waiting up to `wait` for the workflow to finish.
  later<workflow_record> status(const std::string& id, duration wait = {}) const;
  template <class Rep, class Period>
  later<workflow_record> status(const std::string& id, std::chrono::duration<Rep, Period> wait) const {
    return status(id, saturated_duration(wait));
  }
  /// Yields the IDs of the workflows that are paused because they kept crashing their nodes. A new one
  /// appears within a few seconds.
  later<std::set<std::string>> dead_letters() const;

  // These three yield false if they had nothing to change.

  /// Stops the workflow at its current wait or next operation, and runs its compensations.
  later<bool> cancel(const std::string& id) const;
  /// Ends the workflow at once, without compensation.
  later<bool> force_cancel(const std::string& id) const;
  /// Resumes a paused workflow, ends the backoff of a step, or starts a failed or cancelled workflow from the
  /// beginning.
  later<bool> retry(const std::string& id) const;

  // These work with values that are already serialized.
  later<bool> start_packed(const std::string& id, const std::string& kind, const packed& input) const;
  void start_packed_when_saved(keyed_actor_base* self, const std::string& id, const std::string& kind,
                               const packed& input) const;
  later<done> signal_packed(const std::string& id, const std::string& name, const packed& value,
                            const std::string& idempotency_key) const;
  later<packed> packed_result(const std::string& id, const std::string& kind, duration timeout) const;

 private:
  /// A dead-lettered workflow is stored as running, because only its job knows that it has stopped.
  later<workflow_record> stored_status(const std::string& id, duration wait = {}) const;
  later<bool> control_with_run(const std::string& id, consensus::workflows::control_action action) const;

  keyed_ref instances_;
  caf::actor run_table_;
};

}  // namespace bulwark

BULWARK_ERROR_CODES(bulwark::workflow_error, "workflow")

CAF_BEGIN_TYPE_ID_BLOCK(bulwark_workflow_errors, caf::first_custom_type_id + 189)
CAF_ADD_TYPE_ID(bulwark_workflow_errors, (bulwark::workflow_error))
CAF_END_TYPE_ID_BLOCK(bulwark_workflow_errors)
BULWARK_DECLARE_BLOCK(bulwark_workflow_errors)

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

#include "bulwark/actors/core/saturated_time.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "bulwark/consensus/core/workflow_record.hpp"
#include "bulwark/consensus/transaction.hpp"
#include "bulwark/supervision/call_policy.hpp"

namespace bulwark {

/// Throw this to fail a workflow. Inside a step, it fails the step without another attempt.
struct workflow_failed : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// A workflow receives this exception when a step has failed its last attempt, when a call or a transaction
/// was rejected, or when a child has failed.
struct step_failed : workflow_failed {
  step_failed(const std::string& operation, const std::string& cause)
      : workflow_failed{operation + " failed: " + cause}, reason{cause} {}

  std::string reason;  ///< The text of the error or exception, without the name of the operation.
};

struct step_options {
  std::uint32_t attempts = 10;
  /// If you set only an `initial` above five seconds, `max` is ten minutes or `initial`, whichever is longer.
  backoff_options delays{.initial = std::chrono::seconds{1}, .max = std::chrono::minutes{10}};
  duration timeout = std::chrono::minutes{5};  ///< This limits one attempt. It may be at most 12 hours.
  call_policy policy{};                        ///< Each attempt is a call under this policy.
};

namespace detail {

/// A workflow_task without its type.
struct workflow_operation {
  consensus::workflows::new_entry entry;
  std::function<later<packed>()> step{};
  step_options options{};
  std::vector<caf::actor> keys{};
  transaction_body body{};
  transaction_options transaction{};
  std::function<void()> compensation{};
};

}  // namespace detail

/// Describes a branch of workflow::parallel().
template <class Result>
struct [[nodiscard]] workflow_task {
  using result_type = Result;

  /// If this branch succeeds, the function is passed to workflow::on_failure(), even if another branch fails.
  workflow_task undone_by(const std::function<void()>& compensation) const {
    auto copy = *this;
    copy.operation.compensation = compensation;
    return copy;
  }

  detail::workflow_operation operation;
};

// These functions take the same arguments as the corresponding members of workflow.

template <class Function>
auto step_task(const std::string& name, Function function, const step_options& options = {}) {
  using result = typename detail::brought<std::invoke_result_t<const Function&>>::type;
  auto call = [function = std::move(function)] { return detail::call_for_later(function).untyped(); };
  const auto step = detail::with_packed_result(
      detail::shared_function<detail::untyped_task()>::of(std::move(call)), detail::packing_step<result>);
  return workflow_task<result>{{{consensus::workflows::entry_kind::step, name}, step, options}};
}

template <class Body>
auto transaction_task(const std::string& name, const std::vector<caf::actor>& keys, Body body,
                      const transaction_options& options = {}) {
  return workflow_task<detail::transaction_result<Body>>{
      {.entry = {consensus::workflows::entry_kind::transaction, name},
       .keys = keys,
       .body = detail::erase_body(std::move(body)),
       .transaction = options}};
}

template <class Message>
workflow_task<answer_to<Message>> call_task(const caf::actor& key, const Message& message,
                                            const transaction_options& options = {}) {
  const auto address = detail::address_of_key(key);
  const auto name = address.service + '/' + address.key + '/' + detail::job_kind_name<Message>();
  auto task = transaction_task(
      name, {key}, [key, message](const transaction& current) { return current.ask(key, message); }, options);
  task.operation.entry.kind = consensus::workflows::entry_kind::call;
  return task;
}

template <class Input>
workflow_task<answer_to<Input>> child_task(const Input& input) {
  return {{{.kind = consensus::workflows::entry_kind::child,
            .name = detail::job_kind_name<Input>(),
            .input = with_schema(pack(input))}}};
}

/// Describes a branch of workflow::first_of().
template <class Result>
struct [[nodiscard]] workflow_event {
  consensus::workflows::new_entry entry;
};

template <class Signal>
workflow_event<Signal> on_signal() {
  return {{consensus::workflows::entry_kind::signal, detail::job_kind_name<Signal>()}};
}

template <class Rep, class Period>
workflow_event<done> on_timer(std::chrono::duration<Rep, Period> delay) {
  return {{.kind = consensus::workflows::entry_kind::sleep, .after_ms = saturated_ms(delay)}};
}

template <class Unit>
workflow_event<done> on_timer(std::chrono::sys_time<Unit> time) {
  return {{.kind = consensus::workflows::entry_kind::sleep,
           .after_ms = 0,
           .at_ms = saturated_ms(time.time_since_epoch())}};
}

}  // namespace bulwark

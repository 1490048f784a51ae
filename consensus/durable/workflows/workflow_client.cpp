// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/workflow_client.hpp"

#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "bulwark/consensus/ask_once.hpp"
#include "bulwark/consensus/finalized_feature.hpp"
#include "bulwark/consensus/signal_wait.hpp"
#include "bulwark/supervision/ask_key.hpp"
#include "jobs/job_status.hpp"
#include "lease/lease_holder.hpp"
#include "signal_receipt.hpp"
#include "workflow_messages.hpp"

namespace bulwark {

namespace {

namespace workflows = consensus::workflows;

constexpr duration workflow_request_timeout = std::chrono::seconds{10};

caf::error invalid_workflow(const std::string& problem) {
  return caf::make_error(caf::sec::invalid_argument, problem);
}

keyed_ref find_instances(const services& names) {
  if (!names.own_state(workflows::run_queue))
    throw std::invalid_argument{"the application has no workflows; add durable_workflows() to its parts"};
  return names.keyed(workflows::instance_service);
}

template <class T>
later<T> with_retries(const later<T>& request, duration timeout = workflow_request_timeout) {
  return request.retry({.tries = 100, .is_repeatable = true}).within(timeout);
}

/// The retries of one call have only one effect.
later<bool> control_once(const caf::actor& instance, workflows::control_action action,
                         bool skips_finished = false) {
  return later<done>{done{}}.then([=] {
    return with_retries(ask_once(instance, workflow_request_timeout, std::to_string(random_bits()),
                                 workflows::control_workflow{action, skips_finished}));
  });
}

std::string check_id(const std::string& id) {
  if (!id.empty() && id.size() <= workflows::name_bytes_max) return {};
  return "the workflow ID has " + std::to_string(id.size()) + " bytes; expected 1 to 200";
}

std::string check_start(const std::string& id, const packed& input) {
  if (auto problem = check_id(id); !problem.empty()) return problem;
  return workflows::check_size("the workflow's input", input);
}

/// Yields 0 if there is no such workflow.
later<std::uint64_t> read_nonce(const caf::actor& instance) {
  return with_retries(ask(instance, workflow_request_timeout, workflows::read_workflow{}))
      .then([](const workflow_record& record) { return record.nonce; })
      .otherwise([](const caf::error& cause) -> later<std::uint64_t> {
        if (cause == workflow_error::no_such_workflow) return std::uint64_t{0};
        return cause;
      })
      .reads_only();
}

/// Yields whether the signal has started the workflow.
later<bool> send_signal_once(const caf::actor& instance, const workflows::send_signal& request,
                             const std::string& key) {
  using workflows::signal_receipt;
  static_cast<void>(consensus::once::has_packer<std::string>);
  const auto check_receipt = [=](const consensus::once::kept_answer& reply) -> later<bool> {
    const auto encoded = detail::read_result<std::string>(reply.value);
    const auto receipt = encoded ? signal_receipt::decode(*encoded) : std::nullopt;
    if (!receipt) return false;  // An earlier release has stored the signal.
    if (receipt->call == request.call) return receipt->has_started;
    return read_nonce(instance).then([=, earlier = *receipt](std::uint64_t nonce) -> later<bool> {
      // The key was used for a workflow that has since been deleted, or has started over.
      if (nonce != earlier.nonce)
        return send_signal_once(instance, request,
                                std::to_string(stable_hash_of(key)) + '#' + std::to_string(earlier.nonce));
      if (earlier.is_for(request)) return earlier.has_started;
      return invalid_workflow("this idempotency key was already used for another signal to this workflow");
    });
  };
  // With its key, the request can be repeated whatever becomes of the checks.
  return with_retries(
             consensus::once::ask_named(instance, workflow_request_timeout, key, caf::make_message(request)))
      .reads_only()
      .then(check_receipt);
}

void poll_for_start(const later<workflow_record>& read, const asking& context, instant end, duration pause,
                    const later<workflow_record>::taker& callback) {
  read.start(context, [=](caf::expected<workflow_record> record) {
    const auto left = std::min(end, context.deadline) - context.self->clock().now();
    if (record || record.error() != workflow_error::no_such_workflow || left <= duration::zero())
      return callback(std::move(record));
    detail::wait_then(context.self, std::min(pause, left), [=] {
      if (context.self->clock().now() >= context.deadline) return callback(record);
      poll_for_start(read, context, end, std::min<duration>(2 * pause, std::chrono::milliseconds{250}),
                     callback);
    });
  });
}

/// The host of the workflow answers as soon as it finishes, and otherwise after a few seconds.
void watch_workflow(const caf::actor& instance, const asking& context, instant end,
                    const later<workflow_record>::taker& callback) {
  const auto wait = std::clamp<duration>(end - context.self->clock().now(), {}, std::chrono::seconds{5});
  const consensus::key_control::when_finished request{consensus::whole_ms(wait),
                                                      caf::make_message(workflows::read_workflow{})};
  with_retries(ask<workflow_record>(instance, duration::max(), request), wait + workflow_request_timeout)
      .start(context, [=](caf::expected<workflow_record> record) {
        if (!record || record->is_finished() || context.self->clock().now() >= end)
          return callback(std::move(record));
        watch_workflow(instance, context, end, callback);
      });
}

later<std::set<std::string>> list_dead_letters(const job_queue& runs, const std::string& after,
                                               const std::set<std::string>& earlier_ids) {
  using namespace consensus::jobs;
  const auto add_page = [runs, earlier_ids](const listing& page) -> later<std::set<std::string>> {
    auto ids = earlier_ids;
    for (const auto& run : page.jobs) ids.insert(workflow_id_of_run(run.id));
    if (page.next.empty()) return ids;
    return list_dead_letters(runs, page.next, ids);
  };
  return runs.list({.states = bit_of(job_state::put_aside), .after = after}).then(add_page).reads_only();
}

later<workflow_record> pause_if_dead_lettered(const job_queue& runs, const std::string& id,
                                              const workflow_record& stored) {
  if (stored.state != workflow_state::running || !consensus::jobs::has_dead_lettered_workflows())
    return stored;
  const auto describe = [stored](const consensus::jobs::job& run) {
    auto record = stored;
    if (run.state != consensus::jobs::job_state::put_aside) return record;
    record.state = workflow_state::paused;
    record.pause_reason = run.problem + "; use `workflows retry` or `workflows cancel --force`";
    return record;
  };
  return runs.find(workflows::unique_name(id, stored.nonce, stored.run))
      .then(describe)
      .otherwise([stored](const caf::error& cause) -> later<workflow_record> {
        if (cause == job_error::no_such_job) return stored;
        return cause;
      })
      .reads_only();
}

}  // namespace

std::string to_string(workflow_error error) {
  switch (error) {
    case workflow_error::none: return "none";
    case workflow_error::no_such_workflow: return "no_such_workflow";
    case workflow_error::failed: return "failed";
    case workflow_error::cancelled: return "cancelled";
  }
  return "unknown";
}

workflow_client::workflow_client(const services& names)
    : instances_{find_instances(names)}, run_table_{names.own_state(workflows::run_queue)} {}

later<bool> workflow_client::start_packed(const std::string& id, const std::string& kind,
                                          const packed& input) const {
  const workflows::start_workflow request{kind, with_schema(input)};
  if (const auto problem = check_start(id, request.input); !problem.empty()) return invalid_workflow(problem);
  return ask_key(instances_, id, workflow_request_timeout, request)
      .retry({.tries = 100, .is_repeatable = true, .is_final = is_shed})
      .within(workflow_request_timeout);
}

void workflow_client::start_packed_when_saved(keyed_actor_base* self, const std::string& id,
                                              const std::string& kind, const packed& input) const {
  const workflows::start_workflow request{kind, with_schema(input)};
  if (const auto problem = check_start(id, request.input); !problem.empty())
    throw std::invalid_argument{problem};
  self->send_when_saved(instances_[id], request);
}

later<done> workflow_client::signal_packed(const std::string& id, const std::string& name,
                                           const packed& value, const std::string& idempotency_key) const {
  const auto start = await_start(id, workflows::signal_wait_min);
  auto attempt = send(id, {name, value}, idempotency_key).then([](bool) {});
  return attempt.otherwise([attempt, start](const caf::error& cause) {
    if (cause != workflow_error::no_such_workflow) return later<done>{cause};
    return start.then([again = attempt](const workflow_record&) { return again; });
  });
}

later<bool> workflow_client::send(const std::string& id, workflows::send_signal request,
                                  const std::string& idempotency_key) const {
  const bool may_start = !request.start_kind.empty();
  request.value = with_schema(std::move(request.value));
  request.start_input = with_schema(std::move(request.start_input));
  auto problem = workflows::check_size("the signal", request.value);
  if (problem.empty() && may_start) problem = check_start(id, request.start_input);
  if (!problem.empty()) return invalid_workflow(problem);
  const auto send_now = [instance = instances_[id], request, idempotency_key] {
    auto numbered = request;
    numbered.call = random_bits();
    return send_signal_once(instance, numbered,
                            idempotency_key.empty() ? std::to_string(numbered.call) : idempotency_key);
  };
  return (may_start ? consensus::require_finalized("signal_with_start()") : later<done>{done{}})
      .then(send_now);
}

void workflow_client::signal_packed_when_saved(keyed_actor_base* self, const std::string& id,
                                               const std::string& name, const packed& value) const {
  const workflows::send_signal request{.name = name, .value = with_schema(value), .may_come_first = true};
  auto problem = check_id(id);
  if (problem.empty()) problem = workflows::check_size("the signal", request.value);
  if (!consensus::is_upgrade_finalized()) problem = consensus::unfinalized_text("signal_when_saved()");
  if (!problem.empty()) throw std::invalid_argument{problem};
  self->send_when_saved(instances_[id], request);
}

later<workflow_record> workflow_client::await_start(const std::string& id,
                                                    saturating_duration timeout) const {
  const auto poll = [read = stored_status(id), timeout](const asking& context,
                                                        const later<workflow_record>::taker& callback) {
    const auto now = context.self->clock().now();
    poll_for_start(read, context, now + std::clamp<duration>(timeout, {}, instant::max() - now),
                   std::chrono::milliseconds{2}, callback);
  };
  return later<workflow_record>{poll, false};
}

later<workflow_record> workflow_client::status(const std::string& id, duration wait) const {
  return stored_status(id, wait)
      .then([runs = job_queue{run_table_}, id](const workflow_record& stored) {
        return pause_if_dead_lettered(runs, id, stored);
      })
      .reads_only();
}

later<std::set<std::string>> workflow_client::dead_letters() const {
  const auto list = [runs = job_queue{run_table_}]() -> later<std::set<std::string>> {
    if (!consensus::jobs::has_dead_lettered_workflows()) return std::set<std::string>{};
    return list_dead_letters(runs, {}, {});
  };
  return later<done>{done{}}.then(list).reads_only();
}

later<workflow_record> workflow_client::stored_status(const std::string& id, duration wait) const {
  const auto watch = [instance = instances_[id], wait](const asking& context,
                                                       const later<workflow_record>::taker& callback) {
    const auto now = context.self->clock().now();
    watch_workflow(instance, context, now + std::min(wait, instant::max() - now), callback);
  };
  return later<workflow_record>{watch, false};
}

later<packed> workflow_client::packed_result(const std::string& id, const std::string& kind,
                                             duration timeout) const {
  return status(id, timeout).then([id, kind](const workflow_record& record) -> caf::expected<packed> {
    if (!detail::is_job_of_kind(record.kind, kind))
      return invalid_workflow('"' + id + "\" is a workflow of the kind " + record.kind);
    if (record.state == workflow_state::completed) return without_schema(record.result);
    if (record.state == workflow_state::failed &&
        (has_internal_problem(record) || detail::quotes_internal_error(record.problem)))
      return error_with(workflow_error::failed, detail::internal_error(record.problem).context());
    if (record.state == workflow_state::failed)
      return caf::make_error(workflow_error::failed, record.problem);
    if (record.state == workflow_state::cancelled)
      return caf::make_error(workflow_error::cancelled, record.problem);
    auto text = std::string{"the workflow is still "} + to_string(record.state);
    if (!record.pause_reason.empty()) text += ": " + record.pause_reason;
    return caf::make_error(caf::sec::request_timeout, text);
  });
}

later<bool> workflow_client::cancel(const std::string& id) const {
  return control_once(instances_[id], workflows::control_action::cancel);
}

later<bool> workflow_client::force_cancel(const std::string& id) const {
  return control_with_run(id, workflows::control_action::force_cancel);
}

later<bool> workflow_client::retry(const std::string& id) const {
  return control_with_run(id, workflows::control_action::retry);
}

later<bool> workflow_client::resume(const std::string& id) const {
  return control_with_run(id, workflows::control_action::resume);
}

later<bool> workflow_client::purge(const std::string& id) const {
  return consensus::require_finalized("purging workflows").then([instance = instances_[id]] {
    return control_once(instance, workflows::control_action::purge);
  });
}

later<bool> workflow_client::control_with_run(const std::string& id, workflows::control_action action) const {
  return stored_status(id).then([*this, id, action](const workflow_record& before) -> later<bool> {
    using consensus::jobs::order;
    using workflows::control_action;
    const job_queue runs{run_table_};
    const auto job_id = workflows::unique_name(id, before.nonce, before.run);
    if (action == control_action::force_cancel) {
      // The job would stay forever if it is dead-lettered or has no worker.
      return control_once(instances_[id], action).then([=](bool has_changed) {
        return runs.steer(order::cancel, job_id).then([has_changed](std::uint64_t) { return has_changed; });
      });
    }
    // The job's order affects only a run that is dead-lettered, so a healthy step is not started a second
    // time.
    if (before.state == workflow_state::running)
      return runs.steer(order::retry, job_id)
          .then([instance = instances_[id]](std::uint64_t count) -> later<bool> {
            if (count > 0 || !consensus::is_upgrade_finalized()) return count > 0;
            return control_once(instance, control_action::retry, true);
          });
    if (action == control_action::retry || consensus::is_upgrade_finalized())
      return control_once(instances_[id], action);
    if (before.state == workflow_state::completed) return false;
    if (!before.is_finished()) return control_once(instances_[id], control_action::retry, true);
    return caf::make_error(service_error::not_handled,
                           consensus::unfinalized_text("resuming a failed workflow"));
  });
}

}  // namespace bulwark

BULWARK_DEFINE_BLOCK(bulwark_workflow_errors)

// SPDX-License-Identifier: BSD-3-Clause
// Stores each workflow in a keyed actor, and executes it in jobs.
#include <limits>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/core/workflow_instance.hpp"
#include "bulwark/consensus/key_query.hpp"
#include "bulwark/consensus/keyed_service.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "bulwark/consensus/workflow_client.hpp"
#include "bulwark/consensus/workflow_kind.hpp"
#include "core/workflows/journal_tail.hpp"
#include "jobs/job_runner.hpp"
#include "keyed/arbiter_messages.hpp"
#include "log/random_not_zero.hpp"
#include "operation_checks.hpp"
#include "record_encoder.hpp"
#include "signal_receipt.hpp"
#include "workflow_messages.hpp"
#include "workflow_run.hpp"

namespace bulwark::consensus {

namespace workflows {
namespace {

using instance_actor = keyed_actor<workflow_record>;

/// Saves a step without encoding the earlier ones again.
class journaling_actor final : public instance_actor {
 public:
  using instance_actor::instance_actor;

 private:
  [[nodiscard]] packed state_to_save() const override {
    static const auto blank = pack(workflow_record{});
    auto current = encoder_.encode(record_);
    if (current == blank) return {};
    return current;
  }

  const workflow_record& record_ = kept();
  mutable record_encoder encoder_;
};

/// This holds a full journal, the input, the result, the signals and the messages that start children.
constexpr std::size_t instance_bytes_max = 768u << 10;
constexpr const char* wake_reminder = "wake";
/// A direct run saves at least once a second. After its first reminder it gets time for another save, because
/// the key may have been unavailable until then, or the time of day may have jumped.
constexpr const char *overdue_reminder = "overdue", *lost_reminder = "lost";
constexpr duration heartbeat_timeout = std::chrono::milliseconds{1500},
                   heartbeat_grace = std::chrono::milliseconds{1500};
/// The workflow handles no other message while it checks its job.
constexpr duration run_check_timeout = std::chrono::seconds{1};

void add_workflow_messages(caf::actor_system_config& config) {
  add_messages<bulwark_messages>(config);
  add_messages<caf::id_block::bulwark_workflow_errors>(config);
  describe_errors(
      config, category_of<workflow_error>, [](std::uint8_t code) { return to_string(workflow_error{code}); },
      [](std::uint8_t) { return std::string{}; });
}

template <class... Messages>
bool declare_with_schemas() {
  (bulwark::detail::add_message_schema<Messages>(), ...);
  return bulwark::detail::note_block(
      {"bulwark's workflows", bulwark_messages::begin, bulwark_messages::end, &add_workflow_messages});
}

[[maybe_unused]] const bool knows_workflow_messages =
    declare_with_schemas<send_signal, workflow_record, start_workflow, control_workflow, entry_result,
                         claim_run, update_run>();

/// All workflows of a node share this.
struct instance_context {
  duration retention;
  services names;
  caf::actor runner = names.local(runner_name_of(run_queue));
};

/// Applies the decisions of a workflow_instance to its key.
class instance_keeper {
 public:
  instance_keeper(instance_actor* self, const instance_context& context) : self_{self}, context_{&context} {}

  void change(const std::function<void(workflow_instance&)>& decide) const {
    auto& record = self_->kept();
    workflow_instance instance{self_->key(), record, time_of_day_ms(self_->home_system()),
                               is_upgrade_finalized()};
    const std::pair run_before{record.token, record.sequence};
    decide(instance);
    const auto effects = instance.settle(is_upgrade_finalized() ? next_direct_token() : 0);
    const request_tracing::scope traced{request_tracing::parse_traceparent(record.trace)};
    if (effects.run) begin_run(*effects.run, effects.run_crashes);
    if (run_before != std::pair{record.token, record.sequence}) expect_heartbeat();
    for (const auto& [receiver, message] : effects.messages) {
      const auto content = std::visit([](const auto& value) { return caf::make_message(value); }, message);
      self_->add_to_outbox(message_to_workflow(self_->home_system(), receiver, content));
    }
    if (record.state == workflow_state::none) {
      // Signals that wait for a start expire like a finished workflow.
      if (!record.signals.empty()) self_->set_label({}, context_->retention);
      return;
    }
    self_->set_alarm({wake_reminder, effects.wake_ms});
    self_->set_label(to_string(record.state), record.is_finished() ? context_->retention : duration::zero());
  }

  [[nodiscard]] caf::error check_exists() const {
    if (self_->kept().state != workflow_state::none) return {};
    return caf::make_error(workflow_error::no_such_workflow, "there is no workflow \"" + self_->key() + '"');
  }

  later<bool> start(const start_workflow& request) const {
    if (auto error = check_kind(request.kind)) return error;
    bool is_new = false;
    change([&](workflow_instance& instance) { is_new = start(instance, request); });
    return is_new;
  }

  later<std::string> signal(const send_signal& request) const {
    const bool may_start = !request.start_kind.empty();
    if (auto error = may_start ? check_kind(request.start_kind) : check_exists();
        error && !request.may_come_first)
      return error;
    // The sender of an outbox cannot try again after the resumption.
    const bool awaits_resumption = request.may_come_first && check_resumable(self_->kept()).empty();
    if (self_->kept().is_finished() && !awaits_resumption)
      return caf::make_error(caf::sec::invalid_argument,
                             "the workflow \"" + self_->key() + "\" has already finished");
    bool is_stored = false, is_new = false;
    change([&](workflow_instance& instance) {
      is_stored = instance.signal(request);
      if (is_stored && may_start) is_new = start(instance, {request.start_kind, request.start_input});
    });
    if (is_stored) return signal_receipt::of(request, self_->kept().nonce, is_new).encode();
    return caf::make_error(service_error::overloaded,
                           std::string{"64 KiB of signals are already waiting for this workflow"});
  }

  later<bool> control(const control_workflow& request) const {
    if (auto error = check_exists()) return error;
    const auto& record = self_->kept();
    const auto action = request.action;
    if (request.skips_finished && record.is_finished()) return false;
    if (action == control_action::purge) {
      if (!record.is_finished()) return refusal("purged", "it has not finished; cancel it first");
      self_->erase();
      self_->set_label({}, duration::zero());
      return true;
    }
    if (action == control_action::resume && record.is_finished()) {
      if (record.state == workflow_state::completed) return false;
      if (!record.parent.id.empty())
        return refusal("resumed", "it is a child; resume \"" + record.parent.id + '"');
      if (const auto obstacle = check_resumable(record); !obstacle.empty())
        return refusal("resumed", obstacle + "; `workflows retry --start-over` runs all its steps again");
    }
    bool has_changed = false;
    change([&](workflow_instance& instance) { has_changed = instance.control(action); });
    return has_changed;
  }

  later<done> wake(const reminder& due) const {
    if (due.name == overdue_reminder) self_->remind(lost_reminder, heartbeat_grace);
    if (due.name == lost_reminder) change([](workflow_instance& instance) { instance.hand_over(true); });
    if (due.name != wake_reminder) return done{};
    const auto& record = self_->kept();
    const auto settle = [*this](bool is_run_lost) {
      change([is_run_lost](workflow_instance& instance) {
        if (is_run_lost) instance.replace_lost_run();
      });
    };
    if (record.state != workflow_state::running || record.has_direct_run())
      return later<bool>{false}.then(settle);
    // A rescue backup may have a running workflow, but not its job.
    return job_queue{context_->names.own_state(run_queue)}
        .find(unique_name(self_->key(), record.nonce, record.run))
        .within(run_check_timeout)
        .then([](const jobs::job&) { return false; })
        .otherwise([](const caf::error& cause) { return cause == job_error::no_such_job; })
        .then(settle);
  }

 private:
  void expect_heartbeat() const {
    self_->forget_reminder(lost_reminder);
    if (self_->kept().has_direct_run()) return self_->remind(overdue_reminder, heartbeat_timeout);
    self_->forget_reminder(overdue_reminder);
  }

  /// It also differs from the token of a run whose start was not saved.
  [[nodiscard]] std::uint64_t next_direct_token() const {
    auto mixed = self_->kept().nonce;
    for (const std::uint64_t part : {self_->kept().run, self_->token(), self_->id()})
      mixed = random_stream::at(mixed + part);
    return mixed | direct_token_bit;
  }

  /// A direct run first asks this key, and so gets nothing to do unless the current change is saved.
  void begin_run(const claim_run& run, std::uint8_t crashes) const {
    const auto& record = self_->kept();
    auto id = unique_name(run.id, run.nonce, run.run);
    if (!run.is_direct())
      return self_->add_to_outbox({.kind = keys::outgoing_kind::job,
                                   .service = run_queue,
                                   .key = std::move(id),
                                   .type = record.kind,
                                   .value = with_schema(pack(run)),
                                   .crashes = crashes});
    jobs::direct_attempt attempt{{.id = std::move(id), .kind = record.kind}, [names = context_->names, run] {
                                   caf::anon_send(
                                       names.keyed(instance_service)[run.id],
                                       update_run{.token = run.token, .action = run_action::hand_over});
                                 }};
    attempt.work.input = pack(run);
    attempt.work.token = run.token;
    attempt.work.trace = record.trace;
    caf::anon_send(context_->runner, std::move(attempt));
  }

  bool start(workflow_instance& instance, const start_workflow& request) const {
    if (!instance.start(request, random_not_zero())) return false;
    self_->kept().trace = request_tracing::current().traceparent();
    return true;
  }

  [[nodiscard]] caf::error check_kind(const std::string& wanted) const {
    const auto& kind = self_->kept().kind;
    if (kind.empty() || bulwark::detail::is_job_of_kind(kind, wanted)) return {};
    return caf::make_error(caf::sec::invalid_argument,
                           '"' + self_->key() + "\" is the ID of a workflow of the kind " + kind);
  }

  [[nodiscard]] caf::error refusal(const std::string& action, const std::string& cause) const {
    return caf::make_error(caf::sec::invalid_argument, "the workflow \"" + self_->key() + "\" cannot be " +
                                                           action + ", because " + cause);
  }

  instance_actor* self_;
  const instance_context* context_;
};

caf::behavior keep_instance(instance_actor* self, const instance_context& context) {
  const instance_keeper keeper{self, context};
  return handlers(
      self, [=](const start_workflow& request) { return keeper.start(request); },
      [=](const send_signal& request) { return keeper.signal(request); },
      [=](const claim_run& request) {
        keeper.change([&](workflow_instance& instance) { instance.claim(request); });
        return self->kept();
      },
      [=](const update_run& request) {
        keeper.change([&](workflow_instance& instance) { instance.update(request); });
        return without_entries(self->kept(), request.known_entries);
      },
      [=](const entry_result& result) {
        keeper.change([&](workflow_instance& instance) { instance.receive(result); });
      },
      [=](const control_workflow& request) { return keeper.control(request); },
      [=](read_workflow) -> later<workflow_record> {
        if (auto error = keeper.check_exists()) return error;
        return self->kept();
      },
      [=](const reminder& due) { return keeper.wake(due); });
}

child workers_child(const services& names, const std::vector<workflow_kind>& kinds) {
  if (!names.own_state(keys::state_name(arbitration::arbiter_service)))
    throw std::invalid_argument{"workflows need transactions; add transactions() to the application's parts"};
  std::vector<job_kind> workers;
  for (const auto& kind : kinds) {
    const job_options options{
        .workers = kind.options.workers,
        .tries = std::numeric_limits<std::uint32_t>::max(),
        .delays = {.initial = std::chrono::milliseconds{100}, .max = std::chrono::seconds{10}},
        .time_limit = 2 * bulwark::detail::step_timeout_max,
        .keep = duration::zero()};
    const auto work = [names, shared = std::make_shared<const workflow_kind>(kind)](
                          const packed& input, const job_attempt& attempt) {
      auto claim = unpack<claim_run>(input, unknown_fields::ignore);
      claim.token = attempt.token;
      return run_workflow(names, shared, claim);
    };
    workers.push_back({kind.types.input.name, options, work});
  }
  auto context = ties_of(names, run_queue);
  context.runs_workflows = true;
  return jobs_child(context, workers, names.local(runner_name_of(run_queue)));
}

}  // namespace

keys::outgoing message_to_workflow(caf::actor_system& system, const std::string& id,
                                   const caf::message& content) {
  auto [type, value] = store_message(system, content);
  const auto kind = content.match_elements<entry_result>() ? keys::outgoing_kind::idempotent_message
                                                           : keys::outgoing_kind::message;
  return {kind, instance_service, id, std::move(type), std::move(value)};
}

}  // namespace workflows

application_part workflow_service(const std::vector<workflow_kind>& kinds,
                                  const workflow_storage_options& options) {
  using namespace workflows;
  if (options.retention < std::chrono::seconds{10})
    throw std::invalid_argument{"the retention of workflows is too short; expected at least 10 seconds"};
  // These actors run no code of the application, so they have no effects that could outlast a lease.
  keyed_options settings{.idle = std::chrono::seconds{2},
                         .bytes_max = options.bytes_max,
                         .request_retention = std::min<duration>(options.retention, std::chrono::hours{24}),
                         .takeover = key_takeover::at_once};
  if (options.indexes_tags) settings.indexes = {index_by(&workflow_record::tags)};
  const auto make_kind = [settings, retention = options.retention](const services& names) {
    const auto behaviour = std::make_shared<const instance_actor::behaviour>(
        [context = instance_context{retention, names}](instance_actor* self) {
          return keep_instance(self, context);
        });
    const auto spawn = [behaviour](caf::actor_system& system, key_start start) -> caf::actor {
      return system.spawn<journaling_actor>(std::move(start), behaviour);
    };
    keyed_kind instances{instance_service, settings, spawn, [] { return pack(workflow_record{}); }};
    instances.allows_stale_reply = [](const caf::message& content) {
      return content.match_elements<claim_run>() && content.get_as<claim_run>(0).is_direct();
    };
    instances.continues_work = [](const caf::message& content) {
      return content.match_elements<claim_run>() || content.match_elements<update_run>();
    };
    instances.saves_per_request = 2;
    instances.needs_version_3 = true;
    instances.key_bytes_max = instance_bytes_max;
    instances.size_option = "workflow_storage_options::bytes_max";
    return instances;
  };
  auto part = keyed_part(instance_service, make_kind);
  part.states.push_back(jobs::table_state(run_queue));
  part.children = [hosts = part.children, kinds](const services& names) {
    auto children = hosts(names);
    children.push_back(workers_child(names, kinds));
    return children;
  };
  return part;
}

}  // namespace bulwark::consensus

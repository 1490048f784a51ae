// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/job_queue.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/replicated_error.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "core/src/job_values.hpp"
#include "job_runner.hpp"
#include "lease/lease_holder.hpp"
#include "storage/actors/disk_notice.hpp"

namespace bulwark {

namespace {

using namespace std::chrono_literals;
namespace jobs = consensus::jobs;

constexpr duration job_table_timeout = 10s;

void add_job_messages(caf::actor_system_config& config) {
  add_messages<jobs::bulwark_messages>(config);
  add_messages<caf::id_block::bulwark_job_errors>(config);
  describe_errors(
      config, category_of<job_error>, [](std::uint8_t code) { return to_string(job_error{code}); },
      [](std::uint8_t) { return std::string{}; });
}

/// Sends a request to the job table with retries. The caller must say if the request is not idempotent.
template <class Message>
auto ask_job_table(const caf::actor& table, Message message, bool is_repeatable = true) {
  const auto is_overload = [](const caf::error& error) {
    return error == consensus::replicated_error::overloaded || is_shed(error);
  };
  return ask(table, job_table_timeout, std::move(message))
      .retry({.tries = 100,
              .is_repeatable = is_repeatable,
              .is_final = std::is_same_v<Message, jobs::submit> ? +is_overload : nullptr})
      .within(job_table_timeout);
}

/// Returns a future that calls `make(now_ms)` each time it is started, and not before.
template <class Make>
auto with_start_time(const caf::actor& table, const Make& make) {
  return later<done>{done{}}.then(
      [table, make] { return make(consensus::time_of_day_ms(table->home_system())); });
}

caf::error invalid_job(const std::string& problem) {
  return caf::make_error(caf::sec::invalid_argument, problem);
}

caf::error no_such_job(const std::string& id) {
  return caf::make_error(job_error::no_such_job, "there is no job \"" + id + '"');
}

/// A recurring job counts its periods from this time, so the time must be `at` plus a multiple of `every`.
std::int64_t first_due_ms(const submit_options& options, std::int64_t now_ms) {
  const auto earliest_ms = now_ms + consensus::whole_ms(std::max(options.after, duration::zero()));
  if (!options.at) return earliest_ms;
  const auto at_ms = consensus::whole_ms(options.at->time_since_epoch());
  const auto period_ms = consensus::whole_ms(options.every);
  if (period_ms == 0 || at_ms >= earliest_ms) return std::max(at_ms, earliest_ms);
  const auto missed_ms = earliest_ms - (earliest_ms - at_ms) % period_ms;
  const bool may_catch_up = earliest_ms == now_ms && missed_ms >= 0;
  if (may_catch_up || missed_ms == earliest_ms) return missed_ms;
  return missed_ms + period_ms;
}

jobs::job_update update_for(const submit_options& options) {
  if (options.moves_anchor) return jobs::job_update::move_anchor;
  return options.at ? jobs::job_update::anchor_if_new_period : jobs::job_update::keep_anchor;
}

/// If the id is taken by a job with a former name of this kind, it submits under that name.
later<jobs::submitted> submit_under_any_name(const caf::actor& table, const jobs::submit& command) {
  auto result = ask_job_table(table, command).reads_only();
  for (const auto& former : detail::former_job_kinds(command.kind)) {
    auto renamed = command;
    renamed.kind = former;
    const auto try_former = [table, renamed](jobs::submitted reply) -> later<jobs::submitted> {
      if (reply.how != jobs::admission::of_another_kind) return reply;
      return ask_job_table(table, renamed);
    };
    result = result.then(try_former).reads_only();
  }
  return result;
}

/// A key host submits the jobs of outboxes. They are stored already, and workflows need them to finish.
later<done> require_room(bool needs_disk) {
  const auto check = [needs_disk](const asking& context, const later<done>::taker& callback) {
    const auto& disks = consensus::rows::disk_notice::of_this_node();
    const bool lacks_disk = needs_disk && steady_now() < disks.jobs_short_until.load();
    if ((!lacks_disk && !is_memory_short()) || dynamic_cast<consensus::lease_holder*>(context.self))
      return callback(done{});
    const std::string_view cause =
        lacks_disk ? "the disk of a node that stores the jobs is almost full" : memory_shortage_text;
    callback(caf::make_error(service_error::overloaded, std::string{cause}));
  };
  return later<done>{check, false};
}

/// Polls at growing intervals. Each poll is started separately, so that a long wait does not build a long
/// chain of futures.
void await_result(const later<jobs::job>& find, const asking& context, duration pause,
                  const later<packed>::taker& callback) {
  find.start(context, [=](caf::expected<jobs::job> found) {
    if (!found) return callback(std::move(found.error()));
    if (found->state == jobs::job_state::done) return callback(std::move(found->output));
    if (found->state == jobs::job_state::put_aside)
      return callback(caf::make_error(job_error::put_aside, found->problem));
    wait_for(pause).start(context, [=](const caf::expected<done>& waited) {
      if (!waited)
        return callback(caf::make_error(caf::sec::request_timeout, std::string{"the job is not done yet"}));
      await_result(find, context, std::min<duration>(2 * pause, 200ms), callback);
    });
  });
}

}  // namespace

later<bool> consensus::jobs::submit_to(const caf::actor& table, const jobs::submit& command,
                                       const caf::actor& runner) {
  // A submission only ensures that the job exists, so a rejected one is never reported as partly done.
  return require_room(command.input.bytes.size() > inline_value_bytes_max)
      .then([table, command] { return submit_under_any_name(table, command); })
      .reads_only()
      .then([id = command.id, runner](jobs::submitted reply) -> caf::expected<bool> {
        switch (reply.how) {
          case jobs::admission::taken: break;
          case jobs::admission::known: return false;
          case jobs::admission::of_another_kind:
            return invalid_job("\"" + id + "\" is the id of a job of another kind");
          case jobs::admission::full:
            return caf::make_error(
                service_error::overloaded,
                std::string{"the job queue is full; retry later, or raise job_storage_options::bytes_max"});
          case jobs::admission::invalid: return invalid_job("the time of the job is out of range");
        }
        if (runner) caf::anon_send(runner, jobs::job_available{});
        return true;
      });
}

bool jobs::declare_messages() {
  return bulwark::detail::note_block(
      {"bulwark's jobs", bulwark_messages::begin, bulwark_messages::end, &add_job_messages});
}

std::string to_string(job_error error) {
  switch (error) {
    case job_error::none: return "none";
    case job_error::no_such_job: return "no_such_job";
    case job_error::put_aside: return "put_aside";
  }
  return "unknown";
}

job_queue::job_queue(const services& names)
    : table_{consensus::ties_of(names, jobs::state_name).state},
      runner_{names.local(consensus::runner_name_of(jobs::state_name))} {}

later<bool> job_queue::submit_packed(const std::string& id, std::string kind, packed input,
                                     const submit_options& options) const {
  if (id.empty() || id.size() > jobs::id_bytes_max)
    return invalid_job("the job ID has " + std::to_string(id.size()) + " bytes; expected 1 to 255");
  if (input.size() > jobs::value_bytes_max)
    return invalid_job("the job's message has " + std::to_string(input.size()) + " bytes; expected at most " +
                       std::to_string(jobs::value_bytes_max));
  if (options.every < duration::zero()) return invalid_job("`every` is below zero");
  const jobs::submit prototype{
      id, std::move(kind), std::move(input), 0, 0, consensus::whole_ms(options.every), options.priority};
  return with_start_time(table_, [*this, prototype, options](std::int64_t now_ms) {
    auto command = prototype;
    command.update = update_for(options);
    add_schema_of(command.input, command.schemas);
    command.now_ms = now_ms;
    if (command.every_ms == 0) command.trace = request_tracing::current().traceparent();
    command.due_ms = first_due_ms(options, now_ms);
    return submit_to(table_, command, command.due_ms <= now_ms ? runner_ : nullptr);
  });
}

later<jobs::job> job_queue::find(const std::string& id) const {
  return ask_job_table(table_, jobs::find{id})
      .reads_only()
      .then([id](jobs::listing found) -> caf::expected<jobs::job> {
        if (found.jobs.empty()) return no_such_job(id);
        learn_schemas(found.schemas);
        return std::move(found.jobs.front());
      })
      .reads_only();
}

later<packed> job_queue::packed_result(const std::string& id, std::string kind, duration timeout) const {
  const auto find_checked =
      find(id).then([kind = std::move(kind)](jobs::job stored) -> caf::expected<jobs::job> {
        if (!detail::is_job_of_kind(stored.kind, kind))
          return invalid_job("\"" + stored.id + "\" is a job of the kind " + stored.kind);
        return stored;
      });
  const auto wait = [find_checked](const asking& context, const later<packed>::taker& callback) {
    await_result(find_checked, context, 2ms, callback);
  };
  return later<packed>{wait, false}.within(timeout);
}

later<jobs::listing> job_queue::list(jobs::list query) const {
  const auto first_page = ask_job_table(table_, query).reads_only();
  // One query scans a bounded number of jobs, and all of them may be of other kinds.
  const auto skip_if_empty = [*this, filter = std::move(query)](jobs::listing page) -> later<jobs::listing> {
    learn_schemas(page.schemas);
    if (!page.jobs.empty() || page.next.empty()) return page;
    auto rest = filter;
    rest.after = std::move(page.next);
    return list(std::move(rest));
  };
  return first_page.then(skip_if_empty).reads_only();
}

later<jobs::counts> job_queue::counts() const { return ask_job_table(table_, jobs::count{}).reads_only(); }

later<std::uint64_t> job_queue::steer(jobs::order action, std::string target) const {
  return with_start_time(table_, [table = table_, action, target = std::move(target)](std::int64_t now_ms) {
    return ask_job_table(table, jobs::steer{action, target, now_ms}, false);
  });
}

}  // namespace bulwark

BULWARK_DEFINE_BLOCK(bulwark_job_errors)

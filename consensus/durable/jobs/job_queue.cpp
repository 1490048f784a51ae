// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/job_queue.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "job_runner.hpp"
#include "lease/lease_holder.hpp"

namespace bulwark {

namespace {

using namespace std::chrono_literals;
namespace jobs = consensus::jobs;

constexpr duration board_limit = 10s;

void add_job_messages(caf::actor_system_config& config) {
  add_messages<jobs::bulwark_messages>(config);
  add_messages<caf::id_block::bulwark_job_errors>(config);
  describe_errors(
      config, category_of<job_error>, [](std::uint8_t code) { return to_string(job_error{code}); },
      [](std::uint8_t) { return std::string{}; });
}

/// All that asks the board is safe to repeat, or says that it is not.
template <class Message>
auto ask_board(const caf::actor& board, Message what, bool is_repeatable = true) {
  return ask(board, board_limit, std::move(what))
      .retry({.tries = 100, .is_repeatable = is_repeatable})
      .within(board_limit);
}

/// `make(now_ms)` is called with each start, not before.
template <class Make>
auto as_of_its_start(const caf::actor& board, Make make) {
  return later<done>{done{}}.then(
      [board, make] { return make(consensus::time_of_day_ms(board->home_system())); });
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
later<jobs::submitted> submit_under_any_name(const caf::actor& board, const jobs::submit& command) {
  auto result = ask_board(board, command).reads_only();
  for (const auto& former : detail::former_job_kinds(command.kind)) {
    auto renamed = command;
    renamed.kind = former;
    const auto try_former = [board, renamed](jobs::submitted reply) -> later<jobs::submitted> {
      if (reply.how != jobs::admission::of_another_kind) return reply;
      return ask_board(board, renamed);
    };
    result = result.then(try_former).reads_only();
  }
  return result;
}

/// `runner` is told if the job is new; may be null.
later<bool> submit_to(const caf::actor& board, const jobs::submit& what, const caf::actor& runner) {
  // To submit is to see to it that it is there: that is not half done when it is refused.
  return submit_under_any_name(board, what)
      .then([id = what.id, runner](jobs::submitted got) -> caf::expected<bool> {
        switch (got.how) {
          case jobs::admission::taken: break;
          case jobs::admission::known: return false;
          case jobs::admission::of_another_kind:
            return invalid_job("\"" + id + "\" is the id of a job of another kind");
          case jobs::admission::full:
            return caf::make_error(service_error::overloaded, std::string{"too many jobs are not done yet"});
          case jobs::admission::invalid: return invalid_job("the time of the job is out of range");
        }
        if (runner) caf::anon_send(runner, jobs::job_news{});
        return true;
      });
}

/// Looks more and more seldom. Each look is a start of its own, so that a long wait builds no long chain.
void await_result(const later<jobs::job>& find, const asking& around, duration pause,
                  const later<packed>::taker& take) {
  find.start(around, [=](caf::expected<jobs::job> found) {
    if (!found) return take(std::move(found.error()));
    if (found->state == jobs::job_state::done) return take(std::move(found->output));
    if (found->state == jobs::job_state::put_aside)
      return take(caf::make_error(job_error::put_aside, found->problem));
    wait_for(pause).start(around, [=](const caf::expected<done>& waited) {
      if (!waited)
        return take(caf::make_error(caf::sec::request_timeout, std::string{"the job is not done yet"}));
      await_result(find, around, std::min<duration>(2 * pause, 200ms), take);
    });
  });
}

}  // namespace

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
    : board_{consensus::ties_of(names, jobs::state_name).state}, runner_{names.local(jobs::runner_name)} {}

later<bool> job_queue::submit_packed(const std::string& id, std::string kind, packed input,
                                     const submit_options& options) const {
  if (id.empty() || id.size() > jobs::id_bytes_max)
    return invalid_job("the id of a job takes " + std::to_string(id.size()) + " bytes; expected 1 to 255");
  if (input.size() > jobs::value_bytes_max)
    return invalid_job("the job takes " + std::to_string(input.size()) + " bytes; expected at most " +
                       std::to_string(jobs::value_bytes_max));
  if (options.every < duration::zero()) return invalid_job("`every` is below zero");
  const jobs::submit timeless{
      id, std::move(kind), std::move(input), 0, 0, consensus::whole_ms(options.every), options.priority};
  return as_of_its_start(board_, [*this, timeless, options](std::int64_t now_ms) {
    auto what = timeless;
    what.update = update_for(options);
    add_schema_of(what.input, what.schemas);
    what.now_ms = now_ms;
    what.due_ms = first_due_ms(options, now_ms);
    return submit_to(board_, what, what.due_ms <= now_ms ? runner_ : nullptr);
  });
}

later<jobs::job> job_queue::find(const std::string& id) const {
  return ask_board(board_, jobs::find{id})
      .reads_only()
      .then([id](jobs::listing found) -> caf::expected<jobs::job> {
        if (found.jobs.empty()) return no_such_job(id);
        learn_schemas(found.schemas);
        return std::move(found.jobs.front());
      })
      .reads_only();
}

later<packed> job_queue::packed_result(const std::string& id, std::string kind, duration limit) const {
  const auto of_kind = find(id).then([kind = std::move(kind)](jobs::job one) -> caf::expected<jobs::job> {
    if (!detail::is_job_of_kind(one.kind, kind))
      return invalid_job("\"" + one.id + "\" is a job of the kind " + one.kind);
    return one;
  });
  const auto wait = [of_kind](const asking& around, const later<packed>::taker& take) {
    await_result(of_kind, around, 2ms, take);
  };
  return later<packed>{wait, false}.within(limit);
}

later<jobs::listing> job_queue::list(jobs::list which) const {
  const auto first_page = ask_board(board_, which).reads_only();
  // One query scans a bounded number of jobs, and all of them may be of other kinds.
  const auto skip_if_empty = [*this, query = std::move(which)](jobs::listing page) -> later<jobs::listing> {
    learn_schemas(page.schemas);
    if (!page.jobs.empty() || page.next.empty()) return page;
    auto rest = query;
    rest.after = std::move(page.next);
    return list(std::move(rest));
  };
  return first_page.then(skip_if_empty).reads_only();
}

later<jobs::counts> job_queue::counts() const { return ask_board(board_, jobs::count{}).reads_only(); }

later<std::uint64_t> job_queue::steer(jobs::order what, std::string whom) const {
  return as_of_its_start(board_, [board = board_, what, whom = std::move(whom)](std::int64_t now_ms) {
    return ask_board(board, jobs::steer{what, whom, now_ms}, false);
  });
}

}  // namespace bulwark

BULWARK_DEFINE_BLOCK(bulwark_job_errors)

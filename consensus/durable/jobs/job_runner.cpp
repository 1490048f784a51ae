// SPDX-License-Identifier: BSD-3-Clause
#include "job_runner.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <stop_token>
#include <utility>

#include "attempt_reports.hpp"
#include "attempt_start.hpp"
#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/core/crash_policy.hpp"
#include "bulwark/consensus/replicated_error.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "job_status.hpp"
#include "lease/lease_holder.hpp"
#include "lease/work_pause.hpp"
#include "missing_worker_watch.hpp"

namespace bulwark::consensus::jobs {

namespace {

using namespace std::chrono_literals;

/// The runner waits this much longer than an attempt's timeout, because the worker may be restarting, and a
/// hung worker is detected with a short delay.
constexpr duration worker_slack = 2s;
/// The report on a killed process may have to read the debug information first.
constexpr duration process_slack = 15s;
/// On shutdown, attempts have this long to obey their stop signal before their jobs go to other nodes.
constexpr duration stop_grace = 500ms;
constexpr duration cancel_check_period = 1s;
constexpr duration job_status_period = 1s;
constexpr int cancel_checks_per_tick = 16;
constexpr std::uint32_t failures_kept = 10;

std::set<std::string> kinds_with_workers(const std::vector<worker_pool>& pools) {
  std::set<std::string> kinds;
  for (const auto& candidate : pools) {
    if (candidate.workers.empty()) continue;
    kinds.insert(candidate.kind);
    kinds.insert(candidate.former_kinds.begin(), candidate.former_kinds.end());
  }
  return kinds;
}

bool is_up(const caf::actor& worker) { return ref_stats(worker).state == ref_state::bound; }

/// A process may be slow to start, or may not start at all on this node. Its job would then wait in vain.
std::uint32_t available_workers(const worker_pool& pool) {
  return static_cast<std::uint32_t>(pool.options.isolated ? std::ranges::count_if(pool.workers, is_up)
                                                          : std::ssize(pool.workers));
}

caf::actor take_worker(worker_pool& pool) {
  if (pool.options.isolated)
    std::stable_partition(pool.workers.begin(), pool.workers.end(), std::not_fn(is_up));
  auto worker = std::move(pool.workers.back());
  pool.workers.pop_back();
  return worker;
}

later<attempt_result> under_policy(const call_policy& policy, const later<attempt_result>& work,
                                   const std::stop_token& stop) {
  if (!policy) return work;
  const auto unless_stopped = later<done>{done{}}.then([work, stop]() -> later<attempt_result> {
    if (!stop.stop_requested()) return work;
    return attempt_result{
        attempt_outcome::failed, {}, "it was stopped while it waited", call_verdict::inconclusive};
  });
  return policy.run(unless_stopped, {}, [](const caf::expected<attempt_result>& result) {
    return result ? result->verdict : verdict_on(result.error());
  });
}

exchange follow_up_of(exchange command) {
  ++command.runner.turn;
  command.reports = {};
  return command;
}

class job_runner final : public lease_holder {
 public:
  job_runner(caf::actor_config& config, node_context node, std::vector<worker_pool> pools,
             job_storage_options storage)
      : lease_holder{config, std::move(node)}, storage_{storage}, idle_pools_{std::move(pools)} {}

  const char* name() const override { return "bulwark.job_runner"; }

  caf::behavior make_behavior() override {
    begin();
    return {[this](job_available) { fetch_soon(); }, [this](direct_attempt& attempt) { accept(attempt); }};
  }

  void on_exit() override {
    stop_attempts();
    missing_workers_.clear();
    publish_status({});
    idle_pools_.clear();
    lease_holder::on_exit();
  }

 private:
  struct running_attempt {
    std::string job_id;
    request_tracing::span span;
    std::function<void()> on_direct_failure;  ///< This is empty for a job of the table.
    std::stop_source stop{};
  };
  struct cancel_check {
    instant due;
    std::uint64_t token = 0;
  };

  void on_stop() override {
    stop_deadline_ = clock().now() + stop_grace;
    stop_attempts();
  }

  void stop_attempts() {
    for (auto& [token, attempt] : running_) attempt.stop.request_stop();
  }

  /// Asks the job table whether the attempts that have run for a while are still wanted.
  void check_for_cancellations() {
    const auto now = clock().now();
    int checks_left = cancel_checks_per_tick;
    while (checks_left > 0 && !cancel_checks_.empty() && cancel_checks_.front().due <= now) {
      const auto token = cancel_checks_.front().token;
      cancel_checks_.pop_front();
      if (!running_.contains(token)) continue;
      --checks_left;
      const auto& attempt = running_.at(token);
      ask(node_context_.state, holder_lease, find{attempt.job_id})
          .start(this, [this, token, stop = attempt.stop](const caf::expected<listing>& found) mutable {
            if (found && (found->jobs.empty() || found->jobs.front().token != token))
              stop.request_stop();
            else
              cancel_checks_.push_back({clock().now() + cancel_check_period, token});
          });
    }
  }

  void fetch_soon() {
    may_have_work_ = true;
    flush_soon();
  }

  void publish_status(const counts& counted) {
    if (runs_workflows_) return publish_workflow_run_status(counted);
    publish_job_status(counted, time_of_day_ms(home_system()));
  }

  void refresh_status() {
    if (clock().now() < next_status_) return;
    next_status_ = clock().now() + job_status_period;
    request(node_context_.state, holder_lease, at_most{1s}, count{})
        .then(
            [this](counts counted, const at_most&) {
              for (const auto& own : idle_pools_) counted.kinds.try_emplace(own.kind);
              publish_status(counted);
            },
            [](const caf::error&) {});
  }

  void apply_outlook(const outlook& reply) {
    watch_holders(reply.busy);
    // The reply does not name the kind. A pool with an idle worker gets its jobs from the next fetch anyway.
    for (auto& pool : idle_pools_)
      pool.direct.has_backlog = reply.has_work && (pool.direct.has_backlog || pool.workers.empty());
    start_direct_attempts();
    has_suspects_ = has_suspects_ || reply.has_suspects;
    // The job table learns its size limit from an exchange.
    const bool must_configure = !std::exchange(is_version_2_, reply.is_version_2) && reply.is_version_2;
    const bool may_fetch_suspect = reply.has_suspects && !*node_context_.runs_suspect && is_renewal_due();
    if (reply.has_work || must_configure || may_fetch_suspect || !lost_holders().empty()) fetch_soon();
  }

  void on_tick() override {
    refresh_status();
    check_for_cancellations();
    for (auto& pool : idle_pools_)
      while (const auto overdue = pool.direct.take_overdue(takes_work() ? clock().now() : instant::max()))
        overdue->on_failure();
    missing_workers_.tick(*this, node_context_.state);
    if (running_.empty() && reports_.empty() && !is_fetching_ && node_context_.is_draining())
      drain_hold_.reset();
    if (std::exchange(is_polling_, true)) return;
    request(node_context_.state, holder_lease, at_most{200ms},
            look{cluster_time(home_system()).earliest_ms, wants(direct_count_ > 0)})
        .then(
            [this](const outlook& reply, const at_most&) {
              is_polling_ = false;
              apply_outlook(reply);
            },
            [this](const caf::error&) { is_polling_ = false; });
  }

  [[nodiscard]] bool takes_work() const {
    return !stop_reason_ && !node_context_.is_draining() && !work_pause::of_this_node().is_in_force();
  }

  [[nodiscard]] worker_pool* pool_for(const std::string& kind) {
    const auto found = std::ranges::find_if(idle_pools_, [&](const worker_pool& candidate) {
      return candidate.kind == kind || std::ranges::contains(candidate.former_kinds, kind);
    });
    return found == idle_pools_.end() ? nullptr : &*found;
  }

  void accept(direct_attempt& attempt) {
    attempt.work.tries = 1;
    attempt.work.due_ms = time_of_day_ms(home_system());
    auto* const pool = pool_for(attempt.work.kind);
    if (!pool || !takes_work() || !pool->direct.add(attempt, pool->options.workers, clock().now()))
      return attempt.on_failure();
    start_direct_attempts();
  }

  void start_direct_attempts() {
    if (is_fetching_ || !takes_work()) return;  // A fetch has asked for a job for each idle worker.
    for (auto& pool : idle_pools_)
      while (auto next = pool.workers.empty() ? std::nullopt : pool.direct.take_next())
        start_attempt(std::move(next->work), std::move(next->on_failure));
  }

  /// Rotates the order of the kinds, because a reply may be full before the last kind is served.
  [[nodiscard]] std::vector<want> wants(bool with_busy_pools = false) const {
    std::vector<want> wanted;
    if (!takes_work()) return wanted;
    for (std::size_t offset = 0; offset < idle_pools_.size(); ++offset) {
      const auto& pool = idle_pools_[(offset + identity_.turn) % idle_pools_.size()];
      if (const auto count = with_busy_pools ? pool.options.workers : available_workers(pool); count > 0)
        wanted.push_back({pool.kind, count, pool.options.tries, pool.options.running_max, pool.former_kinds});
    }
    return wanted;
  }

  void flush() override {
    const bool must_renew = running_.size() > direct_count_ && is_renewal_due();
    const bool may_leave = stop_reason_ && (running_.empty() || clock().now() >= stop_deadline_);
    if (!std::exchange(may_have_work_, false) && reports_.empty() && !must_renew && !may_leave) return;
    const auto time = cluster_time(home_system());
    jobs::exchange command{next_turn(), time.earliest_ms, {}, {}, lost_holders()};
    std::size_t size = 0;
    for (const auto limit = exchange_bytes_max(); !reports_.empty() && size < limit; reports_.pop_front()) {
      auto& result = command.reports.emplace_back(std::move(reports_.front()));
      if (result.how == attempt_outcome::succeeded && result.for_ms > 0) result.for_ms += time.width_ms();
      size += result.id.size() + result.output.size() + result.problem.size();
      add_schema_of(result.output, command.schemas);
    }
    // The reply to a large exchange may be lost, so it must not hand out jobs.
    may_have_work_ = size >= large_exchange_bytes;
    if (!may_have_work_) command.wants = wants();
    command.leaves = may_leave && reports_.empty();
    command.awaits_exit = !running_.empty() && node_context_.is_draining();
    command.bytes_max = storage_.bytes_max;
    command.failures_max = failures_kept;
    command.may_isolate = has_suspects_ && suspect_token_ == 0 && begin_isolation();
    is_fetching_ = true;
    const auto asked = command.wants;
    exchange(std::move(command), size, &follow_up_of, [this, asked](handout& reply) {
      is_fetching_ = false;
      if (reply.is_dismissed) {
        stop_attempts();
        reset_identity();
        fetch_soon();
      }
      if (stop_reason_) return;  // The last exchange returns these jobs.
      has_suspects_ = reply.has_suspects;
      learn_schemas(reply.schemas);
      for (const auto& wanted : asked)
        pool_for(wanted.kind)->direct.has_backlog =
            std::ranges::count(reply.jobs, wanted.kind, &job::kind) == wanted.count;
      for (auto& assigned : reply.jobs) start_attempt(std::move(assigned));
      start_direct_attempts();
      if (suspect_token_ == 0) end_isolation();
    });
  }

  void start_attempt(job assigned, std::function<void()> on_direct_failure = {}) {
    auto& pool = *pool_for(assigned.kind);
    if (crash_policy::is_suspect(assigned.crashes)) {
      suspect_token_ = assigned.token;
      const auto text = "the job \"" + assigned.id + "\" of kind " + assigned.kind + " was running in " +
                        std::to_string(assigned.crashes) + " node failures, and now runs as the only suspect";
      complain(text, text);
    }
    const auto worker = take_worker(pool);
    const auto& running =
        running_
            .emplace(assigned.token,
                     running_attempt{assigned.id, begin_span(assigned, time_of_day_ms(home_system())),
                                     std::move(on_direct_failure)})
            .first->second;
    if (running.on_direct_failure) {
      ++direct_count_;
    } else {
      cancel_checks_.push_back({clock().now() + cancel_check_period, assigned.token});
    }
    const job_attempt attempt{std::move(assigned.id), assigned.tries, assigned.token,
                              running.stop.get_token()};
    const request_tracing::scope traced{running.span.context()};
    const auto work = run_on_worker(
        worker, pool.options.time_limit + (pool.options.isolated ? process_slack : worker_slack),
        node_context_.state, attempt_request{std::move(assigned.input), attempt});
    under_policy(pool.options.policy, work, attempt.stop)
        .start(this,
               [this, &pool, worker, attempt, began = clock().now()](caf::expected<attempt_result> answer) {
                 const auto now = clock().now();
                 pool.direct.on_run_ended(now - began, now);
                 auto result = answer ? std::move(*answer) : result_of_error(answer.error());
                 if (result.how == attempt_outcome::postponed) {
                   rest(pool, worker, std::chrono::milliseconds{result.retry_after_ms});
                 } else {
                   // A worker that did not answer may be restarting, so it is the last to get another job.
                   pool.workers.insert(answer ? pool.workers.end() : pool.workers.begin(), worker);
                 }
                 finish_attempt(attempt, pool, std::move(result));
               });
  }

  /// Without a pause, the worker would fetch and postpone a whole backlog as fast as it can. The rejection of
  /// a call within a job says less about the next job than that of the kind's own policy.
  void rest(worker_pool& pool, const caf::actor& worker, duration wanted) {
    const auto pause = std::clamp<duration>(wanted, 10ms, pool.options.policy ? 1000ms : 100ms);
    bulwark::detail::wait_then(this, pause, [this, &pool, worker] {
      pool.workers.push_back(worker);
      fetch_soon();
    });
  }

  void finish_attempt(const job_attempt& attempt, const worker_pool& pool, attempt_result result) {
    if (result.how == attempt_outcome::postponed && !is_upgrade_finalized())
      result.how = attempt_outcome::failed;
    auto ended = std::move(running_.extract(attempt.token).mapped());
    if (result.how != attempt_outcome::postponed)
      end_span(ended.span, runs_workflows_ ? "workflow " : "job ", attempt, pool, result);
    if (ended.on_direct_failure) {
      --direct_count_;
      if (result.how != attempt_outcome::succeeded) ended.on_direct_failure();
      if (pool.direct.has_backlog || stop_reason_) fetch_soon();
      return start_direct_attempts();
    }
    auto& stop = ended.stop;
    if (attempt.token == suspect_token_) suspect_token_ = 0;
    flush_soon();
    // An attempt that obeyed the shutdown is returned with the last exchange, and does not count.
    if (stop_reason_ && result.how == attempt_outcome::failed) return;
    result.problem.resize(std::min(result.problem.size(), problem_bytes_max));
    auto wait = pool.options.keep;
    if (result.how != attempt_outcome::succeeded) {
      if (!stop.stop_requested()) log_failure(attempt, pool, result);
      stop.request_stop();  // After a timeout, its function may still be running.
      wait = delay_before_retry(pool.options, attempt, result);
    }
    reports_.push_back({attempt.id, attempt.token, result.how, std::move(result.output),
                        std::move(result.problem), whole_ms(wait)});
  }

  const job_storage_options storage_;
  std::vector<worker_pool> idle_pools_;               ///< Each pool contains only its idle workers.
  std::map<std::uint64_t, running_attempt> running_;  ///< The key is the attempt's token.
  std::size_t direct_count_ = 0;                      ///< This many of them are direct.
  std::deque<cancel_check> cancel_checks_;            ///< The earliest check comes first.
  const bool runs_workflows_ = node_context_.runs_workflows;
  missing_worker_watch missing_workers_{kinds_with_workers(idle_pools_), runs_workflows_};
  instant stop_deadline_{}, next_status_{};
  std::uint64_t suspect_token_ = 0;  ///< The token of the running attempt of a suspect, or 0.
  bool has_suspects_ = false;
  bool is_version_2_ = false;
  std::deque<report> reports_;
  bool may_have_work_ = false;
  bool is_polling_ = false;
  bool is_fetching_ = false;
};

}  // namespace

caf::actor spawn_job_runner(caf::actor_system& system, node_context node, std::vector<worker_pool> pools,
                            job_storage_options storage) {
  return system.spawn<job_runner>(std::move(node), std::move(pools), storage);
}

}  // namespace bulwark::consensus::jobs

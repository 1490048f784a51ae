// SPDX-License-Identifier: BSD-3-Clause
#include "job_runner.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <stop_token>
#include <utility>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/consensus/core/crash_policy.hpp"
#include "bulwark/consensus/replicated_error.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "job_status.hpp"
#include "lease/lease_holder.hpp"
#include "missing_worker_watch.hpp"

namespace bulwark::consensus::jobs {

namespace {

using namespace std::chrono_literals;

/// Beyond the limit of a try: its worker may be restarting, and is found hung a moment late.
constexpr duration worker_slack = 2s;
/// On shutdown, attempts have this long to obey their stop signal before their jobs go to other nodes.
constexpr duration stop_grace = 500ms;
constexpr duration cancel_check_period = 1s;
constexpr duration job_status_period = 1s;
constexpr int cancel_checks_per_tick = 16;

std::set<std::string> kinds_with_workers(const std::vector<crew>& crews) {
  std::set<std::string> kinds;
  for (const auto& candidate : crews) {
    if (candidate.workers.empty()) continue;
    kinds.insert(candidate.kind);
    kinds.insert(candidate.former_kinds.begin(), candidate.former_kinds.end());
  }
  return kinds;
}

class job_runner final : public lease_holder {
 public:
  job_runner(caf::actor_config& config, node_context given, std::vector<crew> crews,
             job_storage_options storage)
      : lease_holder{config, std::move(given)}, storage_{storage}, free_{std::move(crews)} {}

  const char* name() const override { return "bulwark.job_runner"; }

  caf::behavior make_behavior() override {
    begin();
    return {[this](job_news) { hope_for_work(); }};
  }

  void on_exit() override {
    stop_attempts();
    missing_worker_watch::clear();
    publish_job_status({}, 0);
    free_.clear();
    lease_holder::on_exit();
  }

 private:
  struct running_attempt {
    std::string job_id;
    std::stop_source stop{};
  };
  struct cancel_check {
    instant due;
    std::uint64_t token = 0;
  };

  void on_stop() override {
    leaves_by_ = clock().now() + stop_grace;
    stop_attempts();
  }

  void stop_attempts() {
    for (auto& [token, attempt] : running_) attempt.stop.request_stop();
  }

  /// Asks the board whether the attempts that have run for a while are still wanted.
  void check_for_cancellations() {
    const auto now = clock().now();
    int checks_left = cancel_checks_per_tick;
    while (checks_left > 0 && !cancel_checks_.empty() && cancel_checks_.front().due <= now) {
      const auto token = cancel_checks_.front().token;
      cancel_checks_.pop_front();
      if (!running_.contains(token)) continue;
      --checks_left;
      const auto& attempt = running_.at(token);
      ask(ties_.state, holder_lease, find{attempt.job_id})
          .start(this, [this, token, stop = attempt.stop](const caf::expected<listing>& found) mutable {
            if (found && (found->jobs.empty() || found->jobs.front().token != token))
              stop.request_stop();
            else
              cancel_checks_.push_back({clock().now() + cancel_check_period, token});
          });
    }
  }

  void hope_for_work() {
    may_have_work_ = true;
    speak_soon();
  }

  void refresh_status() {
    if (clock().now() < next_status_) return;
    next_status_ = clock().now() + job_status_period;
    request(ties_.state, holder_lease, at_most{1s}, count{})
        .then(
            [this](counts counted, const at_most&) {
              for (const auto& own : free_) counted.kinds.try_emplace(own.kind);
              publish_job_status(counted, time_of_day_ms(home_system()));
            },
            [](const caf::error&) {});
  }

  void take(const outlook& seen) {
    watch_holders(seen.busy);
    has_suspects_ = has_suspects_ || seen.has_suspects;
    // An exchange tells the board its limit.
    const bool must_configure = !std::exchange(is_version_2_, seen.is_version_2) && seen.is_version_2;
    const bool may_fetch_suspect = seen.has_suspects && !*ties_.runs_suspect && is_renewal_due();
    if (seen.has_work || must_configure || may_fetch_suspect || !lost_holders().empty()) hope_for_work();
  }

  void on_tick() override {
    refresh_status();
    check_for_cancellations();
    missing_workers_.tick(*this, ties_.state);
    if (running_.empty() && reports_.empty() && !is_fetching_ && ties_.is_draining()) drain_hold_.reset();
    if (std::exchange(is_looking_, true)) return;
    request(ties_.state, holder_lease, at_most{200ms}, look{time_of_day_ms(home_system()), wants()})
        .then(
            [this](const outlook& seen, const at_most&) {
              is_looking_ = false;
              take(seen);
            },
            [this](const caf::error&) { is_looking_ = false; });
  }

  /// Each kind is first in its turn, as an answer may be full before the last is served.
  [[nodiscard]] std::vector<want> wants() const {
    std::vector<want> all;
    if (stops_for_ || ties_.is_draining()) return all;
    for (std::size_t at = 0; at < free_.size(); ++at)
      if (const auto& one = free_[(at + self_on_roll_.turn) % free_.size()]; !one.workers.empty())
        all.push_back({one.kind, static_cast<std::uint32_t>(one.workers.size()), one.options.tries,
                       one.options.running_max, one.former_kinds});
    return all;
  }

  void speak() override {
    const bool must_renew = !running_.empty() && is_renewal_due();
    const bool may_leave = stops_for_ && (running_.empty() || clock().now() >= leaves_by_);
    if (!std::exchange(may_have_work_, false) && reports_.empty() && !must_renew && !may_leave) return;
    jobs::exchange what{next_turn(), time_of_day_ms(home_system()), {}, wants(), lost_holders()};
    for (std::size_t bytes = 0; !reports_.empty() && bytes < batch_bytes_max; reports_.pop_front()) {
      const auto& one = what.reports.emplace_back(std::move(reports_.front()));
      bytes += one.id.size() + one.output.size() + one.problem.size();
      add_schema_of(one.output, what.schemas);
    }
    what.leaves = may_leave && reports_.empty();
    what.awaits_exit = !running_.empty() && ties_.is_draining();
    what.bytes_max = storage_.bytes_max;
    what.may_isolate = has_suspects_ && suspect_token_ == 0 && begin_isolation();
    is_fetching_ = true;
    exchange(std::move(what), [this](handout& given) {
      is_fetching_ = false;
      if (given.is_dismissed) {
        stop_attempts();
        join_anew();
        hope_for_work();
      }
      if (stops_for_) return;  // The last exchange returns these jobs.
      has_suspects_ = given.has_suspects;
      learn_schemas(given.schemas);
      for (auto& one : given.jobs) begin_try(std::move(one));
      if (suspect_token_ == 0) end_isolation();
    });
  }

  void begin_try(job one) {
    auto& its = *std::ranges::find_if(free_, [&](const crew& candidate) {
      return candidate.kind == one.kind || std::ranges::count(candidate.former_kinds, one.kind) > 0;
    });
    if (crash_policy::is_suspect(one.crashes)) {
      suspect_token_ = one.token;
      const auto text = "the job \"" + one.id + "\" of kind " + one.kind + " was running in " +
                        std::to_string(one.crashes) + " node failures, and now runs as the only suspect";
      complain(text, text);
    }
    const auto worker = std::move(its.workers.back());
    its.workers.pop_back();
    const auto& attempt = running_.emplace(one.token, running_attempt{one.id}).first->second;
    cancel_checks_.push_back({clock().now() + cancel_check_period, one.token});
    const job_attempt at{std::move(one.id), one.tries, one.token, attempt.stop.get_token()};
    ask<try_result>(worker, its.options.time_limit + worker_slack, try_order{std::move(one.input), at})
        .start(this, [this, &its, worker, at](caf::expected<try_result> got) {
          // One that did not answer may be restarting, and gets its next job last.
          its.workers.insert(got ? its.workers.end() : its.workers.begin(), worker);
          note(at, its,
               got ? std::move(*got) : try_result{attempt_outcome::failed, {}, error_sentence(got.error())});
        });
  }

  static void log_failure(const job_attempt& attempt, const crew& workers, const try_result& result) {
    const bool is_last =
        result.how == attempt_outcome::failed_for_good || attempt.number >= workers.options.tries;
    const std::string failure = is_last ? "failed its last attempt" : "failed and will be retried";
    complain("job " + workers.kind + ' ' + failure,
             "the job \"" + attempt.id + "\" of kind " + workers.kind + ' ' + failure + " (attempt " +
                 std::to_string(attempt.number) + " of " + std::to_string(workers.options.tries) +
                 "): " + result.problem);
  }

  void note(const job_attempt& at, const crew& workers, try_result result) {
    auto stop = running_.extract(at.token).mapped().stop;
    if (at.token == suspect_token_) suspect_token_ = 0;
    speak_soon();
    // An attempt that obeyed the shutdown is returned with the last exchange, and does not count.
    if (stops_for_ && result.how == attempt_outcome::failed) return;
    result.problem.resize(std::min(result.problem.size(), problem_bytes_max));
    const auto& options = workers.options;
    auto wait = options.keep;
    if (result.how != attempt_outcome::succeeded) {
      if (!stop.stop_requested()) log_failure(at, workers, result);
      stop.request_stop();  // After a timeout, its function may still be running.
      backoff delays{options.delays};
      random_stream random{at.token};
      for (auto tries = std::min(at.number, 1000u); tries > 0; --tries) wait = delays.next(random.next01());
    }
    reports_.push_back(
        {at.id, at.token, result.how, std::move(result.output), std::move(result.problem), whole_ms(wait)});
  }

  const job_storage_options storage_;
  std::vector<crew> free_;                            ///< with the workers that have no job
  std::map<std::uint64_t, running_attempt> running_;  ///< by token
  std::deque<cancel_check> cancel_checks_;            ///< the earliest first
  missing_worker_watch missing_workers_{kinds_with_workers(free_)};
  instant leaves_by_{}, next_status_{};
  std::uint64_t suspect_token_ = 0;  ///< The token of the running attempt of a suspect, or 0.
  bool has_suspects_ = false;
  bool is_version_2_ = false;
  std::deque<report> reports_;
  bool may_have_work_ = false;
  bool is_looking_ = false;
  bool is_fetching_ = false;
};

}  // namespace

caf::actor spawn_job_runner(caf::actor_system& system, node_context ties, std::vector<crew> crews,
                            job_storage_options storage) {
  return system.spawn<job_runner>(std::move(ties), std::move(crews), storage);
}

}  // namespace bulwark::consensus::jobs

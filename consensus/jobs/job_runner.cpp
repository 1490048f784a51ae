// SPDX-License-Identifier: BSD-3-Clause
#include "job_runner.hpp"

#include <algorithm>
#include <deque>
#include <utility>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/consensus/replicated_error.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "holders/holder_actor.hpp"

namespace bulwark::consensus::jobs {

namespace {

using namespace std::chrono_literals;

/// Beyond the limit of a try: its worker may be restarting, and is found hung a moment late.
constexpr duration worker_slack = 2s;

class job_runner final : public holder_actor {
 public:
  job_runner(caf::actor_config& config, node_ties given, std::vector<crew> crews)
      : holder_actor{config, std::move(given)}, free_{std::move(crews)} {}

  const char* name() const override { return "bulwark.job_runner"; }

  caf::behavior make_behavior() override {
    begin();
    return {[this](job_news) { hope_for_work(); }};
  }

  void on_exit() override {
    free_.clear();
    holder_actor::on_exit();
  }

 private:
  void hope_for_work() {
    may_have_work_ = true;
    speak_soon();
  }

  void on_tick() override {
    if (running_ == 0 && reports_.empty() && !is_fetching_ && ties_.is_draining()) drain_hold_.reset();
    if (std::exchange(is_looking_, true)) return;
    request(ties_.state, holder_lease, at_most{200ms}, look{time_of_day_ms(home_system()), wants()})
        .then(
            [this](const outlook& seen, const at_most&) {
              is_looking_ = false;
              others_.saw(seen.busy, clock().now());
              if (seen.has_work || !others_.silent().empty()) hope_for_work();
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
                       one.options.running_max});
    return all;
  }

  void speak() override {
    const bool must_renew = running_ > 0 && is_renewal_due();
    if (!std::exchange(may_have_work_, false) && reports_.empty() && !must_renew && !stops_for_) return;
    jobs::exchange what{next_turn(), time_of_day_ms(home_system()), {}, wants(), others_.silent()};
    for (std::size_t bytes = 0; !reports_.empty() && bytes < batch_bytes_max; reports_.pop_front()) {
      const auto& one = what.reports.emplace_back(std::move(reports_.front()));
      bytes += one.id.size() + one.output.size() + one.problem.size();
    }
    what.leaves = stops_for_ && reports_.empty();
    is_fetching_ = true;
    exchange(std::move(what), [this](handout& given) {
      is_fetching_ = false;
      if (given.is_dismissed) return join_anew(), hope_for_work();
      for (auto& one : given.jobs) begin_try(std::move(one));
    });
  }

  void begin_try(job one) {
    auto& its = *std::ranges::find(free_, one.kind, &crew::kind);
    const auto worker = std::move(its.workers.back());
    its.workers.pop_back();
    ++running_;
    const job_try at{std::move(one.id), one.tries, one.token};
    ask<try_result>(worker, its.options.time_limit + worker_slack, try_order{std::move(one.input), at})
        .start(this, [this, &its, worker, at](caf::expected<try_result> got) {
          --running_;
          // One that did not answer may be restarting, and gets its next job last.
          its.workers.insert(got ? its.workers.end() : its.workers.begin(), worker);
          note(at, its.options,
               got ? std::move(*got) : try_result{try_end::failed, {}, error_sentence(got.error())});
        });
  }

  void note(const job_try& at, const job_options& options, try_result result) {
    auto wait = options.keep;
    if (result.how != try_end::succeeded) {
      backoff delays{options.delays};
      random_stream random{at.token};
      for (auto tries = std::min(at.number, 1000u); tries > 0; --tries) wait = delays.next(random.next01());
    }
    result.problem.resize(std::min(result.problem.size(), problem_bytes_max));
    reports_.push_back(
        {at.id, at.token, result.how, std::move(result.output), std::move(result.problem), whole_ms(wait)});
    speak_soon();
  }

  std::vector<crew> free_;  ///< with the workers that have no job
  std::size_t running_ = 0;
  std::deque<report> reports_;
  bool may_have_work_ = false;
  bool is_looking_ = false;
  bool is_fetching_ = false;
};

}  // namespace

caf::actor spawn_job_runner(caf::actor_system& system, node_ties ties, std::vector<crew> crews) {
  return system.spawn<job_runner>(std::move(ties), std::move(crews));
}

}  // namespace bulwark::consensus::jobs

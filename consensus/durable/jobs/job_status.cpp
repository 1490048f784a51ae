// SPDX-License-Identifier: BSD-3-Clause
#include "job_status.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/part_metrics.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/status_notes.hpp"

namespace bulwark::consensus::jobs {
namespace {

constexpr std::int64_t eviction_shown_ms = 3'600'000;

struct workflow_run_news {
  std::atomic<bool> has_dead_letters = false;
};

void add_job_samples(const std::string& kind, const kind_counts& totals, std::int64_t now_ms,
                     std::vector<metric_sample>& samples) {
  const auto add = [&](const char* name, const char* help, auto value) {
    samples.push_back({name, help, "kind", kind, static_cast<double>(value)});
  };
  const auto age_ms =
      totals.oldest_due_ms == 0 ? 0 : std::max<std::int64_t>(now_ms - totals.oldest_due_ms, 0);
  add("bulwark_jobs_queued", "Jobs of the cluster that wait for their time or for a worker.",
      totals.waiting + totals.ready);
  add("bulwark_jobs_running", "Jobs of the cluster that are running.", totals.running);
  add("bulwark_jobs_oldest_age_seconds", "How long the oldest queued job has been due.",
      static_cast<double>(age_ms) / 1000);
  add("bulwark_jobs_dead_letters", "Jobs that have failed their last attempt.", totals.put_aside);
  add("bulwark_jobs_done_total", "Attempts that have succeeded.", totals.so_far.done);
  add("bulwark_jobs_failures_total", "Attempts that have failed or were lost with their node.",
      totals.so_far.retries + totals.so_far.final_failures);
}

std::string describe_worst_crash(const counts& counted) {
  const auto worst =
      std::ranges::max_element(counted.kinds, {}, [](const auto& entry) { return entry.second.crashes; });
  if (worst == counted.kinds.end() || worst->second.crashes == 0) return {};
  const auto& [kind, totals] = *worst;
  return one_line("the job \"" + totals.crashed_job + "\" of kind " + kind +
                  " is dead-lettered because its node crashed or was lost in " +
                  std::to_string(totals.crashes) + " of its attempts; see `jobs list --state put_aside`");
}

}  // namespace

std::string workflow_id_of_run(const std::string& job_id) {
  return job_id.substr(0, job_id.rfind('.', job_id.rfind('.') - 1));
}

bool has_dead_lettered_workflows() { return process_local<workflow_run_news>().has_dead_letters; }

void publish_workflow_run_status(const counts& counted) {
  process_local<workflow_run_news>().has_dead_letters =
      std::ranges::any_of(counted.kinds, [](const auto& entry) { return entry.second.put_aside > 0; });
  std::string warning;
  for (const auto& [kind, totals] : counted.kinds) {
    if (totals.crashes == 0) continue;
    warning =
        "the workflow \"" + workflow_id_of_run(totals.crashed_job) + "\" of kind " + kind +
        " is stopped because it kept crashing its nodes; use `workflows retry` or `workflows cancel --force`";
  }
  set_status("workflow-crashes", one_line(warning));
}

void publish_job_status(const counts& counted, std::int64_t now_ms) {
  std::vector<metric_sample> samples;
  for (const auto& [kind, totals] : counted.kinds) add_job_samples(kind, totals, now_ms, samples);
  publish_part_metrics("jobs", std::move(samples));
  set_status("job-crashes", describe_worst_crash(counted));
  auto capacity = capacity_warning("the unfinished jobs", counted.unfinished_bytes, counted.bytes_max,
                                   "job_storage_options::bytes_max");
  if (capacity.empty() && counted.last_eviction_ms != 0 &&
      now_ms - counted.last_eviction_ms < eviction_shown_ms)
    capacity =
        "finished jobs are forgotten early to make room, so their ids can be submitted again; raise "
        "job_storage_options::bytes_max, or lower job_options::keep";
  set_status("job-capacity", capacity);
}

}  // namespace bulwark::consensus::jobs

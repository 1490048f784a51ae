// SPDX-License-Identifier: BSD-3-Clause
#include "disk_calls.hpp"

#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/log_store_actor.hpp"

namespace bulwark::consensus::rows {
namespace {

struct disk_outcome {
  std::optional<log_failure> failure{};
};
struct disk_task {
  std::function<disk_outcome()> run;
  bool is_last = true;  ///< The worker ends after it.
};

}  // namespace
}  // namespace bulwark::consensus::rows

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::rows::disk_task)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::rows::disk_outcome)

namespace bulwark::consensus::rows {

namespace {

constexpr duration disk_backoff_min = std::chrono::milliseconds{10},
                   disk_backoff_max = std::chrono::seconds{2};
/// Starting a thread takes longer than most reads, so workers are kept for a while.
constexpr duration worker_lifetime = std::chrono::seconds{5};

class disk_worker final : public service_actor {
 public:
  using service_actor::service_actor;

  const char* name() const override { return "bulwark.rows.worker"; }

  caf::behavior make_behavior() override {
    return {[this](disk_task& task) {
      auto outcome = std::exchange(task.run, nullptr)();
      if (task.is_last) quit();
      return outcome;
    }};
  }
};

disk_outcome attempt_on_disk(const disk_calls::work& action, row_context& context) {
  disk_outcome outcome;
  try {
    action(context);
    return outcome;
  } catch (const log_failure& failure) {
    outcome.failure = failure;
  } catch (const damaged_row& damage) {
    outcome.failure.emplace(log_error::damaged,
                            context.settings.location.path.string() + ": " + damage.what());
  }
  if (outcome.failure->code() == log_error::damaged && context.stored)
    context.stored->directory().mark_damaged(outcome.failure->what());
  return outcome;
}

void stop_workers(std::set<caf::actor>& workers) {
  for (const auto& worker : std::exchange(workers, {}))
    caf::anon_send(worker, disk_task{[] { return disk_outcome{}; }});
}

}  // namespace

disk_calls::~disk_calls() {
  process_warnings().clear(warning_subject());
  calls_.clear();
  stop_workers(busy_workers_);
  stop_workers(idle_workers_);
  release(std::move(context_));
}

caf::actor disk_calls::spawn_worker() const {
  if (is_simulated_) return self_.system().spawn<disk_worker>();
  return self_.system().spawn<disk_worker, caf::detached>();
}

void disk_calls::release(std::shared_ptr<const void> object) {
  if (object)
    caf::anon_send(spawn_worker(), disk_task{[object = std::move(object)] { return disk_outcome{}; }});
}

void disk_calls::run(work action, std::function<void()> then) {
  calls_[++last_id_] = {std::move(action), std::move(then)};
  if (!is_simulated_) return on(disk_call_due{last_id_});
  self_.delayed_send(&self_, context_->settings.simulated_delay(), disk_call_due{last_id_});
}

void disk_calls::on(disk_call_due due) {
  if (due.id == 0) {
    has_worker_timer_ = false;
    return stop_workers(idle_workers_);
  }
  disk_task task{
      [action = calls_.at(due.id).action, context = context_] { return attempt_on_disk(action, *context); },
      is_simulated_};
  const auto worker =
      idle_workers_.empty() ? spawn_worker() : idle_workers_.extract(idle_workers_.begin()).value();
  if (!task.is_last) busy_workers_.insert(worker);
  self_.request(worker, caf::infinite, std::move(task))
      .then(
          [this, due, worker](const disk_outcome& outcome) {
            keep_worker(worker);
            if (outcome.failure) return on_failure(due.id, *outcome.failure);
            on_done(due.id);
          },
          [this](caf::error& cause) { self_.quit(std::move(cause)); });
}

void disk_calls::keep_worker(const caf::actor& worker) {
  if (busy_workers_.erase(worker) == 0) return;
  idle_workers_.insert(worker);
  if (!std::exchange(has_worker_timer_, true)) self_.delayed_send(&self_, worker_lifetime, disk_call_due{});
}

void disk_calls::on_done(std::uint64_t id) {
  auto call = std::move(calls_.extract(id).mapped());
  if (call.backoff != duration{}) process_warnings().clear(warning_subject());
  call.action = nullptr;
  call.then();
}

void disk_calls::on_failure(std::uint64_t id, const log_failure& failure) {
  if (may_pass(failure.code())) {
    const node_warning warning{
        warning_subject(), warning_level::problem,
        "rows cannot be written to " + context_->settings.location.path.string() +
            ", because the disk is full or read-only; they wait until it takes writes again"};
    if (process_warnings().warn(warning)) spdlog::warn("{}", warning.text);
  } else if (failure.code() != log_error::locked) {
    return self_.quit(to_error(failure));
  }
  auto& backoff = calls_.at(id).backoff;
  backoff = std::clamp(2 * backoff, disk_backoff_min, disk_backoff_max);
  self_.delayed_send(&self_, backoff, disk_call_due{id});
}

}  // namespace bulwark::consensus::rows

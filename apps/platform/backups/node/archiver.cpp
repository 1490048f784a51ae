// SPDX-License-Identifier: BSD-3-Clause
#include "archiver.hpp"

#include <caf/all.hpp>

#include "admin/json_fields.hpp"
#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/part_metrics.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/cluster/table.hpp"
#include "bulwark/consensus/messages.hpp"
#include "node/root_requests.hpp"
#include "writer_thread.hpp"

namespace bulwark::backups {

namespace {

constexpr duration archiver_period = std::chrono::milliseconds{500};

void set_backup_warning(const char* subject, warning_level level, const std::string& text) {
  if (text.empty())
    process_warnings().clear(subject);
  else
    process_warnings().warn({subject, level, text});
}

void publish_backup_metrics(const backup_state& state, const nlohmann::json& view) {
  std::vector<metric_sample> samples;
  const auto add = [&](const char* name, const char* help, double value) {
    samples.push_back({name, help, {}, {}, value});
  };
  if (state.settings.is_on) {
    add("bulwark_backup_lag_seconds", "The age of the newest restore point.", view.at("lag_seconds"));
    add("bulwark_backup_verified_age_seconds", "The age of the newest restore point that has been verified.",
        view.at("verified_age_seconds"));
    add("bulwark_backup_failing", "This is 1 while the archive cannot be written.",
        state.progress.error.empty() ? 0 : 1);
    add("bulwark_backup_archive_bytes", "The size of the archive.", view.at("bytes"));
    add("bulwark_backup_restore_points", "The number of restore points in the archive.", view.at("points"));
  }
  publish_part_metrics("backups", std::move(samples));
}

class archiver final : public system_actor {
 public:
  archiver(caf::actor_config& config, archiver_options options)
      : system_actor{config}, options_{std::move(options)} {}

  const char* name() const override { return "bulwark.archiver"; }

  caf::behavior make_behavior() override {
    update();
    return {[this](backups_changed) { update(); }, [this](const source_call& call) { run(call); }};
  }

  void on_exit() override {
    writer_.reset();
    options_ = {};
  }

 private:
  void run(const source_call& call) {
    call.task(options_.board->source.value())
        .start(this, [result = call.result](const caf::expected<bulwark::done>& outcome) {
          result->set_value(outcome ? ""
                                    : "the cluster cannot provide its data: " +
                                          consensus::partitions::explanation_of(outcome.error()));
        });
  }

  void update() {
    options_.board->is_announced = false;
    const auto state = options_.board->latest();
    if (writer_ && (!leads_ || writer_->settings_version != state.settings_version)) writer_.reset();
    if (leads_ && state.settings.is_on) report(state, progress_of_writer(state));
    const auto view =
        describe_backups(state, cluster_time().likely_ms, options_.board->source->is_partitioned());
    publish_backup_metrics(state, view);
    warn(state, view, leads_);
    if (!state.settings.is_on && !state.is_work_paused)
      leads_ = false;
    else if (!std::exchange(is_watching_, true))
      watch_role();
  }

  /// A replica that is too busy to answer keeps its role, so that overload aborts no upload.
  void watch_role() {
    ask<consensus::replica_report>(options_.replica, std::chrono::seconds{2}, consensus::get_replica_status{})
        .start(this, [this](const caf::expected<consensus::replica_report>& root) {
          if (root && leads_ != (root->role == "leader")) {
            leads_ = !leads_;
            update();
          }
          detail::wait_then(this, archiver_period, [this] {
            is_watching_ = false;
            update();
          });
        });
  }

  archive_progress progress_of_writer(const backup_state& state) try {
    if (!writer_) writer_.emplace(address(), state, options_.has_own_states);
    return writer_->progress();
  } catch (const std::exception& problem) {
    auto progress = state.progress;
    progress.error = problem.what();
    return progress;
  }

  /// Only a new point is reported at once, because an upload changes the progress all the time.
  void report(const backup_state& state, const archive_progress& progress) {
    const auto text = cluster::compact(nlohmann::json(progress));
    const bool is_due = progress.newest_ms != state.progress.newest_ms || clock().now() >= next_report_;
    if (!is_due || text == cluster::compact(nlohmann::json(state.progress)) ||
        std::exchange(is_reporting_, true))
      return;
    next_report_ = clock().now() + std::chrono::seconds{1};
    if (progress.error.empty() && !state.progress.error.empty())
      spdlog::info("backups: the archive is written again");
    if (!progress.error.empty() && (state.progress.error.empty() || clock().now() >= next_complaint_)) {
      spdlog::warn("backups: {}", progress.error);
      next_complaint_ = clock().now() + std::chrono::minutes{1};
    }
    node::submit_to_root(
        options_.replica,
        backup_request({{"progress", progress}, {"settings_version", state.settings_version}}), "a backup")
        .start(this, [this](const caf::expected<std::string>&) { is_reporting_ = false; });
  }

  /// Only the leader warns, so that `status` says it once.
  static void warn(const backup_state& state, const nlohmann::json& view, bool leads) {
    set_backup_warning("paused-work", warning_level::note,
                       leads && state.is_work_paused
                           ? "jobs, schedules, reminders, outboxes and workflows are paused since the "
                             "restore; `backups resume-work` lets them run"
                           : "");
    if (!leads || !state.settings.is_on) return set_backup_warning("backups", {}, {});
    const auto& progress = state.progress;
    const double lag = view.at("lag_seconds"), interval = view.at("interval_seconds");
    const bool is_first_base =
        progress.newest_ms == 0 && progress.error.empty() && !progress.activity.empty();
    if (lag <= 2 * interval + 10 || is_first_base)
      return set_backup_warning("backups", warning_level::note,
                                progress.error.empty() ? "" : "backups are being retried: " + progress.error);
    const auto cause =
        progress.error.empty() ? "the archive is slower than the cluster's writes" : progress.error;
    set_backup_warning("backups", warning_level::problem,
                       "backups have had no restore point for " + cluster::spoken_time(lag) + ": " + cause);
  }

  archiver_options options_;
  std::optional<writer_thread> writer_;
  instant next_report_{}, next_complaint_{};
  bool leads_ = false, is_watching_ = false, is_reporting_ = false;
};

}  // namespace

caf::actor spawn_archiver(caf::actor_system& system, archiver_options options) {
  return system.spawn<archiver>(std::move(options));
}

}  // namespace bulwark::backups

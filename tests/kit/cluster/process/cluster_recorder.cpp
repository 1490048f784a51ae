// SPDX-License-Identifier: BSD-3-Clause
#include "cluster_recorder.hpp"

#include <spdlog/sinks/base_sink.h>
#include <spdlog/spdlog.h>
#include <mutex>

#include "world/virtual_process.hpp"

namespace bulwark::testkit::detail {

class cluster_recorder::log_sink final : public spdlog::sinks::base_sink<std::mutex> {
 public:
  cluster_recorder* recorder = nullptr;  ///< This is null once the cluster has ended.
  const std::shared_ptr<spdlog::logger> previous_logger = spdlog::default_logger();

 private:
  void sink_it_(const spdlog::details::log_msg& message) override {
    const auto* process = dynamic_cast<const virtual_process*>(simulated_process::current);
    if (!process || !recorder) return previous_logger->log(message.level, message.payload);
    recorder->log_.add(recorder->world_.now(),
                       process->name() + ": " + std::string{message.payload.begin(), message.payload.end()});
  }

  void flush_() override {}
};

void cluster_recorder::recent_lines::add(duration time, const std::string& line) {
  lines.push_back(fmt::format("{:10.4f} s  {}\n", std::chrono::duration<double>{time}.count(), line));
  if (lines.size() <= lines_max) return;
  lines.pop_front();
  ++dropped;
}

std::string cluster_recorder::recent_lines::text() const {
  std::string joined;
  if (dropped > 0) joined = "(" + std::to_string(dropped) + " earlier lines are omitted)\n";
  for (const auto& line : lines) joined += line;
  return joined;
}

cluster_recorder::cluster_recorder(const simulation& world)
    : world_{world}, sink_{std::make_shared<log_sink>()} {
  sink_->recorder = this;
  spdlog::set_default_logger(std::make_shared<spdlog::logger>("test_cluster", sink_));
}

cluster_recorder::~cluster_recorder() {
  sink_->recorder = nullptr;
  spdlog::set_default_logger(sink_->previous_logger);
}

void cluster_recorder::note(const std::string& text) {
  timeline_.add(world_.now(), text);
  log_.add(world_.now(), text);
}

void cluster_recorder::record(std::uint32_t node, supervision_event event) {
  event.path = event.path.empty() ? node_name(node) : node_name(node) + '/' + event.path;
  const bool is_routine = event.kind == event_kind::started || event.kind == event_kind::ready ||
                          event.kind == event_kind::stopped;
  if (!is_routine) note(to_string(event));
  events_.push_back({std::move(event)});
}

void cluster_recorder::record(std::uint32_t node, const peer_change& verdict) {
  witness_.verdicts(node)(verdict);
  take_witnessed_events();
}

void cluster_recorder::record(std::uint32_t node, const membership_group& group) {
  witness_.groups(node)(group);
  take_witnessed_events();
}

void cluster_recorder::take_witnessed_events() {
  for (auto& event : witness_.events()) {
    event.at = world_.now() - forgotten_at_;
    const auto* change = std::get_if<membership_change>(&event.what);
    if (change && change->view > newest_view_) {
      newest_view_ = change->view;
      if (change->to == member_state::up || change->to == member_state::down)
        note("the cluster marks " + node_name(change->life.node) + " as " + to_string(change->to));
    }
    events_.push_back({std::move(event)});
  }
  witness_.forget();
}

void cluster_recorder::forget_events() {
  events_.clear();
  forgotten_at_ = world_.now();
}

}  // namespace bulwark::testkit::detail

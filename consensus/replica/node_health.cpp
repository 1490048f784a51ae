// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/node_health.hpp"

#include <map>
#include <string>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/spdlog.hpp"

namespace bulwark::consensus {

namespace {

using namespace std::chrono_literals;

constexpr unsigned slow_appends_of_slow_disk = 3;
/// A shorter stall only causes a probation.
constexpr duration stall_time_of_hung_disk = 3s;
constexpr duration warning_period = 500ms;
constexpr duration shedding_shown = 10s;

struct health_by_node {
  std::mutex mutex;
  std::map<std::uint32_t, node_health> nodes;
};

std::string seconds_text(duration time) {
  return std::to_string(std::chrono::ceil<std::chrono::seconds>(time).count()) + " s";
}

}  // namespace

node_health& node_health::of(std::uint32_t node) {
  auto& process = process_local<health_by_node>();
  const std::lock_guard guard{process.mutex};
  return process.nodes[node];
}

void node_health::on_append(instant began, bool was_slow, instant now) {
  if (!was_slow) {
    if (slow_appends_ > 0) slow_appends_ = 0;
    return;
  }
  const std::lock_guard guard{mutex_};
  // The replicas of several partitions may have waited for the same sync.
  if (began < last_slow_append_) return;
  last_slow_append_ = now;
  if (++slow_appends_ < slow_appends_of_slow_disk) return;
  cause_ = "its disk was slow";
  probation_.on_symptom(now);
}

void node_health::on_stall(duration waited, instant now) {
  const std::lock_guard guard{mutex_};
  stall_time_ = now - last_stall_ < warning_period ? std::max(stall_time_, waited) : waited;
  last_stall_ = now;
  cause_ = "its disk stalled";
  probation_.on_symptom(now);
}

void node_health::on_outage(instant now) {
  const std::lock_guard guard{mutex_};
  cause_ = "it has failed soon after earlier trouble";
  probation_.on_outage(now);
}

bool node_health::is_on_probation(instant now) const {
  const std::lock_guard guard{mutex_};
  return probation_.is_active(now);
}

void node_health::update(bool has_willing_peer, instant now) {
  const std::lock_guard guard{mutex_};
  const bool should_yield = probation_.is_active(now) && has_willing_peer;
  if (should_yield_.exchange(should_yield) == should_yield && now < next_warnings_) return;
  next_warnings_ = now + warning_period;
  warn_about_disk(now);
  warn_about_probation(now);
  warn_about_shedding(now);
}

void node_health::warn_about_disk(instant now) {
  constexpr const char* about = "hung-disk";
  if (now - last_stall_ > 2 * warning_period || stall_time_ < stall_time_of_hung_disk) {
    process_warnings().clear(about);
    return;
  }
  const auto text =
      "the disk hangs: a write to the log has not completed for " + seconds_text(stall_time_) +
      ", so this node neither leads nor votes; check the kernel log (dmesg), and repair or replace "
      "the disk";
  process_warnings().warn({about, warning_level::problem, text, warning_bar::leading});
  complain(about, text);
}

void node_health::warn_about_probation(instant now) {
  constexpr const char* about = "probation";
  if (!probation_.is_active(now)) {
    if (!std::exchange(has_announced_probation_, false)) return;
    process_warnings().clear(about);
    return spdlog::info("this node's probation is over");
  }
  const auto text = std::string{"this node is on probation for another "} +
                    seconds_text(probation_.remaining(now)) + ", because " + cause_ +
                    (should_yield_ ? "; until then, other nodes lead and host the keys"
                                   : "; it keeps its work, because no other voter is in better health");
  process_warnings().warn(
      {about, warning_level::note, text, should_yield_ ? warning_bar::leading : warning_bar::nothing});
  if (!std::exchange(has_announced_probation_, true)) spdlog::warn("{}", text);
}

void node_health::warn_about_shedding(instant now) {
  constexpr const char* about = "overload";
  const auto refused = process_shedding().refused_requests.load();
  if (std::exchange(refused_before_, refused) == refused) {
    if (now >= sheds_until_) process_warnings().clear(about);
    return;
  }
  sheds_until_ = now + shedding_shown;
  const auto text =
      "this node is shedding load: it has refused " + std::to_string(refused) +
      " requests since it started, because they would have waited too long; reduce the load, or add "
      "capacity";
  process_warnings().warn({about, warning_level::note, text});
  complain(about, text);
}

}  // namespace bulwark::consensus

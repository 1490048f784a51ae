// SPDX-License-Identifier: BSD-3-Clause
#include "status_json.hpp"

#include <unistd.h>

#include <chrono>
#include <cmath>
#include <string>
#include <utility>

#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/consensus/group_machine.hpp"
#include "group_json.hpp"
#include "resource_watch.hpp"

namespace bulwark::node {

using nlohmann::json;

namespace {

const char* to_string(node_phase phase) {
  switch (phase) {
    case node_phase::up: return "up";
    case node_phase::draining: return "draining";
    case node_phase::starting: break;
  }
  return "starting";
}

json name_of(warning_bar bar) {
  switch (bar) {
    case warning_bar::leading: return "leading";
    case warning_bar::voting: return "voting";
    case warning_bar::starting: return "starting";
    case warning_bar::nothing: break;
  }
  return nullptr;
}

json routers_json(const services& names) {
  auto routers = json::object();
  for (const auto& [service, router] : names.routers()) {
    const auto counts = counts_of(router);
    routers[service] = {{"done", counts.done},
                        {"rejected", counts.rejected},
                        {"failed", counts.failed},
                        {"in_flight", counts.in_flight},
                        {"waiting", counts.waiting}};
  }
  return routers;
}

/// Adds the vitals that the dashboard shows if `brief` is set, and otherwise the remaining vitals.
void add_vitals(json& out, const peer_entry& peer, bool brief) {
  for (std::size_t i = 0; i < vital_fields.size(); ++i) {
    const auto& field = vital_fields[i];
    if ((field.which == vital::cpu || field.which == vital::memory) != brief) continue;
    const auto scaled = static_cast<double>(peer.load[i]) / field.json_divisor;
    out[field.json_name] = field.json_divisor == 1 ? json(peer.load[i])
                                                   : json(field.json_is_whole ? std::floor(scaled) : scaled);
  }
}

}  // namespace

json status_json(const control_options& options) {
  const auto& facts = *options.facts;
  const std::chrono::duration<double> uptime = std::chrono::steady_clock::now() - facts.started;
  json out{{"ok", true},
           {"id", facts.id},
           {"pid", ::getpid()},
           {"cluster", facts.cluster},
           {"state", to_string(facts.phase.load())},
           {"role", nullptr},
           {"leader", nullptr},
           {"ballot", nullptr},
           {"promised", nullptr},
           {"chosen", nullptr},
           {"applied", nullptr},
           {"quorum", nullptr},
           {"configured", nullptr},
           {"voters", nullptr},
           {"learners", nullptr},
           {"accept_votes", nullptr},
           {"prepare_votes", nullptr},
           {"elections", nullptr},
           {"in_flight", nullptr},
           {"waiting", nullptr},
           {"storage_writable", nullptr},
           {"uptime_s", uptime.count()},
           {"incarnation", facts.incarnation},
           {"resp", options.primary->address()},
           {"listen", facts.listen},
           {"version", BULWARK_VERSION},
           {"app_version", facts.app_version.empty() ? json() : json(facts.app_version)},
           {"cluster_version", options.board->cluster_version()},
           {"connections", options.primary->connections()},
           {"peers", json::array()},
           {"view", nullptr},
           {"member", nullptr},
           {"monitor", facts.monitor.empty() ? json() : json(facts.monitor)},
           {"admin", facts.admin.empty() ? json() : json(facts.admin)},
           {"supervised", facts.is_supervised},
           {"ready", false},
           {"removed", json::array()},
           {"warnings", json::array()}};
  for (const auto& warning : process_warnings().all())
    out["warnings"].push_back({{"about", warning.about},
                               {"level", warning.level == warning_level::problem ? "problem" : "note"},
                               {"text", warning.text},
                               {"bars", name_of(warning.bars)}});
  if (const auto group = options.board->latest()) {
    out["view"] = group->nodes().view();
    const auto* self = group->nodes().find(options.node);
    if (self) out["member"] = bulwark::to_string(self->state);
    // The node has caught up once it has applied its own ready announcement, which follows everything that it
    // had missed in the log.
    out["ready"] = self && self->life.incarnation == options.board->incarnation() && self->is_live() &&
                   self->ready && facts.phase == node_phase::up;
    for (const auto& warning : process_warnings().all())
      if (warning.about == "hung-disk" || warning.about == "new-address") out["ready"] = false;
    out["services"] = std::ranges::count(group->names().all(), options.node,
                                         [](const auto& entry) { return entry.second.owner.node; });
    for (const auto& [node, entry] : group->nodes().all())
      if (entry.state == member_state::removed) out["removed"].push_back("n" + std::to_string(node));
  }
  return out;
}

void add_work(json& out, const control_options& options) {
  out["routers"] = routers_json(*options.names);
  out["resources"] = resources_json(options.directory);
  options.primary->add_status(out);
}

void add_replica(json& out, const consensus::replica_report& report) {
  out["role"] = report.role == "candidate" ? "follower" : report.role;
  out["configured"] = report.configured;
  out["voters"] = names_of(report.voters);
  out["learners"] = names_of(report.learners);
  out["accept_votes"] = report.accept_votes;
  out["prepare_votes"] = report.prepare_votes;
  if (report.leader != 0) out["leader"] = "n" + std::to_string(report.leader);
  if (report.leader == 0 && !out.value("reaches_partitions", false)) out["ready"] = false;
  out["ballot"] = report.ballot;
  out["promised"] = report.promised;
  out["chosen"] = report.chosen;
  out["applied"] = report.applied;
  out["quorum"] = report.quorum;
  out["elections"] = report.elections;
  out["in_flight"] = report.in_flight;
  out["waiting"] = report.waiting;
  out["storage_writable"] = report.storage_writable;
}

json to_json(const scheduler_stats& threads) {
  return {{"threads", threads.threads}, {"spare", threads.spare},       {"blocked", threads.blocked},
          {"waiting", threads.waiting}, {"replaced", threads.replaced}, {"wakeups", threads.wakeups}};
}

json brief_json(const peer_entry& peer) {
  json out;
  out["id"] = "n" + std::to_string(peer.peer);
  out["state"] = peer.state;
  out["rtt_ms"] = peer.rtt_us < 0 ? json() : json(static_cast<double>(peer.rtt_us) / 1000);
  // The dashboard shows for how long a node has been down.
  if (peer.state != "up" && peer.state != "connected" && peer.silent_us >= 0)
    out["silent_ms"] = static_cast<double>(peer.silent_us) / 1000;
  add_vitals(out, peer, true);
  out["anomaly"] = std::round(peer.anomaly * 10) / 10;
  out["anomaly_of"] = peer.anomaly_of;
  return out;
}

json to_json(const peer_entry& peer) {
  auto out = brief_json(peer);
  out["status"] = peer.status;
  out["incarnation"] = peer.incarnation;
  out["uptime_s"] = static_cast<double>(peer.uptime_ms) / 1000;
  out["silent_ms"] = peer.silent_us < 0 ? json() : json(static_cast<double>(peer.silent_us) / 1000);
  out["phi"] = std::round(peer.phi * 100) / 100;
  add_vitals(out, peer, false);
  return out;
}

}  // namespace bulwark::node

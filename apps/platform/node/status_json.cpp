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
  auto all = json::object();
  for (const auto& [service, router] : names.routers()) {
    const auto its = counts_of(router);
    all[service] = {{"done", its.done},
                    {"rejected", its.rejected},
                    {"failed", its.failed},
                    {"in_flight", its.in_flight},
                    {"waiting", its.waiting}};
  }
  return all;
}

json store_json(const kv::traffic_meter& traffic) {
  const auto all = traffic.total(), last = traffic.latest();
  const auto requests = static_cast<double>(last.waits.requests());
  return {{"commands", all.commands},
          {"commands_a_second", last.commands_a_second()},
          {"wait_ms", requests > 0 ? json(1000 * last.waits.seconds / requests) : json()},
          {"bounds", kv::wait_counts::bounds},
          {"counts", all.waits.counts},
          {"sum", all.waits.seconds}};
}

/// Those that the page shows, or the others.
void add_vitals(json& one, const peer_entry& peer, bool shown) {
  for (std::size_t i = 0; i < vital_fields.size(); ++i) {
    const auto& field = vital_fields[i];
    if ((field.which == vital::cpu || field.which == vital::memory) != shown) continue;
    const auto scaled = static_cast<double>(peer.load[i]) / field.json_divisor;
    one[field.json_name] = field.json_divisor == 1 ? json(peer.load[i])
                                                   : json(field.json_is_whole ? std::floor(scaled) : scaled);
  }
}

}  // namespace

json status_json(const control_options& of) {
  const auto& facts = *of.facts;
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
           {"resp", of.resp()},
           {"listen", facts.listen},
           {"version", BULWARK_VERSION},
           {"connections", of.connections()},
           {"peers", json::array()},
           {"view", nullptr},
           {"member", nullptr},
           {"monitor", facts.monitor.empty() ? json() : json(facts.monitor)},
           {"admin", facts.admin.empty() ? json() : json(facts.admin)},
           {"supervised", facts.is_supervised},
           {"ready", false},
           {"removed", json::array()},
           {"warnings", json::array()}};
  for (const auto& one : process_warnings().all())
    out["warnings"].push_back({{"about", one.about},
                               {"level", one.level == warning_level::problem ? "problem" : "note"},
                               {"text", one.text},
                               {"bars", name_of(one.bars)}});
  if (const auto group = of.board->latest()) {
    out["view"] = group->nodes().view();
    const auto* self = group->nodes().find(of.node);
    if (self) out["member"] = bulwark::to_string(self->state);
    // Its own word that it is ready has come back to it through the log, behind all that it had missed.
    out["ready"] = self && self->life.incarnation == of.board->incarnation() && self->is_live() &&
                   self->ready && facts.phase == node_phase::up;
    out["services"] = std::ranges::count(group->names().all(), of.node,
                                         [](const auto& one) { return one.second.owner.node; });
    for (const auto& [node, one] : group->nodes().all())
      if (one.state == member_state::removed) out["removed"].push_back("n" + std::to_string(node));
  }
  return out;
}

void add_work(json& out, const control_options& of) {
  out["routers"] = routers_json(*of.names);
  out["resources"] = resources_json(of.directory);
  out["store"] = store_json(*of.traffic);
}

void add_replica(json& out, const consensus::replica_report& report) {
  out["role"] = report.role == "candidate" ? "follower" : report.role;
  out["configured"] = report.configured;
  out["voters"] = names_of(report.voters);
  out["learners"] = names_of(report.learners);
  out["accept_votes"] = report.accept_votes;
  out["prepare_votes"] = report.prepare_votes;
  if (report.leader != 0) out["leader"] = "n" + std::to_string(report.leader);
  if (report.leader == 0) out["ready"] = false;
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
  json one;
  one["id"] = "n" + std::to_string(peer.peer);
  one["state"] = peer.state;
  one["rtt_ms"] = peer.rtt_us < 0 ? json() : json(static_cast<double>(peer.rtt_us) / 1000);
  add_vitals(one, peer, true);
  one["anomaly"] = std::round(peer.anomaly * 10) / 10;
  one["anomaly_of"] = peer.anomaly_of;
  return one;
}

json to_json(const peer_entry& peer) {
  auto one = brief_json(peer);
  one["status"] = peer.status;
  one["incarnation"] = peer.incarnation;
  one["uptime_s"] = static_cast<double>(peer.uptime_ms) / 1000;
  one["silent_ms"] = peer.silent_us < 0 ? json() : json(static_cast<double>(peer.silent_us) / 1000);
  one["phi"] = std::round(peer.phi * 100) / 100;
  add_vitals(one, peer, false);
  return one;
}

}  // namespace bulwark::node

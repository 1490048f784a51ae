// SPDX-License-Identifier: BSD-3-Clause
#include "branch_options.hpp"

#include "architecture.hpp"
#include "bulwark/consensus/group_member.hpp"

namespace bulwark::node {

namespace {

/// A snapshot is taken after this many bytes of log, or after the size of the state if that is larger.
constexpr std::size_t snapshot_bytes = 128u << 20;
/// This threshold applies instead while the state is small.
constexpr std::size_t cheap_snapshot_bytes = 32u << 20;

consensus::member_phase to_member_phase(node_phase phase) {
  switch (phase) {
    case node_phase::starting: return consensus::member_phase::starting;
    case node_phase::up: return consensus::member_phase::up;
    case node_phase::draining: break;
  }
  return consensus::member_phase::draining;
}

consensus::replica_options to_replica_options(const node_options& options,
                                              const consensus::data_directory& data) {
  auto core = consensus::core_of_member(options.id, options.voters, options.peers, data);
  core.accept_quorum = options.accept_quorum;
  core.priority = options.priority;
  core.interval = options.interval;
  core.timeout = options.leader_silence();
  core.lease = options.lease;
  core.queue_time = options.queue_time;
  core.snapshot_bytes = snapshot_bytes;
  core.cheap_snapshot_bytes = cheap_snapshot_bytes;
  return core;
}

}  // namespace

consensus::node_branches_options to_branch_options(const node_options& options, const application& app,
                                                   const consensus::data_directory& data,
                                                   const std::shared_ptr<const node_facts>& facts) {
  consensus::node_branches_options settings;
  settings.self = {options.cluster, options.id, facts->incarnation};
  settings.started = facts->started;
  settings.peers = options.peers;
  settings.roles = app.roles;
  settings.phase = [facts] { return to_member_phase(facts->phase.load()); };
  settings.core = to_replica_options(options, data);
  settings.log = data.log_path();
  settings.architecture = processor_architecture();
  settings.prompt = true;
  settings.states = app.states;
  settings.replace_after = options.replace_after;
  settings.detector = {.interval = options.interval, .timeout = options.timeout, .kind = options.detector};
  if (app.services) app.services(settings.services);
  // Load reports are only needed to place the application's children.
  if (!app.children) settings.load.every = duration::zero();
  return settings;
}

}  // namespace bulwark::node

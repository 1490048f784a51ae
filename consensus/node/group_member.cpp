// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/group_member.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <chrono>
#include <cstdint>
#include <thread>
#include <utility>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/data_directory.hpp"
#include "bulwark/consensus/file_log_store.hpp"
#include "bulwark/consensus/log_store_actor.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/supervision/messages.hpp"
#include "log/disk_identity_store.hpp"
#include "log/random_not_zero.hpp"
#include "member_children.hpp"
#include "node_assembly.hpp"
#include "node_settings.hpp"

namespace bulwark::consensus {

using namespace std::chrono_literals;

namespace {

/// Small segments start quickly, and let short tests fill several.
constexpr std::uint64_t simulated_segment_bytes = 64u << 10;

/// Between two tries to hand the leadership over.
constexpr auto look_again = 10ms;

/// Whether a replica that answers so may still lead, and may do better when it is asked again.
bool is_worth_another_try(transfer_outcome what) {
  switch (what) {
    case transfer_outcome::busy:       // somebody else has begun it, and gets the answer
    case transfer_outcome::timed_out:  // it goes on leading
    case transfer_outcome::lost:       // perhaps to itself, under a new ballot
      return true;
    case transfer_outcome::moved:
    case transfer_outcome::not_leader:
    case transfer_outcome::no_member:
    case transfer_outcome::unreachable: break;
  }
  return false;
}

/// Asks for a transfer, and waits for what becomes of it. True: it is to be asked for again.
bool tries_in_vain(caf::actor_system& system, const caf::actor& replica, duration limit) {
  // An actor for each try: CAF leaks one that has the timeout of an earlier request in its mailbox when it
  // ends.
  caf::scoped_actor self{system};
  bool again = false;
  self->request(replica, limit, transfer_leadership{})
      .receive(
          [&again](const transfer_result& what) {
            again = is_worth_another_try(transfer_outcome{what.outcome});
          },
          [](const caf::error&) {});
  return again;
}

}  // namespace

backoff_options member_delays() {
  return {.initial = 50ms, .max = 2s, .factor = 2, .jitter = 0.2, .reset_after = 10s};
}

replica_options core_of_member(std::uint32_t self, const std::vector<std::uint32_t>& voters,
                               const std::map<std::uint32_t, peer_address>& peers,
                               const data_directory& data) {
  replica_options core;
  core.self = node_id{self};
  for (const auto id : voters) core.members.push_back(node_id{id});
  if (voters.empty()) {
    for (const auto& [peer, where] : peers) core.members.push_back(node_id{peer});
    core.members.push_back(core.self);
  }
  core.joins = std::find(core.members.begin(), core.members.end(), core.self) == core.members.end();
  core.lost = data.lost();
  core.seed = 0;  // drawn anew in each life
  return core;
}

child links_branch(const caf::actor& connector, connector_options dialling,
                   std::array<caf::actor, link_channels> subscribers, const caf::actor& envoy,
                   const hearings& heard) {
  link_options link{
      .self = dialling.self, .peer = 0, .connector = connector, .subscribers = std::move(subscribers)};
  link.envoy = envoy;
  link.guard = dialling.guard;
  auto branch = member_tree("links", restart_strategy::one_for_one);
  branch.children.push_back(
      member_child("connector", connector, [dialling](caf::actor_system& system, const caf::actor&) {
        return spawn_connector(system, dialling);
      }));
  for (const auto& [peer, ref] : dialling.links) {
    link.peer = peer;
    const auto hearing = heard.find(peer);
    link.heard = hearing == heard.end() ? nullptr : hearing->second;
    branch.children.push_back(link_child(link, ref));
  }
  return supervisor_child(std::move(branch));
}

file_log_options log_options_of_node(std::filesystem::path directory, const std::string& cluster,
                                     node_id self) {
  file_log_options files{.directory = std::move(directory), .cluster = cluster, .node = self};
  if (is_simulated()) {
    files.segment_bytes = simulated_segment_bytes;
    files.background = false;
  }
  return files;
}

std::vector<child> replica_children(const caf::actor& log, const caf::actor& replica,
                                    std::filesystem::path log_directory, const std::string& cluster,
                                    replica_actor_options settings) {
  const auto files = log_options_of_node(std::move(log_directory), cluster, settings.core.self);
  settings.log = log;
  if (!settings.disk) settings.disk = disk_identity_store::open(files.directory);
  return {log_child(log, [files] { return std::make_unique<file_log_store>(files); }),
          replica_child(replica, std::move(settings))};
}

void hand_leadership_over(caf::actor_system& system, const caf::actor& replica, duration limit) {
  // One that is being restarted does not lead.
  if (is_stable_ref(replica) && ref_stats(replica).state != ref_state::bound) return;
  const auto until = std::chrono::steady_clock::now() + limit;
  for (auto left = limit; left > duration::zero(); left = until - std::chrono::steady_clock::now()) {
    if (!tries_in_vain(system, replica, left)) return;
    std::this_thread::sleep_for(std::min<duration>(left, look_again));
  }
}

struct group_member::impl {
  impl(caf::actor_system& sys, const group_member_options& options)
      : system{sys},
        data{options.directory, {options.cluster, node_id{options.self}}},
        node{sys,
             {options.cluster, options.self, random_not_zero()},
             options.peers,
             tls_of_node(options),
             data.log_path()} {}

  caf::actor_system& system;
  const data_directory data;
  const node_assembly node;
  const caf::actor replica = node.make_ref("replica");
  const caf::actor front = node.make_ref("front");
  std::uint16_t port = 0;
  caf::actor root;
};

group_member::group_member(caf::actor_system& system, group_member_options options, machine_factory machine,
                           front_factory front) {
  throw_if_invalid(validate_node_options(options));
  impl_ = std::make_unique<impl>(system, options);
  auto& it = *impl_;
  replica_actor_options settings;
  settings.core = core_of_node(options, it.data);
  settings.machine = std::move(machine);
  throw_if_invalid(settings.core.validate());
  it.port = it.node.listen(options.listen);
  const std::vector parts{
      it.node.links_child({it.replica, {}, {}}),
      it.node.consensus_child(it.replica, it.data.log_path(), std::move(settings),
                              {front_child("front", it.front, it.replica, std::move(front))})};
  it.root = spawn_supervisor(
      system, member_tree("member", restart_strategy::one_for_one, parts, std::move(options.sink)));
}

group_member::~group_member() { stop_and_wait(impl_->system, impl_->root); }

const caf::actor& group_member::front() const { return impl_->front; }
const caf::actor& group_member::replica() const { return impl_->replica; }
const caf::actor& group_member::supervisor() const { return impl_->root; }
std::uint16_t group_member::port() const { return impl_->port; }

}  // namespace bulwark::consensus

// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/cluster_node.hpp"

#include <atomic>
#include <caf/all.hpp>
#include <chrono>
#include <utility>

#include "bulwark/consensus/data_directory.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/consensus/node_branches.hpp"
#include "bulwark/consensus/own_status.hpp"
#include "bulwark/supervision/heartbeat_monitor.hpp"
#include "member_children.hpp"
#include "node_settings.hpp"

namespace bulwark::consensus {

using namespace std::chrono_literals;

namespace {

detector_options detector_of(const cluster_node_options& node) {
  return {.interval = node.interval,
          .timeout = node.timeout,
          .kind = node.detector,
          .threshold = node.threshold,
          .window = node.window};
}

/// Grows from life to life of a node, as long as its clock does not go back by more than it is down.
std::uint64_t incarnation_now() {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(std::chrono::nanoseconds{since}.count());
}

}  // namespace

std::string cluster_node_options::validate() const {
  if (auto problem = validate_node_options(*this); !problem.empty()) return problem;
  if (auto problem = load.validate(); !problem.empty()) return "load: " + problem;
  if (replace_after < duration::zero()) return "replace_after is negative; expected 0 (never) or more";
  return detector_of(*this).validate();
}

struct cluster_node::impl {
  impl(caf::actor_system& sys, cluster_node_options given)
      : system{sys},
        options{std::move(given)},
        data{options.directory, {options.cluster, node_id{options.self}}},
        parts{system, branches()} {}

  node_branches_options branches() {
    node_branches_options made;
    made.self = {options.cluster, options.self, incarnation_now()};
    made.started = std::chrono::steady_clock::now();
    made.peers = options.peers;
    made.tls = tls_of_node(options);
    made.roles = options.roles;
    made.phase = [state = phase] { return state->load(); };
    made.core = core_of_node(options, data);
    made.log = data.log_path();
    made.machine = options.machine;
    made.states = options.states;
    made.replace_after = options.replace_after;
    made.detector = detector_of(options);
    made.load = options.load;
    made.services = options.services;
    made.on_verdict = options.on_verdict;
    made.on_anomaly = options.on_anomaly;
    made.on_group = options.on_group;
    return made;
  }

  caf::actor_system& system;
  const cluster_node_options options;
  const data_directory data;
  const std::shared_ptr<std::atomic<member_phase>> phase =
      std::make_shared<std::atomic<member_phase>>(member_phase::up);
  node_branches parts;
  std::uint16_t port = 0;
  caf::actor root;
  caf::actor users;
};

cluster_node::cluster_node(caf::actor_system& system, cluster_node_options options) {
  throw_if_invalid(options.validate());
  impl_ = std::make_shared<impl>(system, std::move(options));
  auto& it = *impl_;
  it.port = it.parts.listen(it.options.listen.host, it.options.listen.port);
  // First what may be refused; it waits for the rest.
  if (it.options.children) {
    supervisor_options users{.name = "children", .flags = it.options.flags};
    users.children = it.options.children(it.parts.services());
    users.sink = it.options.sink;
    it.users = spawn_supervisor(system, std::move(users));
  }
  it.root = spawn_supervisor(system, member_tree("node", restart_strategy::one_for_one, it.parts.children(),
                                                 told_to(it.parts.status(), it.options.sink)));
}

cluster_node::~cluster_node() {
  auto& it = *impl_;
  // While the children still serve: what they have to say to the group goes to the next leader.
  hand_leadership_over(it.system, replica(), it.options.interval + it.options.timeout + 200ms);
  if (it.users) stop_and_wait(it.system, it.users);
  it.parts.leave(it.options.leave_patience);
  stop_and_wait(it.system, it.root);
}

const services& cluster_node::services() const { return impl_->parts.services(); }
std::shared_ptr<const membership_group> cluster_node::group() const { return impl_->parts.board()->latest(); }
node_life cluster_node::life() const { return impl_->parts.life(); }
void cluster_node::drain() {
  impl_->phase->store(member_phase::draining);
  services().begin_drain();
  caf::anon_send(replica(), transfer_leadership{});
}

bool cluster_node::has_handed_over() const {
  return impl_->parts.has_handed_over() && !services().is_drain_held();
}
later<done> cluster_node::finalize_upgrade() const { return impl_->parts.finalize_upgrade(); }

const caf::actor& cluster_node::replica() const { return impl_->parts.replica(); }
const caf::actor& cluster_node::heartbeats() const { return impl_->parts.heartbeats(); }
const caf::actor& cluster_node::supervisor() const { return impl_->root; }
const caf::actor& cluster_node::children() const { return impl_->users; }
std::uint16_t cluster_node::port() const { return impl_->port; }

void add_cluster_messages(caf::actor_system_config& config) {
  add_replicated_messages(config);
  add_heartbeat_messages(config);
  add_services_messages(config);
}

}  // namespace bulwark::consensus

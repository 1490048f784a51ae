// SPDX-License-Identifier: BSD-3-Clause
#include "node_tree.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <chrono>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "bulwark/actors/link.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/peer_directory.hpp"
#include "bulwark/actors/tls.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "bulwark/consensus/node_branches.hpp"
#include "bulwark/consensus/own_status.hpp"
#include "bulwark/kv/front.hpp"
#include "bulwark/supervision/messages.hpp"
#include "bulwark/supervision/supervisor.hpp"
#include "dashboard/monitor_port.hpp"
#include "dashboard/status_collector.hpp"
#include "enrollment/client_tls.hpp"
#include "enrollment/enrollment_context.hpp"
#include "enrollment/registry_machine.hpp"
#include "net/slow_port.hpp"
#include "node/architecture.hpp"
#include "node/control.hpp"
#include "node/process_end.hpp"
#include "serving_addresses.hpp"
#include "store_upgrade.hpp"

namespace bulwark::node {

using namespace std::chrono_literals;
using consensus::member_child;
using consensus::member_tree;

namespace {

/// Writes between two snapshots, or as much as the state takes, if that is more.
constexpr std::size_t snapshot_bytes = 128u << 20;
/// The same for a small state.
constexpr std::size_t cheap_snapshot_bytes = 32u << 20;

/// Of a member.
constexpr std::size_t roles_max = 16;

/// For the application to stop before the node leaves its group.
constexpr auto app_stop_patience = 2s;

consensus::member_phase phase_of(const node_facts& facts) {
  switch (facts.phase.load()) {
    case node_phase::starting: return consensus::member_phase::starting;
    case node_phase::up: return consensus::member_phase::up;
    case node_phase::draining: break;
  }
  return consensus::member_phase::draining;
}

}  // namespace

struct node_tree::impl {
  impl(caf::actor_system& sys, node_parts given)
      : system{sys}, parts{std::move(given)}, branches{system, branch_options()}, clients{front_settings()} {}

  consensus::node_branches_options branch_options() {
    const auto& told = *parts.options;
    consensus::node_branches_options made;
    made.self = {told.cluster, told.id, parts.facts->incarnation};
    made.started = parts.facts->started;
    made.peers = parts.own ? parts.own->peers() : told.peers;
    made.tls = parts.tls;
    made.roles = parts.app->roles;
    made.roles.insert(made.roles.begin(), "kv");
    made.phase = [facts = parts.facts] { return phase_of(*facts); };
    made.core = replica_core();
    made.log = parts.data->log_path();
    made.machine = [this] {
      return with_registry(
          clients.make_machine(obstacle_to_extending(branches.board()), rules_of_members(branches.board())),
          [own = parts.own](const enrolment::node_registry& known) {
            if (own) own->apply(known);
          });
    };
    if (parts.own) {
      made.roles.emplace_back(registry_role);
      made.announced = to_string(told.address);
      made.has_chosen_voters = [this] { return has_chosen_voters(); };
    }
    for (const auto* role : {extended_store_role, third_rules_role})
      if (made.roles.size() < roles_max) made.roles.emplace_back(role);
    made.architecture = processor_architecture();
    made.prompt = true;
    made.lookout = lookout;
    made.states = parts.app->states;
    made.replace_after = told.replace_after;
    made.detector = {.interval = told.interval, .timeout = told.timeout, .kind = told.detector};
    if (parts.app->services) parts.app->services(made.services);
    // Of use only to what is placed by it.
    if (!parts.app->children) made.load.every = duration::zero();
    made.serves_at = [this] { return resp_for_others(); };
    made.on_serves_at = [serving = serving](std::uint32_t peer, const std::string& address) {
      serving->set(peer, address);
    };
    return made;
  }

  consensus::replica_options replica_core() const {
    const auto& told = *parts.options;
    auto core = consensus::core_of_member(told.id, told.voters, told.peers, *parts.data);
    core.accept_quorum = told.accept_quorum;
    core.priority = told.priority;
    core.interval = told.interval;
    core.timeout = told.leader_silence();
    core.lease = told.lease;
    core.snapshot_bytes = snapshot_bytes;
    core.cheap_snapshot_bytes = cheap_snapshot_bytes;
    return core;
  }

  kv::front_options front_settings() const {
    kv::front_options settings;
    settings.host = parts.options->resp.host;
    settings.port = parts.options->resp.port;
    settings.sessions = parts.options->sessions;
    settings.replica = branches.replica();
    settings.replica_takes_several = true;
    settings.node = parts.facts->id;
    settings.cluster = parts.facts->cluster;
    settings.version = BULWARK_VERSION;
    settings.address_of = [serving = serving](std::uint32_t node) { return serving->of(node); };
    settings.peers_up = [board = branches.board(), self = parts.options->id] {
      std::vector<std::uint32_t> all;
      if (const auto group = board->latest())
        for (const auto& [node, one] : group->nodes().all())
          if (node != self && one.state == member_state::up) all.push_back(node);
      return all;
    };
    settings.certificate = parts.options->resp_certificate;
    settings.key = parts.options->resp_key;
    if (parts.own) {
      const auto listener =
          client_tls{*parts.options}.listener_for(parts.own->file()->known, parts.facts->started);
      settings.host = listener.host;
      settings.certificate = listener.certificate;
      settings.key = listener.key;
    }
    settings.announced_host = own_host();
    settings.peers = [book = branches.peers()] {
      const auto known = book->latest();
      std::vector<std::uint32_t> numbers;
      for (const auto& [number, address] : known->addresses) numbers.push_back(number);
      return numbers;
    };
    settings.send_to_peer = [book = branches.peers()](std::uint32_t peer, std::string packet) {
      if (const auto link = book->link_to(peer))
        caf::anon_send(link, peer_packet{peer, lookout_channel, std::move(packet)});
    };
    // --insecure does not cover the addresses that the cluster's setting for client TLS opens.
    settings.guards_far_clients =
        !parts.options->insecure || (parts.own && is_loopback(parts.options->resp.host));
    if (const auto& locker = cluster::launcher_link::of_process().locker()) {
      settings.hand_port_over = [&locker](const std::vector<int>& sockets) { locker->deposit(sockets); };
      settings.take_port_over = [&locker] { return locker->take(); };
    }
    return settings;
  }

  control_options control_settings(const std::weak_ptr<impl>& weak) {
    control_options settings;
    settings.directory = parts.data->path();
    settings.facts = parts.facts;
    settings.node = parts.options->id;
    settings.root = [weak]() -> caf::actor {
      const auto strong = weak.lock();
      if (!strong) return {};
      const std::lock_guard guard{strong->root_mutex};
      return strong->root;
    };
    settings.replica = branches.replica();
    settings.heartbeats = branches.heartbeats();
    settings.speaker = branches.speaker();
    settings.board = branches.board();
    settings.names = branches.services();
    settings.events = parts.events;
    settings.resp = [this] { return resp(); };
    settings.connections = [this] { return clients.connections(); };
    settings.traffic = clients.traffic();
    settings.open_asks = open_asks;
    settings.drain = parts.drain;
    settings.has_chosen_voters = [this] { return has_chosen_voters(); };
    return settings;
  }

  child control_branch(const std::weak_ptr<impl>& weak) {
    return member_child("control", control, [this, weak](caf::actor_system& sys, const caf::actor&) {
      return spawn_control(sys, control_settings(weak));
    });
  }

  child collector_branch(const std::weak_ptr<impl>& weak) {
    return member_child("lookout", lookout, [this, weak](caf::actor_system& sys, const caf::actor&) {
      return spawn_status_collector(
          sys, {.node = control_settings(weak),
                .control = control,
                .peers = branches.peers(),
                .host = own_host(),
                .patience = std::clamp<duration>(parts.options->timeout, 300ms, 2s),
                .stop = [this] { end(false); },
                .offer_packet = std::bind_front(&kv::service::receive_from_peer, clients),
                .on_link = std::bind_front(&kv::service::peer_link_changed, clients)});
    });
  }

  bool has_chosen_voters() const { return parts.own && parts.own->applied().voters != 0; }

  /// A launcher would start again what ends by itself.
  void end(bool restarts) const {
    if (!cluster::launcher_link::of_process().exists()) {
      parts.facts->exit_code = restarts ? exit_to_restart : 0;
      return parts.drain();
    }
    const nlohmann::json order{
        {"do", restarts ? "restart" : "hold"}, {"node", parts.facts->id}, {"for_good", true}};
    std::thread{cluster::ask, cluster::control_question{parts.options->data / "..", order.dump()},
                std::chrono::minutes{1}}
        .detach();
  }

  /// Opens the port for administration, which keeps this until the process ends.
  std::vector<child> enrollment_branches(const std::shared_ptr<impl>& self) const {
    const auto& told = *parts.options;
    const enrollment_context shared{parts.own, &branches, parts.facts,
                                    [self](bool restarts) { self->end(restarts); }, clients};
    set_doorkeeper(*parts.tls, [own = parts.own](std::uint32_t node, const std::string& key) {
      return cluster::objection_to(own->file()->known, node, key);
    });
    parts.facts->admin = to_string(cluster::admin_address_of({0, to_string(told.address)}));
    open_slow_port({told.listen.host, static_cast<std::uint16_t>(told.listen.port + cluster::admin_above)},
                   [shared](cluster::unique_fd socket) { serve_admin(shared, std::move(socket)); });
    return {member_child("steward", {},
                         [shared](caf::actor_system& sys, const caf::actor&) {
                           return spawn_reconciler(sys, shared);
                         }),
            member_child("greeter", {}, [shared](caf::actor_system& sys, const caf::actor&) {
              return spawn_peer_discovery(sys, shared);
            })};
  }

  child clients_branch() {
    std::vector<child> workers;
    for (std::size_t i = 1; i <= parts.options->sessions; ++i)
      workers.push_back(member_child("session" + std::to_string(i), {}, clients.session_child(i)));
    const auto sessions =
        supervisor_child(member_tree("sessions", restart_strategy::one_for_one, std::move(workers)));
    const auto front = member_child("front", {}, clients.front_child());
    return supervisor_child(member_tree("clients", restart_strategy::rest_for_one, {sessions, front}));
  }

  std::string resp() const { return to_string(endpoint{clients.listener().host, clients.port()}); }

  /// Nobody can be sent to "all addresses".
  std::string resp_for_others() const {
    if (!is_wildcard(clients.listener().host)) return resp();
    return to_string(endpoint{own_host(), clients.port()});
  }

  std::string own_host() const {
    const auto& told = *parts.options;
    return told.address.host.empty() ? told.listen.host : told.address.host;
  }

  caf::actor_system& system;
  node_parts parts;
  const std::shared_ptr<serving_addresses> serving = std::make_shared<serving_addresses>();
  const std::shared_ptr<std::atomic<std::size_t>> open_asks = std::make_shared<std::atomic<std::size_t>>(0);
  const caf::actor control = make_stable_ref(system, {.name = "control", .hold_max = 256});
  const caf::actor lookout = make_stable_ref(system, {.name = "lookout", .hold_max = 256});
  consensus::node_branches branches;
  kv::service clients;
  std::mutex root_mutex;
  caf::actor root;
};

node_tree::node_tree(caf::actor_system& system, node_parts parts)
    : impl_{std::make_shared<impl>(system, std::move(parts))} {
  auto& node = *impl_;
  const auto& listen = node.parts.options->listen;
  const auto port = node.branches.listen(listen.host, listen.port);
  node.parts.facts->listen = to_string(endpoint{listen.host, port});
  auto root = member_tree("root", restart_strategy::one_for_one, node.branches.children(),
                          consensus::told_to(node.branches.status(), node.parts.sink));
  root.children.push_back(node.control_branch(impl_));
  root.children.push_back(node.collector_branch(impl_));
  if (const auto& told = *node.parts.options; told.monitor) {
    const auto chosen =
        open_monitor_port({*told.monitor, told.data, node.parts.facts->id, node.own_host(), node.lookout,
                           node.branches.peers(), told.insecure, told.monitor_allowed_hosts});
    node.parts.facts->monitor = to_string(endpoint{told.monitor->host, chosen});
  }
  if (node.parts.own) std::ranges::move(node.enrollment_branches(impl_), std::back_inserter(root.children));
  root.children.push_back(node.clients_branch());
  if (const auto& app = *node.parts.app; app.children)
    root.children.push_back(supervisor_child(
        {.name = "app", .flags = app.flags, .children = app.children(node.branches.services())}));
  root.parent = node.parts.parent;
  const std::lock_guard guard{node.root_mutex};
  node.root = spawn_supervisor(system, std::move(root));
}

node_tree::~node_tree() {
  const std::lock_guard guard{impl_->root_mutex};
  impl_->root = nullptr;
}

const caf::actor& node_tree::root() const { return impl_->root; }
const services& node_tree::services() const { return impl_->branches.services(); }
std::string node_tree::resp() const { return impl_->resp(); }
void node_tree::leave(duration patience) {
  if (impl_->parts.app->children) {
    caf::scoped_actor self{impl_->system};
    self->request(impl_->root, app_stop_patience, terminate_child{"app"})
        .receive([](caf::ok_atom) {}, [](const caf::error&) {});  // then it is stopped with the tree
  }
  impl_->branches.leave(patience);
}
void node_tree::hand_leadership_over() {
  const auto& options = *impl_->parts.options;
  const duration one_try = options.interval + options.timeout + 200ms;
  consensus::hand_leadership_over(impl_->system, impl_->branches.replica(),
                                  std::max<duration>(one_try, options.drain / 2));
}
void node_tree::drain_clients() { impl_->clients.drain(); }
bool node_tree::is_asked() const { return *impl_->open_asks > 0; }
void node_tree::drain_services() { impl_->branches.services().withdraw_all(); }
bool node_tree::has_successor() const { return impl_->branches.has_successor(); }
bool node_tree::is_relieved() const { return !impl_->parts.app->children || impl_->branches.is_relieved(); }
std::size_t node_tree::connections() const { return impl_->clients.connections(); }

}  // namespace bulwark::node

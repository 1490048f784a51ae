// SPDX-License-Identifier: BSD-3-Clause
#include "node_assembly.hpp"

#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "bulwark/supervision/messages.hpp"
#include "identity_guard.hpp"
#include "member_children.hpp"

namespace bulwark::consensus {

namespace {

constexpr std::size_t node_ref_hold_max = 65536;

/// At most this many packets are buffered while a link restarts. The limit is low because packets may be
/// large and consensus tolerates their loss.
constexpr std::size_t packets_held_max = 64;

/// Builds the list for `peers`. A peer that is also in `previous` keeps its link and its last-heard time.
peer_list make_peer_list(caf::actor_system& system, const std::map<std::uint32_t, peer_address>& peers,
                         const peer_list& previous) {
  peer_list list{.addresses = peers};
  for (const auto& [peer, address] : peers) {
    const bool is_known = previous.links.contains(peer);
    list.links[peer] = is_known
                           ? previous.links.at(peer)
                           : make_stable_ref(system, {.name = link_name(peer), .hold_max = packets_held_max});
    list.heard[peer] = is_known ? previous.heard.at(peer) : std::make_shared<last_heard>();
  }
  return list;
}

/// Blocks until the link has stopped, except in a test cluster, whose only thread must keep running.
void stop_link(const caf::actor& branch, std::uint32_t peer, const std::function<void()>& on_stopped) {
  constexpr std::chrono::seconds timeout{10};
  const terminate_child request{link_name(peer)};
  const auto on_reply = [on_stopped](caf::ok_atom) { on_stopped(); };
  const auto on_error = [on_stopped](const caf::error&) { on_stopped(); };
  if (is_simulated()) {
    const auto send_request = [=](caf::event_based_actor* self, const caf::actor& receiver) {
      self->request(receiver, timeout, request).then(on_reply, on_error);
    };
    branch->home_system().spawn(send_request, branch);
    return;
  }
  caf::scoped_actor self{branch->home_system()};
  self->request(branch, timeout, request).receive(on_reply, on_error);
}

}  // namespace

node_assembly::node_assembly(caf::actor_system& system, node_identity self,
                             const std::map<std::uint32_t, peer_address>& peers,
                             std::shared_ptr<tls_endpoint> tls, const std::filesystem::path& log_directory,
                             std::string architecture)
    : system_{system},
      directory_{std::make_shared<peer_directory>(make_peer_list(system, peers, {}))},
      connector_options_{
          .self = std::move(self), .addresses = {}, .links = {}, .tls = std::move(tls), .book = directory_} {
  if (!log_directory.empty()) disk_ = disk_identity_store::open(log_directory);
  // The guard has a thread of its own, and simulated disks cannot be copied.
  if (disk_ && !is_simulated())
    guard_ = std::make_shared<identity_guard>(connector_options_.self, disk_, log_directory,
                                              std::move(architecture));
  connector_options_.guard = guard_;
}

node_assembly::~node_assembly() { close_listener(); }

caf::actor node_assembly::make_ref(std::string name) const {
  return make_stable_ref(system_, {.name = std::move(name), .hold_max = node_ref_hold_max});
}

std::uint16_t node_assembly::listen(const peer_address& address) const {
  return open_door(system_, connector_, address.host, address.port, connector_options_.tls);
}

void node_assembly::close_listener() const {
  close(connector_, caf::exit_reason::normal);
  if (guard_) guard_->stop();
}

child node_assembly::links_child(const std::array<caf::actor, link_channels>& subscribers,
                                 const caf::actor& gateway) const {
  const auto current_branch = [connector = connector_, base_options = connector_options_, subscribers,
                               gateway] {
    auto options = base_options;
    const auto peers = options.book->latest();
    options.links = peers->links;
    return links_branch(connector, std::move(options), subscribers, gateway, peers->heard);
  };
  auto branch = current_branch();
  branch.ref = links_;
  branch.start = [current_branch](caf::actor_system& system, const caf::actor& parent) {
    return current_branch().start(system, parent);
  };
  branch.gone = [current_branch](bool is_permanent) { current_branch().gone(is_permanent); };
  return branch;
}

void node_assembly::set_peers(const std::map<std::uint32_t, peer_address>& wanted,
                              const std::array<caf::actor, link_channels>& subscribers,
                              const caf::actor& gateway) const {
  const auto previous = directory_->latest();
  if (previous->addresses == wanted) return;
  const auto next = make_peer_list(system_, wanted, *previous);
  directory_->set(next);
  caf::anon_send(connector_, peers_changed{});
  // These requests fail only if the branch restarts, and then it reads the peers from the directory.
  for (const auto& [peer, link] : next.links)
    if (!previous->links.contains(peer))
      caf::anon_send(links_, start_child{link_child({.self = connector_options_.self,
                                                     .peer = peer,
                                                     .connector = connector_,
                                                     .subscribers = subscribers,
                                                     .envoy = gateway,
                                                     .heard = next.heard.at(peer),
                                                     .guard = guard_},
                                                    link)});
  for (const auto& [peer, link] : previous->links) {
    if (wanted.contains(peer)) continue;
    stop_link(links_, peer, [branch = links_, peer = peer, link = link, subscribers, gateway] {
      caf::anon_send(branch, delete_child{link_name(peer)});
      close(link, caf::exit_reason::normal);
      for (const auto& subscriber : subscribers) caf::anon_send(subscriber, peer_link_state{peer, false});
      caf::anon_send(gateway, peer_link_state{peer, false});
    });
  }
}

child node_assembly::consensus_child(const caf::actor& replica, const std::filesystem::path& log_directory,
                                     replica_actor_options settings,
                                     const std::vector<child>& proxies) const {
  for (const auto& [peer, ref] : links()) settings.links.emplace(node_id{peer}, ref);
  settings.book = directory_;
  settings.disk = disk_;
  auto children =
      replica_children(log_, replica, log_directory, connector_options_.self.cluster, std::move(settings));
  children.insert(children.end(), proxies.begin(), proxies.end());
  return supervisor_child(member_tree("consensus", restart_strategy::rest_for_one, std::move(children)));
}

}  // namespace bulwark::consensus

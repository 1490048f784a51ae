// SPDX-License-Identifier: BSD-3-Clause
#include "node_assembly.hpp"

#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "bulwark/supervision/messages.hpp"
#include "identity_guard.hpp"
#include "member_children.hpp"

namespace bulwark::consensus {

namespace {

constexpr std::size_t part_mail_max = 65536;

/// For a link that is being restarted. Few, since they may be large, and consensus does well without them.
constexpr std::size_t packets_held_max = 64;

/// Those that were there before keep what they have.
peer_list list_of(caf::actor_system& system, const std::map<std::uint32_t, peer_address>& peers,
                  const peer_list& before) {
  peer_list made{.addresses = peers};
  for (const auto& [peer, where] : peers) {
    const bool is_known = before.links.contains(peer);
    made.links[peer] = is_known
                           ? before.links.at(peer)
                           : make_stable_ref(system, {.name = link_name(peer), .hold_max = packets_held_max});
    made.heard[peer] = is_known ? before.heard.at(peer) : std::make_shared<last_heard>();
  }
  return made;
}

}  // namespace

node_assembly::node_assembly(caf::actor_system& system, node_identity self,
                             const std::map<std::uint32_t, peer_address>& peers,
                             std::shared_ptr<tls_endpoint> tls, const std::filesystem::path& log_directory,
                             std::string architecture)
    : system_{system},
      book_{std::make_shared<peer_directory>(list_of(system, peers, {}))},
      dialling_{.self = std::move(self), .addresses = {}, .links = {}, .tls = std::move(tls), .book = book_} {
  if (!log_directory.empty()) disk_ = disk_identity_store::open(log_directory);
  if (disk_)
    guard_ = std::make_shared<identity_guard>(dialling_.self, disk_, log_directory, std::move(architecture));
  dialling_.guard = guard_;
}

node_assembly::~node_assembly() { close_door(); }

caf::actor node_assembly::make_ref(std::string name) const {
  return make_stable_ref(system_, {.name = std::move(name), .hold_max = part_mail_max});
}

std::uint16_t node_assembly::listen(const peer_address& at) const {
  return open_door(system_, connector_, at.host, at.port, dialling_.tls);
}

void node_assembly::close_door() const {
  close(connector_, caf::exit_reason::normal);
  if (guard_) guard_->stop();
}

child node_assembly::links_child(const std::array<caf::actor, link_channels>& subscribers,
                                 const caf::actor& envoy) const {
  const auto as_of_now = [connector = connector_, dialling = dialling_, subscribers, envoy] {
    auto with = dialling;
    const auto known = with.book->latest();
    with.links = known->links;
    return links_branch(connector, std::move(with), subscribers, envoy, known->heard);
  };
  auto branch = as_of_now();
  branch.ref = links_;
  branch.start = [as_of_now](caf::actor_system& system, const caf::actor& above) {
    return as_of_now().start(system, above);
  };
  branch.gone = [as_of_now](bool for_good) { as_of_now().gone(for_good); };
  return branch;
}

void node_assembly::set_peers(const std::map<std::uint32_t, peer_address>& wanted,
                              const std::array<caf::actor, link_channels>& subscribers,
                              const caf::actor& envoy) const {
  const auto before = book_->latest();
  if (before->addresses == wanted) return;
  const auto next = list_of(system_, wanted, *before);
  book_->set(next);
  caf::anon_send(connector_, peers_changed{});
  // Orders fail only if the branch restarts, and then it goes by the book.
  for (const auto& [peer, link] : next.links)
    if (!before->links.contains(peer))
      caf::anon_send(links_, start_child{link_child({.self = dialling_.self,
                                                     .peer = peer,
                                                     .connector = connector_,
                                                     .subscribers = subscribers,
                                                     .envoy = envoy,
                                                     .heard = next.heard.at(peer),
                                                     .guard = guard_},
                                                    link)});
  for (const auto& [peer, link] : before->links) {
    if (wanted.contains(peer)) continue;
    caf::scoped_actor self{system_};
    self->request(links_, std::chrono::seconds{10}, terminate_child{link_name(peer)})
        .receive([](caf::ok_atom) {}, [](const caf::error&) {});
    caf::anon_send(links_, delete_child{link_name(peer)});
    close(link, caf::exit_reason::normal);
    for (const auto& one : subscribers) caf::anon_send(one, peer_link_state{peer, false});
    caf::anon_send(envoy, peer_link_state{peer, false});
  }
}

child node_assembly::consensus_child(const caf::actor& replica, const std::filesystem::path& log_directory,
                                     replica_actor_options settings, const std::vector<child>& fronts) const {
  for (const auto& [peer, ref] : links()) settings.links.emplace(node_id{peer}, ref);
  settings.book = book_;
  settings.disk = disk_;
  auto children = replica_children(log_, replica, log_directory, dialling_.self.cluster, std::move(settings));
  children.insert(children.end(), fronts.begin(), fronts.end());
  return supervisor_child(member_tree("consensus", restart_strategy::rest_for_one, std::move(children)));
}

}  // namespace bulwark::consensus

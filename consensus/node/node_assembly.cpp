// SPDX-License-Identifier: BSD-3-Clause
#include "node_assembly.hpp"

#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/group_member.hpp"

namespace bulwark::consensus {

namespace {

constexpr std::size_t part_mail_max = 65536;

/// For a link that is being restarted. Few, since they may be large, and consensus does well without them.
constexpr std::size_t packets_held_max = 64;

}  // namespace

node_assembly::node_assembly(caf::actor_system& system, node_identity self,
                             std::map<std::uint32_t, peer_address> peers, std::shared_ptr<tls_endpoint> tls)
    : system_{system}, dialling_{.self = std::move(self), .addresses = std::move(peers), .links = {}} {
  dialling_.tls = std::move(tls);
  for (const auto& [peer, where] : dialling_.addresses)
    dialling_.links[peer] =
        make_stable_ref(system, {.name = "link-n" + std::to_string(peer), .hold_max = packets_held_max});
}

caf::actor node_assembly::make_ref(std::string name) const {
  return make_stable_ref(system_, {.name = std::move(name), .hold_max = part_mail_max});
}

std::uint16_t node_assembly::listen(const peer_address& at) const {
  return open_door(system_, connector_, at.host, at.port, dialling_.tls);
}

void node_assembly::close_door() const { close(connector_, caf::exit_reason::normal); }

child node_assembly::links_child(std::array<caf::actor, link_channels> subscribers, const caf::actor& envoy,
                                 const hearings& heard) const {
  return links_branch(connector_, dialling_, std::move(subscribers), envoy, heard);
}

child node_assembly::consensus_child(const caf::actor& replica, const std::filesystem::path& log_directory,
                                     replica_actor_options settings, const std::vector<child>& fronts) const {
  for (const auto& [peer, ref] : links()) settings.links.emplace(node_id{peer}, ref);
  auto children = replica_children(log_, replica, log_directory, dialling_.self.cluster, std::move(settings));
  children.insert(children.end(), fronts.begin(), fronts.end());
  return supervisor_child(member_tree("consensus", restart_strategy::rest_for_one, std::move(children)));
}

}  // namespace bulwark::consensus

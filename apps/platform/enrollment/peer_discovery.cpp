// SPDX-License-Identifier: BSD-3-Clause
#include <caf/all.hpp>
#include <set>
#include <thread>

#include "admin/json_fields.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/supervision/heartbeat_monitor.hpp"
#include "enrollment_context.hpp"

namespace bulwark::node {

namespace {

constexpr std::chrono::milliseconds discovery_timeout{1000};

/// `node` is the node that is expected at the address, or 0 for any. Failures are ignored, because the
/// exchange is retried and the link logs that the node is unreachable.
void exchange_registries(local_registry& registry, const peer_address& admin_address,
                         std::uint32_t node) try {
  const auto file = registry.file();
  auto connection =
      cluster::dial_node(admin_address, *file, registry.options().data, node, discovery_timeout);
  connection.send(nlohmann::json{{"ask", {{"do", "greet"}, {"known", file->known}}}}.dump(),
                  discovery_timeout);
  const auto response = cluster::parse_object(connection.receive(3 * discovery_timeout));
  if (response.contains("known")) registry.merge(response.at("known").get<enrolment::node_registry>());
  if (cluster::refusal_in(response) == access_denied && !registry.note_rejected())
    complain("turned away", to_string(admin_address) +
                                " rejects this node: the node was retired, or its certificate is not valid");
} catch (const std::exception&) {
}

/// This actor runs in its own thread. It backs off while the same nodes stay unreachable.
class peer_discovery final : public system_actor {
 public:
  peer_discovery(caf::actor_config& config, enrollment_context context)
      : system_actor{config}, context_{std::move(context)} {}

  const char* name() const override { return "bulwark.discovery"; }

  caf::behavior make_behavior() override {
    send(this, caf::tick_atom_v);
    return {[this](caf::tick_atom) {
      const auto schedule_tick = [this] {
        delayed_send(this, std::chrono::milliseconds{250}, caf::tick_atom_v);
      };
      request(context_.branches->heartbeats(), std::chrono::seconds{3}, get_peers{})
          .then(
              [this, schedule_tick](const peer_table& table) {
                contact_missing_peers(table);
                schedule_tick();
              },
              [schedule_tick](const caf::error&) { schedule_tick(); });
    }};
  }

 private:
  void contact_missing_peers(const peer_table& table) {
    std::set<std::uint32_t> missing;
    for (const auto& entry : table.peers)
      if (entry.state != "connected" && (entry.state != "up" || entry.incarnation == 0))
        missing.insert(entry.peer);
    if (std::exchange(missing_, missing) != missing) {
      backoff_ = {};
      next_attempt_ = {};
    }
    if (missing.empty() || clock().now() < next_attempt_) return;
    const auto file = context_.registry->file();
    std::vector<std::jthread> threads;
    for (const auto node : missing)
      if (file->known.nodes.contains(node))
        threads.emplace_back(exchange_registries, std::ref(*context_.registry),
                             cluster::admin_address_of(file->known.nodes.at(node).at), node);
    for (const auto& seed : context_.registry->options().join)
      for (const auto& admin_address : cluster::each_address_of(seed))
        threads.emplace_back(exchange_registries, std::ref(*context_.registry), admin_address, 0);
    threads.clear();
    backoff_ = std::min<duration>(backoff_ + std::chrono::milliseconds{100}, std::chrono::seconds{5});
    next_attempt_ = clock().now() + backoff_;
  }

  const enrollment_context context_;
  std::set<std::uint32_t> missing_;
  duration backoff_{};
  instant next_attempt_{};
};

}  // namespace

caf::actor spawn_peer_discovery(caf::actor_system& system, enrollment_context context) {
  return system.spawn<peer_discovery, caf::detached>(std::move(context));
}

}  // namespace bulwark::node

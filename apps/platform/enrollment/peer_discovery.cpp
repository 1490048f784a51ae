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

constexpr std::chrono::milliseconds greeting_limit{1000};

/// `node`: who is expected there; 0 for any. Whoever does not answer is tried again, and its link says so in
/// the log.
void greet(local_registry& own, const peer_address& door, std::uint32_t node) try {
  const auto file = own.file();
  auto line = cluster::dial_node(door, *file, own.options().data, node, greeting_limit);
  line.send(nlohmann::json{{"ask", {{"do", "greet"}, {"known", file->known}}}}.dump(), greeting_limit);
  const auto told = cluster::parse_object(line.receive(3 * greeting_limit));
  if (told.contains("known")) own.hear(told.at("known").get<enrolment::node_registry>());
  if (cluster::refusal_in(told) == not_let_in && !own.note_turned_away())
    complain("turned away",
             to_string(door) + " does not let this node in: it was retired, or its certificate is at fault");
} catch (const std::exception&) {
}

/// Has a thread of its own. It waits ever longer while the same nodes are missed.
class greeter final : public system_actor {
 public:
  greeter(caf::actor_config& config, enrollment_context parts)
      : system_actor{config}, parts_{std::move(parts)} {}

  const char* name() const override { return "bulwark.greeter"; }

  caf::behavior make_behavior() override {
    send(this, caf::tick_atom_v);
    return {[this](caf::tick_atom) {
      const auto again = [this] { delayed_send(this, std::chrono::milliseconds{250}, caf::tick_atom_v); };
      request(parts_.branches->heartbeats(), std::chrono::seconds{3}, get_peers{})
          .then([this, again](const peer_table& table) { look(table), again(); },
                [again](const caf::error&) { again(); });
    }};
  }

 private:
  void look(const peer_table& table) {
    std::set<std::uint32_t> missed;
    for (const auto& one : table.peers)
      if (one.state != "connected" && (one.state != "up" || one.incarnation == 0)) missed.insert(one.peer);
    if (std::exchange(missed_, missed) != missed) pause_ = {}, next_ = {};
    if (missed.empty() || clock().now() < next_) return;
    const auto file = parts_.own->file();
    std::vector<std::jthread> all;
    for (const auto node : missed)
      if (file->known.nodes.contains(node))
        all.emplace_back(greet, std::ref(*parts_.own),
                         cluster::admin_address_of(file->known.nodes.at(node).at), node);
    for (const auto& named : parts_.own->options().join)
      for (const auto& door : cluster::each_address_of(named))
        all.emplace_back(greet, std::ref(*parts_.own), door, 0);
    all.clear();
    pause_ = std::min<duration>(pause_ + std::chrono::milliseconds{100}, std::chrono::seconds{5});
    next_ = clock().now() + pause_;
  }

  const enrollment_context parts_;
  std::set<std::uint32_t> missed_;
  duration pause_{};
  instant next_{};
};

}  // namespace

caf::actor spawn_peer_discovery(caf::actor_system& system, enrollment_context parts) {
  return system.spawn<greeter, caf::detached>(std::move(parts));
}

}  // namespace bulwark::node

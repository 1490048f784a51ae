// SPDX-License-Identifier: BSD-3-Clause
#include "store_service.hpp"

#include <spdlog/spdlog.h>
#include <caf/all.hpp>
#include <chrono>
#include <utility>
#include <vector>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/peer_directory.hpp"
#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/consensus/data_directory.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "bulwark/kv/front.hpp"
#include "bulwark/kv/lua_engine.hpp"
#include "bulwark/node/run_node.hpp"
#include "enrollment/client_tls.hpp"
#include "enrollment/local_registry.hpp"
#include "saved_store.hpp"
#include "serving_addresses.hpp"
#include "store_upgrade.hpp"

namespace bulwark::node {

namespace {

/// An earlier release would skip the typed batches in the log, and then serve a store without those writes.
void refuse_earlier_releases(const std::filesystem::path& directory) try {
  consensus::data_directory::raise_format(directory);
} catch (const std::exception& problem) {
  spdlog::warn("cannot record in {} that earlier releases must not open it: {}", directory.string(),
               problem.what());
}

kv::front_options front_settings(const primary_service_context& node,
                                 const std::shared_ptr<serving_addresses>& peer_addresses) {
  kv::front_options settings;
  settings.host = node.options.resp.host;
  settings.port = node.options.resp.port;
  settings.sessions = node.options.sessions;
  settings.replica = node.branches.replica();
  settings.replica_takes_several = true;
  settings.node = node.facts.id;
  settings.cluster = node.facts.cluster;
  settings.version = BULWARK_VERSION;
  settings.address_of = [peer_addresses](std::uint32_t peer) { return peer_addresses->of(peer); };
  settings.peers_up = [board = node.branches.board(), self = node.options.id] {
    std::vector<std::uint32_t> peers;
    if (const auto group = board->latest())
      for (const auto& [peer, entry] : group->nodes().all())
        if (peer != self && entry.state == member_state::up) peers.push_back(peer);
    return peers;
  };
  settings.certificate = node.options.resp_certificate;
  settings.key = node.options.resp_key;
  if (node.registry) {
    const auto listener =
        client_tls{node.options}.listener_for(node.registry->file()->known, node.facts.started);
    settings.host = listener.host;
    settings.certificate = listener.certificate;
    settings.key = listener.key;
  }
  settings.announced_host = node.host;
  settings.on_typed = [directory = node.options.data] { refuse_earlier_releases(directory); };
  settings.peers = [directory = node.branches.peers()] {
    const auto known = directory->latest();
    std::vector<std::uint32_t> numbers;
    for (const auto& [number, address] : known->addresses) numbers.push_back(number);
    return numbers;
  };
  settings.send_to_peer = [directory = node.branches.peers()](std::uint32_t peer, std::string packet) {
    if (const auto link = directory->link_to(peer))
      caf::anon_send(link, peer_packet{peer, lookout_channel, std::move(packet)});
  };
  // --insecure does not cover the addresses that the cluster's setting for client TLS opens.
  settings.guards_far_clients =
      !node.options.insecure || (node.registry && is_loopback(node.options.resp.host));
  if (const auto& locker = cluster::launcher_link::of_process().locker()) {
    settings.hand_port_over = [&locker](const std::vector<int>& sockets) { locker->deposit(sockets); };
    settings.take_port_over = [&locker] { return locker->take(); };
  }
  return settings;
}

class store_service final : public primary_service {
 public:
  explicit store_service(const primary_service_context& node)
      : host_{node.host},
        sessions_{node.options.sessions},
        members_{node.branches.board()},
        store_{front_settings(node, peer_addresses_)} {}

  std::unique_ptr<consensus::state_machine> make_machine() const override {
    return store_.make_machine(extension_blocker(members_, extended_store_role), rules_of_members(members_),
                               extension_blocker(members_, typed_store_role));
  }

  consensus::bytes forget_answers_command() const override { return store_.forget_answers_command(); }

  std::vector<child> children() const override {
    using consensus::member_child;
    using consensus::member_tree;
    std::vector<child> workers;
    for (std::size_t i = 1; i <= sessions_; ++i)
      workers.push_back(member_child("session" + std::to_string(i), {}, store_.session_child(i)));
    const auto sessions =
        supervisor_child(member_tree("sessions", restart_strategy::one_for_one, std::move(workers)));
    const auto front = member_child("front", {}, store_.front_child());
    return {supervisor_child(member_tree("clients", restart_strategy::rest_for_one, {sessions, front}))};
  }

  std::optional<client_listener> listener() const override {
    const auto current = store_.listener();
    return client_listener{current.host, current.certificate, current.key};
  }

  void set_listener(const client_listener& settings) override {
    store_.set_listener({settings.host, settings.certificate, settings.key});
  }

  std::uint16_t port() const override { return store_.port(); }
  std::string address() const override { return to_string(endpoint{store_.listener().host, port()}); }

  std::string announced_address() const override {
    return is_wildcard(store_.listener().host) ? to_string(endpoint{host_, port()}) : address();
  }

  std::size_t connections() const override { return store_.connections(); }
  void drain() override { store_.drain(); }

  void add_status(nlohmann::json& status) const override {
    using nlohmann::json;
    const auto total = store_.traffic()->total();
    const auto last = store_.traffic()->latest();
    const auto requests = static_cast<double>(last.waits.requests());
    status["store"] = {{"commands", total.commands},
                       {"commands_a_second", last.commands_a_second()},
                       {"wait_ms", requests > 0 ? json(1000 * last.waits.seconds / requests) : json()},
                       {"bounds", kv::wait_counts::bounds},
                       {"counts", total.waits.counts},
                       {"sum", total.waits.seconds}};
  }

  nlohmann::json samples_after(std::uint64_t number, instant now) const override {
    constexpr std::chrono::milliseconds millisecond{1};
    auto samples = nlohmann::json::array();
    for (const auto& sample : store_.traffic()->samples_after(number)) {
      std::vector waits(sample.waits.counts.begin(), sample.waits.counts.end());
      while (!waits.empty() && waits.back() == 0) waits.pop_back();
      samples.push_back({{"number", sample.number},
                         {"ago_ms", (now - sample.end) / millisecond},
                         {"ms", sample.length / millisecond},
                         {"commands", sample.commands},
                         {"waits", waits}});
    }
    return samples;
  }

  std::vector<double> latency_bounds() const override {
    return {kv::wait_counts::bounds.begin(), kv::wait_counts::bounds.end()};
  }

  void set_peer_address(std::uint32_t peer, const std::string& announced) override {
    peer_addresses_->set(peer, announced);
  }

  bool receive_from_peer(std::uint32_t peer, std::string_view packet) override {
    return store_.receive_from_peer(peer, packet);
  }

  void peer_link_changed(std::uint32_t peer, bool is_up) override { store_.peer_link_changed(peer, is_up); }

 private:
  const std::string host_;
  const std::size_t sessions_;
  const std::shared_ptr<consensus::member_board> members_;
  const std::shared_ptr<serving_addresses> peer_addresses_ = std::make_shared<serving_addresses>();
  kv::service store_;
};

}  // namespace

primary_service_factory store_service_factory() {
  auto store = cluster::key_value_store();
  store.make_replay_machine = [](const std::shared_ptr<consensus::member_board>& members) {
    kv::machine_surroundings surroundings;
    surroundings.scripts = kv::make_lua_engine();
    surroundings.obstacle = extension_blocker(members, extended_store_role);
    surroundings.rules = rules_of_members(members);
    surroundings.obstacle_to_types = extension_blocker(members, typed_store_role);
    return std::make_unique<kv::machine>(kv::machine::observer{}, std::move(surroundings));
  };
  store.raise_revision = [](consensus::state_machine& machine,
                            const std::function<std::uint64_t(std::uint64_t)>& raised) {
    // A program without the store can open the data only while the store has never been written.
    if (auto& keys = static_cast<kv::machine&>(machine); keys.totals().revision > 0)
      keys.raise_revision(raised(keys.totals().revision));
  };
  return {[](const primary_service_context& node) { return std::make_shared<store_service>(node); },
          std::move(store)};
}

}  // namespace bulwark::node

int bulwark::run_node(int argc, char** argv, const application& app) {
  return node::run_node_with(node::store_service_factory(), argc, argv, app);
}

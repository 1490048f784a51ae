// SPDX-License-Identifier: BSD-3-Clause
// Each node answers like a Sentinel and like a node of Redis Cluster, so that clients with either discovery
// protocol find an available node.
#include <algorithm>
#include <vector>

#include "local_call.hpp"
#include "src/commands/rows.hpp"

namespace bulwark::kv {

namespace {

constexpr std::int64_t last_slot = 16383;

/// Sentinel examples use this master name. It is offered in addition to the cluster's name.
constexpr std::string_view usual_master = "mymaster";

/// Nodes publish only these events. node-redis reacts only to the second.
constexpr auto sentinel_events = std::to_array<std::string_view>({"+switch-master", "+sdown"});

/// Returns the announced host, or else the address at which the client reached the node.
resp_address own_address(const client_record& client, const server_view& server) {
  if (!client.announced_host.empty()) return {client.announced_host, server.facts().port};
  auto host = client.local_address.substr(0, client.local_address.rfind(':'));
  std::erase_if(host, [](char character) { return character == '[' || character == ']'; });
  return {host, server.facts().port};
}

struct topology_node {
  std::string id;  ///< It has 40 digits, as clients expect.
  resp_address address;
  bool is_own;
};

/// Returns the nodes that are up, starting with the node to which clients are sent.
std::vector<topology_node> topology_of(const local_call& call) {
  const auto id_of = [](std::string_view number) {
    return std::string(40 - number.size(), '0').append(number);
  };
  std::vector<topology_node> nodes{
      {id_of(call.server.facts().node.substr(1, 40)), own_address(call.client, call.server), true}};
  for (const auto node : call.server.peers_up())
    if (const auto address = call.server.address_of(node))
      nodes.push_back({id_of(std::to_string(node)), *address, false});
  const auto first = address_for(call.client, call.server, call.status);
  std::stable_partition(nodes.begin(), nodes.end(),
                        [&](const topology_node& node) { return node.address == first; });
  return nodes;
}

using instance_fields = std::vector<std::pair<std::string_view, std::string>>;

/// Clients parse all fields of a real Sentinel. Those that measure its own probes are constant here.
void describe_instance(const topology_node& node, std::string_view name, const std::string& role,
                       const instance_fields& role_fields, reply_builder& reply) {
  instance_fields fields{{"name", std::string{name}},
                         {"ip", node.address.host},
                         {"port", std::to_string(node.address.port)},
                         {"runid", node.id},
                         {"flags", role},
                         {"role-reported", role},
                         {"master-link-status", "ok"},
                         {"link-refcount", "1"},
                         {"down-after-milliseconds", "1000"},
                         {"quorum", "1"}};
  for (const auto* counter : {"config-epoch", "link-pending-commands", "last-ping-sent", "last-ok-ping-reply",
                              "last-ping-reply", "info-refresh", "role-reported-time"})
    fields.emplace_back(counter, "0");
  fields.insert(fields.end(), role_fields.begin(), role_fields.end());
  reply.map(fields.size());
  for (const auto& [key, value] : fields) {
    reply.bulk(key);
    reply.bulk(value);
  }
}

void master_address(local_call& call, arguments_view, reply_builder& reply) {
  const auto address = topology_of(call).front().address;
  reply.array(2);
  reply.bulk(address.host);
  reply.bulk(std::to_string(address.port));
}

void master(local_call& call, arguments_view arguments, reply_builder& reply) {
  const auto nodes = topology_of(call);
  const auto others = std::to_string(nodes.size() - 1);
  describe_instance(nodes.front(), arguments[0], "master",
                    {{"num-slaves", others},
                     {"num-other-sentinels", others},
                     {"failover-timeout", "5000"},
                     {"parallel-syncs", "1"}},
                    reply);
}

std::vector<std::string> master_names(const server_view& server) {
  std::vector<std::string> names{std::string{usual_master}};
  if (server.facts().cluster != usual_master) names.push_back(server.facts().cluster);
  return names;
}

void masters(local_call& call, arguments_view, reply_builder& reply) {
  const auto names = master_names(call.server);
  reply.array(names.size());
  for (const std::string_view name : names) master(call, {&name, 1}, reply);
}

template <bool AsSentinels>
void other_instances(local_call& call, arguments_view, reply_builder& reply) {
  const auto nodes = topology_of(call);
  instance_fields fields{{"num-slaves", "0"}, {"num-other-sentinels", "0"}};
  if (AsSentinels)
    fields.insert(fields.end(),
                  {{"last-hello-message", "0"}, {"voted-leader", "?"}, {"voted-leader-epoch", "0"}});
  else
    fields.insert(fields.end(), {{"master-host", nodes.front().address.host},
                                 {"master-port", std::to_string(nodes.front().address.port)},
                                 {"master-link-down-time", "0"},
                                 {"slave-priority", "100"},
                                 {"slave-repl-offset", "0"},
                                 {"replica-announced", "1"}});
  reply.array(nodes.size() - 1);
  for (const auto& node : nodes)
    if (AsSentinels ? !node.is_own : &node != &nodes.front())
      describe_instance(node, node.address.host + ':' + std::to_string(node.address.port),
                        AsSentinels ? "sentinel" : "slave", fields, reply);
}

void check_quorum(local_call& call, arguments_view, reply_builder& reply) {
  const auto usable = std::to_string(topology_of(call).size()) + " usable Sentinels.";
  if (!call.status || !call.status->quorum)
    return reply.error("NOQUORUM " + usable + " This node reaches no majority");
  reply.status("OK " + usable + " This node reaches a majority");
}

/// Computes the CRC-16/XMODEM of the key, or of its hash tag.
void key_slot(local_call&, arguments_view arguments, reply_builder& reply) {
  auto key = arguments[0];
  const auto open = key.find('{');
  if (const auto close = key.find('}', open); close != std::string_view::npos && close > open + 1)
    key = key.substr(open + 1, close - open - 1);
  std::uint32_t crc = 0;
  for (const char byte : key) {
    crc ^= std::uint32_t{static_cast<unsigned char>(byte)} << 8;
    for (int bit = 0; bit < 8; ++bit) crc = (crc << 1) ^ ((crc & 0x8000) != 0 ? 0x1021 : 0);
  }
  reply.integer(crc & last_slot);
}

void cluster_slots(local_call& call, arguments_view, reply_builder& reply) {
  const auto nodes = topology_of(call);
  reply.array(1);
  reply.array(2 + nodes.size());
  reply.integer(0);
  reply.integer(last_slot);
  for (const auto& node : nodes) {
    reply.array(4);
    reply.bulk(node.address.host);
    reply.integer(node.address.port);
    reply.bulk(node.id);
    reply.map(0);
  }
}

void cluster_shards(local_call& call, arguments_view, reply_builder& reply) {
  const auto nodes = topology_of(call);
  reply.array(1);
  reply.map(2);
  reply.bulk("slots");
  reply.array(2);
  reply.integer(0);
  reply.integer(last_slot);
  reply.bulk("nodes");
  reply.array(nodes.size());
  for (const auto& node : nodes) {
    const bool has_tls = call.server.facts().has_tls;
    reply.map(has_tls ? 8 : 7);
    reply.bulk("id");
    reply.bulk(node.id);
    reply.bulk("port");
    reply.integer(node.address.port);
    if (has_tls) {
      reply.bulk("tls-port");
      reply.integer(node.address.port);
    }
    reply.bulk("ip");
    reply.bulk(node.address.host);
    reply.bulk("endpoint");
    reply.bulk(node.address.host);
    reply.bulk("role");
    reply.bulk(&node == &nodes.front() ? "master" : "replica");
    reply.bulk("replication-offset");
    reply.integer(0);
    reply.bulk("health");
    reply.bulk("online");
  }
}

std::string cluster_line(const topology_node& node, const topology_node& leader) {
  const auto start = node.id + ' ' + node.address.host + ':' + std::to_string(node.address.port) + "@0 " +
                     (node.is_own ? "myself," : "");
  if (node.id == leader.id) return start + "master - 0 0 1 connected 0-16383";
  return start + "slave " + leader.id + " 0 0 1 connected";
}

void cluster_nodes(local_call& call, arguments_view, reply_builder& reply) {
  const auto nodes = topology_of(call);
  std::string lines;
  for (const auto& node : nodes) lines += cluster_line(node, nodes.front()) + '\n';
  reply.bulk(lines);
}

void cluster_replicas(local_call& call, arguments_view arguments, reply_builder& reply) {
  const auto nodes = topology_of(call);
  const auto named = std::ranges::find(nodes, arguments[0], &topology_node::id);
  if (named == nodes.end()) return reply.error("ERR Unknown node " + quotable(arguments[0]));
  if (named != nodes.begin()) return reply.error("ERR The specified node is not a master");
  reply.array(nodes.size() - 1);
  for (const auto& node : std::span{nodes}.subspan(1)) reply.bulk(cluster_line(node, nodes.front()));
}

void cluster_info(local_call& call, arguments_view, reply_builder& reply) {
  reply.bulk(
      std::string{"cluster_state:"} + (call.status && call.status->leader != 0 ? "ok" : "fail") +
      "\r\ncluster_slots_assigned:16384\r\ncluster_slots_ok:16384\r\ncluster_known_nodes:" +
      std::to_string(topology_of(call).size()) +
      "\r\ncluster_size:1\r\n"
      "cluster_slots_pfail:0\r\ncluster_slots_fail:0\r\ncluster_current_epoch:1\r\ncluster_my_epoch:1\r\n"
      "cluster_stats_messages_sent:0\r\ncluster_stats_messages_received:0\r\n"
      "total_cluster_links_buffer_limit_exceeded:0\r\n");
}

void cluster_own_id(local_call& call, arguments_view, reply_builder& reply) {
  const auto nodes = topology_of(call);
  reply.bulk(std::ranges::find_if(nodes, &topology_node::is_own)->id);
}

void accept_without_effect(local_call&, arguments_view, reply_builder& reply) { reply.status("OK"); }

}  // namespace

resp_address address_for(const client_record& client, const server_view& server,
                         const std::optional<replica_view>& status) {
  const auto leader = status && !status->leads() ? server.address_of(status->leader) : std::nullopt;
  return leader ? *leader : own_address(client, server);
}

void announce_leader(const client_record& client, const server_view& server, const resp_address& before,
                     const resp_address& now, reply_builder& pushes) {
  const auto words = [](const resp_address& address) {
    return ' ' + address.host + ' ' + std::to_string(address.port);
  };
  for (const auto& name : master_names(server))
    for (const auto event : sentinel_events) {
      const auto text =
          event == "+sdown" ? "master " + name + words(before) : name + words(before) + words(now);
      if (std::ranges::contains(client.channels, event)) {
        pushes.push(3);
        pushes.bulk("message");
        pushes.bulk(event);
        pushes.bulk(text);
      }
      for (const auto& pattern : client.patterns)
        if (matches(pattern, event)) {
          pushes.push(4);
          pushes.bulk("pmessage");
          pushes.bulk(pattern);
          pushes.bulk(event);
          pushes.bulk(text);
        }
    }
}

command_rows topology_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"sentinel",           other, local, -2, 0, 0, 0, false, false, "Provides node discovery for Sentinel clients", container},
      {"sentinel|get-master-addr-by-name", other, local, 3, 0, 0, 0, false, false, "Returns the address of the leader", on_connection | needs_status, nullptr, master_address},
      {"sentinel|master",    other, local, 3,  0, 0, 0, false, false, "Describes the leader", on_connection | needs_status, nullptr, master},
      {"sentinel|masters",   other, local, 2,  0, 0, 0, false, false, "Describes the leader as mymaster and under the cluster's name", on_connection | needs_status, nullptr, masters},
      {"sentinel|replicas",  other, local, 3,  0, 0, 0, false, false, "Describes the followers", on_connection | needs_status, nullptr, other_instances<false>},
      {"sentinel|slaves",    other, local, 3,  0, 0, 0, false, false, "The same as REPLICAS", on_connection | needs_status, nullptr, other_instances<false>},
      {"sentinel|sentinels", other, local, 3,  0, 0, 0, false, false, "Describes the other nodes", on_connection | needs_status, nullptr, other_instances<true>},
      {"sentinel|ckquorum",  other, local, 3,  0, 0, 0, false, false, "Tells whether this node reaches a majority", on_connection | needs_status, nullptr, check_quorum},
      {"sentinel|myid",      other, local, 2,  0, 0, 0, false, false, "Returns the id of this node", on_connection, nullptr, cluster_own_id},
      {"cluster",            other, local, -2, 0, 0, 0, false, false, "Provides node discovery for Redis Cluster clients", container},
      {"cluster|slots",      other, local, 2,  0, 0, 0, false, false, "Returns the slot map, in which the leader has all slots", on_connection | needs_status, nullptr, cluster_slots},
      {"cluster|shards",     other, local, 2,  0, 0, 0, false, false, "Describes the cluster as one shard", on_connection | needs_status, nullptr, cluster_shards},
      {"cluster|nodes",      other, local, 2,  0, 0, 0, false, false, "Describes the nodes as text", on_connection | needs_status, nullptr, cluster_nodes},
      {"cluster|info",       other, local, 2,  0, 0, 0, false, false, "Reports whether the cluster has a leader", on_connection | needs_status, nullptr, cluster_info},
      {"cluster|myid",       other, local, 2,  0, 0, 0, false, false, "Returns the id of this node", on_connection, nullptr, cluster_own_id},
      {"cluster|keyslot",    other, local, 3,  0, 0, 0, false, false, "Returns the hash slot of a key", 0, nullptr, key_slot},
      {"cluster|replicas",   other, local, 3,  0, 0, 0, false, false, "Describes the nodes that follow the leader", admin | dangerous | needs_status, nullptr, cluster_replicas},
      {"cluster|slaves",     other, local, 3,  0, 0, 0, false, false, "The same as REPLICAS", admin | dangerous | needs_status, nullptr, cluster_replicas},
      {"readonly",           other, local, 1,  0, 0, 0, false, false, "Does nothing, as every node accepts every command", on_connection | fast, nullptr, accept_without_effect},
      {"readwrite",          other, local, 1,  0, 0, 0, false, false, "Does nothing, as every node accepts every command", on_connection | fast, nullptr, accept_without_effect},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv

// SPDX-License-Identifier: BSD-3-Clause
// Each node answers as a Sentinel and as a node of Redis Cluster would, so that clients which know only these
// ways find one that serves.
#include <algorithm>
#include <vector>

#include "local_call.hpp"
#include "src/commands/rows.hpp"

namespace bulwark::kv {

namespace {

constexpr std::int64_t last_slot = 16383;

/// Beside the cluster's own; the one that all examples use.
constexpr std::string_view usual_master = "mymaster";

/// All that nodes say by themselves. node-redis hears the second only.
constexpr auto sentinel_events = std::to_array<std::string_view>({"+switch-master", "+sdown"});

/// The announced host, or else the address at which the client has reached the node.
resp_address own_address(const client_record& client, const server_view& server) {
  if (!client.announced_host.empty()) return {client.announced_host, server.facts().port};
  auto host = client.local_address.substr(0, client.local_address.rfind(':'));
  std::erase_if(host, [](char one) { return one == '[' || one == ']'; });
  return {host, server.facts().port};
}

struct way {
  std::string id;  ///< 40 digits, as clients expect
  resp_address at;
  bool is_own;
};

/// The nodes that are up; the one to which clients are sent comes first.
std::vector<way> ways_of(const local_call& call) {
  const auto id_of = [](std::string_view number) {
    return std::string(40 - number.size(), '0').append(number);
  };
  std::vector<way> all{
      {id_of(call.server.facts().node.substr(1, 40)), own_address(call.client, call.server), true}};
  for (const auto node : call.server.peers_up())
    if (const auto at = call.server.address_of(node))
      all.push_back({id_of(std::to_string(node)), *at, false});
  const auto first = address_for(call.client, call.server, call.status);
  std::stable_partition(all.begin(), all.end(), [&](const way& one) { return one.at == first; });
  return all;
}

using instance_fields = std::vector<std::pair<std::string_view, std::string>>;

/// Clients parse all fields of a real Sentinel. Those that measure its own probes are constant here.
void describe_instance(const way& node, std::string_view name, const std::string& role,
                       const instance_fields& of_role, reply_builder& reply) {
  instance_fields fields{{"name", std::string{name}},
                         {"ip", node.at.host},
                         {"port", std::to_string(node.at.port)},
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
  fields.insert(fields.end(), of_role.begin(), of_role.end());
  reply.map(fields.size());
  for (const auto& [key, value] : fields) {
    reply.bulk(key);
    reply.bulk(value);
  }
}

void master_address(local_call& call, arguments_view, reply_builder& reply) {
  const auto at = ways_of(call).front().at;
  reply.array(2), reply.bulk(at.host), reply.bulk(std::to_string(at.port));
}

void master(local_call& call, arguments_view arguments, reply_builder& reply) {
  const auto all = ways_of(call);
  const auto others = std::to_string(all.size() - 1);
  describe_instance(all.front(), arguments[0], "master",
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
  const auto all = ways_of(call);
  instance_fields fields{{"num-slaves", "0"}, {"num-other-sentinels", "0"}};
  if (AsSentinels)
    fields.insert(fields.end(),
                  {{"last-hello-message", "0"}, {"voted-leader", "?"}, {"voted-leader-epoch", "0"}});
  else
    fields.insert(fields.end(), {{"master-host", all.front().at.host},
                                 {"master-port", std::to_string(all.front().at.port)},
                                 {"master-link-down-time", "0"},
                                 {"slave-priority", "100"},
                                 {"slave-repl-offset", "0"},
                                 {"replica-announced", "1"}});
  reply.array(all.size() - 1);
  for (const auto& one : all)
    if (AsSentinels ? !one.is_own : &one != &all.front())
      describe_instance(one, one.at.host + ':' + std::to_string(one.at.port),
                        AsSentinels ? "sentinel" : "slave", fields, reply);
}

void check_quorum(local_call& call, arguments_view, reply_builder& reply) {
  const auto usable = std::to_string(ways_of(call).size()) + " usable Sentinels.";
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
  const auto all = ways_of(call);
  reply.array(1);
  reply.array(2 + all.size()), reply.integer(0), reply.integer(last_slot);
  for (const auto& node : all) {
    reply.array(4);
    reply.bulk(node.at.host);
    reply.integer(node.at.port);
    reply.bulk(node.id);
    reply.map(0);
  }
}

void cluster_shards(local_call& call, arguments_view, reply_builder& reply) {
  const auto all = ways_of(call);
  reply.array(1), reply.map(2);
  reply.bulk("slots"), reply.array(2), reply.integer(0), reply.integer(last_slot);
  reply.bulk("nodes"), reply.array(all.size());
  for (const auto& one : all) {
    const bool has_tls = call.server.facts().has_tls;
    reply.map(has_tls ? 8 : 7);
    reply.bulk("id"), reply.bulk(one.id);
    reply.bulk("port"), reply.integer(one.at.port);
    if (has_tls) {
      reply.bulk("tls-port");
      reply.integer(one.at.port);
    }
    reply.bulk("ip"), reply.bulk(one.at.host);
    reply.bulk("endpoint"), reply.bulk(one.at.host);
    reply.bulk("role"), reply.bulk(&one == &all.front() ? "master" : "replica");
    reply.bulk("replication-offset"), reply.integer(0);
    reply.bulk("health"), reply.bulk("online");
  }
}

std::string cluster_line(const way& node, const way& leader) {
  const auto start = node.id + ' ' + node.at.host + ':' + std::to_string(node.at.port) + "@0 " +
                     (node.is_own ? "myself," : "");
  if (node.id == leader.id) return start + "master - 0 0 1 connected 0-16383";
  return start + "slave " + leader.id + " 0 0 1 connected";
}

void cluster_nodes(local_call& call, arguments_view, reply_builder& reply) {
  const auto all = ways_of(call);
  std::string lines;
  for (const auto& node : all) lines += cluster_line(node, all.front()) + '\n';
  reply.bulk(lines);
}

void cluster_replicas(local_call& call, arguments_view arguments, reply_builder& reply) {
  const auto all = ways_of(call);
  const auto named = std::ranges::find(all, arguments[0], &way::id);
  if (named == all.end()) return reply.error("ERR Unknown node " + quotable(arguments[0]));
  if (named != all.begin()) return reply.error("ERR The specified node is not a master");
  reply.array(all.size() - 1);
  for (const auto& node : std::span{all}.subspan(1)) reply.bulk(cluster_line(node, all.front()));
}

void cluster_info(local_call& call, arguments_view, reply_builder& reply) {
  reply.bulk(
      std::string{"cluster_state:"} + (call.status && call.status->leader != 0 ? "ok" : "fail") +
      "\r\ncluster_slots_assigned:16384\r\ncluster_slots_ok:16384\r\ncluster_known_nodes:" +
      std::to_string(ways_of(call).size()) +
      "\r\ncluster_size:1\r\n"
      "cluster_slots_pfail:0\r\ncluster_slots_fail:0\r\ncluster_current_epoch:1\r\ncluster_my_epoch:1\r\n"
      "cluster_stats_messages_sent:0\r\ncluster_stats_messages_received:0\r\n"
      "total_cluster_links_buffer_limit_exceeded:0\r\n");
}

void cluster_own_id(local_call& call, arguments_view, reply_builder& reply) {
  const auto all = ways_of(call);
  reply.bulk(std::ranges::find_if(all, &way::is_own)->id);
}

void as_before(local_call&, arguments_view, reply_builder& reply) { reply.status("OK"); }

}  // namespace

resp_address address_for(const client_record& client, const server_view& server,
                         const std::optional<replica_view>& status) {
  const auto leader = status && !status->leads() ? server.address_of(status->leader) : std::nullopt;
  return leader ? *leader : own_address(client, server);
}

void announce_leader(const client_record& client, const server_view& server, const resp_address& before,
                     const resp_address& now, reply_builder& pushes) {
  const auto words = [](const resp_address& at) { return ' ' + at.host + ' ' + std::to_string(at.port); };
  for (const auto& name : master_names(server))
    for (const auto event : sentinel_events) {
      const auto text =
          event == "+sdown" ? "master " + name + words(before) : name + words(before) + words(now);
      if (std::ranges::count(client.channels, event) > 0)
        pushes.push(3), pushes.bulk("message"), pushes.bulk(event), pushes.bulk(text);
      for (const auto& pattern : client.patterns)
        if (matches(pattern, event))
          pushes.push(4), pushes.bulk("pmessage"), pushes.bulk(pattern), pushes.bulk(event),
              pushes.bulk(text);
    }
}

command_rows way_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"sentinel",           other, local, -2, 0, 0, 0, false, false, "Tells clients of Sentinel where to go", container},
      {"sentinel|get-master-addr-by-name", other, local, 3, 0, 0, 0, false, false, "Returns where the leader serves", on_connection | needs_status, nullptr, master_address},
      {"sentinel|master",    other, local, 3,  0, 0, 0, false, false, "Describes the leader", on_connection | needs_status, nullptr, master},
      {"sentinel|masters",   other, local, 2,  0, 0, 0, false, false, "Describes it as mymaster, and by the cluster's name", on_connection | needs_status, nullptr, masters},
      {"sentinel|replicas",  other, local, 3,  0, 0, 0, false, false, "Describes the nodes that do not lead", on_connection | needs_status, nullptr, other_instances<false>},
      {"sentinel|slaves",    other, local, 3,  0, 0, 0, false, false, "The same as REPLICAS", on_connection | needs_status, nullptr, other_instances<false>},
      {"sentinel|sentinels", other, local, 3,  0, 0, 0, false, false, "Describes the other nodes", on_connection | needs_status, nullptr, other_instances<true>},
      {"sentinel|ckquorum",  other, local, 3,  0, 0, 0, false, false, "Tells whether this node reaches a majority", on_connection | needs_status, nullptr, check_quorum},
      {"sentinel|myid",      other, local, 2,  0, 0, 0, false, false, "Returns the id of this node", on_connection, nullptr, cluster_own_id},
      {"cluster",            other, local, -2, 0, 0, 0, false, false, "Tells clients of Redis Cluster where to go", container},
      {"cluster|slots",      other, local, 2,  0, 0, 0, false, false, "Gives all slots to the leader", on_connection | needs_status, nullptr, cluster_slots},
      {"cluster|shards",     other, local, 2,  0, 0, 0, false, false, "The same as one shard", on_connection | needs_status, nullptr, cluster_shards},
      {"cluster|nodes",      other, local, 2,  0, 0, 0, false, false, "The same as text", on_connection | needs_status, nullptr, cluster_nodes},
      {"cluster|info",       other, local, 2,  0, 0, 0, false, false, "Tells whether somebody leads", on_connection | needs_status, nullptr, cluster_info},
      {"cluster|myid",       other, local, 2,  0, 0, 0, false, false, "Returns what this node is called there", on_connection, nullptr, cluster_own_id},
      {"cluster|keyslot",    other, local, 3,  0, 0, 0, false, false, "Returns the hash slot of a key", 0, nullptr, key_slot},
      {"cluster|replicas",   other, local, 3,  0, 0, 0, false, false, "Describes the nodes that follow the leader", admin | dangerous | needs_status, nullptr, cluster_replicas},
      {"cluster|slaves",     other, local, 3,  0, 0, 0, false, false, "The same as REPLICAS", admin | dangerous | needs_status, nullptr, cluster_replicas},
      {"readonly",           other, local, 1,  0, 0, 0, false, false, "Does nothing, as each node takes each command", on_connection | fast, nullptr, as_before},
      {"readwrite",          other, local, 1,  0, 0, 0, false, false, "Does nothing, likewise", on_connection | fast, nullptr, as_before},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv

// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <charconv>

#include "local_call.hpp"
#include "src/commands/rows.hpp"

namespace bulwark::kv {

namespace {

/// Builds the text of INFO, which consists of sections of `key:value` lines.
class info_text {
 public:
  explicit info_text(arguments_view sections) : wanted_{sections} {}

  /// Starts the section and returns true if it was requested.
  bool section(std::string_view title) {
    const auto matches = [&](std::string_view requested) {
      return equal_ignoring_case(requested, title) || equal_ignoring_case(requested, "all") ||
             equal_ignoring_case(requested, "default") || equal_ignoring_case(requested, "everything");
    };
    if (!wanted_.empty() && std::none_of(wanted_.begin(), wanted_.end(), matches)) return false;
    if (!text_.empty()) text_ += "\r\n";
    text_.append("# ").append(title).append("\r\n");
    return true;
  }

  void line(std::string_view key, std::string_view value) {
    text_.append(key).append(":").append(value).append("\r\n");
  }
  void line(std::string_view key, std::uint64_t value) { line(key, std::to_string(value)); }

  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  arguments_view wanted_;
  std::string text_;
};

void bulwark_section(info_text& info, const server_facts& facts, const server_counts& counts,
                     const std::optional<replica_view>& status) {
  const auto view = status.value_or(replica_view{.role = "unknown", .ballot = "0"});
  info.line("bulwark_version", facts.version);
  info.line("node", facts.node);
  info.line("cluster", facts.cluster);
  info.line("replica_role", view.role);
  info.line("leader", view.leader == 0 ? std::string{} : "n" + std::to_string(view.leader));
  info.line("ballot", view.ballot);
  info.line("chosen", view.chosen);
  info.line("applied", view.applied);
  info.line("elections", view.elections);
  info.line("quorum", std::uint64_t{view.quorum});
  info.line("revision", counts.revision);
  info.line("knows_the_time", std::uint64_t{counts.knows_the_time});
}

std::string with_decimals(double number, int decimals) {
  std::array<char, 64> digits;
  return {digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number,
                                       std::chars_format::fixed, decimals)
                             .ptr};
}

/// Formats a size such as "1.50M".
std::string human_readable_bytes(std::uint64_t bytes) {
  if (bytes < 1024) return std::to_string(bytes) + 'B';
  auto amount = static_cast<double>(bytes) / 1024;
  std::string_view units = "KMGTPE";
  for (; amount >= 1024; amount /= 1024) units.remove_prefix(1);
  return with_decimals(amount, 2) + units.front();
}

void memory_section(info_text& info, const local_call& call, const server_facts& facts,
                    const server_counts& counts) {
  const auto bound = call.settings.memory_bound(facts.memory_bytes_max);
  info.line("used_memory", counts.keys_bytes);
  info.line("used_memory_human", human_readable_bytes(counts.keys_bytes));
  info.line("maxmemory", bound);
  info.line("maxmemory_human", human_readable_bytes(bound));
  info.line("maxmemory_policy", name_of(call.settings.policy));
  info.line("number_of_cached_scripts", counts.scripts);
}

void stats_section(info_text& info, const server_counts& counts, const server_view& server) {
  std::uint64_t errors = 0;
  for (const auto& entry : server.errors()) errors += entry.second;
  info.line("total_connections_received", counts.connections_accepted);
  info.line("rejected_connections", counts.connections_refused);
  info.line("total_commands_processed", counts.commands);
  info.line("instantaneous_ops_per_sec", counts.commands_a_second);
  info.line("expired_keys", counts.expired);
  info.line("evicted_keys", counts.evicted);
  info.line("keyspace_hits", counts.hits);
  info.line("keyspace_misses", counts.misses);
  info.line("total_error_replies", errors);
}

void keyspace_section(info_text& info, const server_counts& counts) {
  auto databases = counts.databases;
  if (databases.empty()) databases.push_back({0, counts.keys, counts.ending});
  for (const auto& [database, keys, expiring] : databases)
    if (keys > 0)
      info.line("db" + std::to_string(database),
                "keys=" + std::to_string(keys) + ",expires=" + std::to_string(expiring) + ",avg_ttl=0");
}

std::vector<resp_address> addresses_of_peers(const server_view& server) {
  std::vector<resp_address> addresses;
  for (const auto node : server.peers_up())
    if (const auto address = server.address_of(node)) addresses.push_back(*address);
  return addresses;
}

/// ioredis reads from a replica only if the whole of INFO calls it one. StackExchange.Redis asks for this
/// section by name, and would refuse to write to a replica, although every node accepts writes.
void replication_section(info_text& info, const local_call& call, bool is_requested_by_name) {
  const auto status = call.status.value_or(replica_view{});
  const auto leader = status.leads() ? std::nullopt : call.server.address_of(status.leader);
  if (leader && !is_requested_by_name) {
    info.line("role", "slave");
    info.line("master_host", leader->host);
    info.line("master_port", leader->port);
    info.line("master_link_status", status.quorum ? "up" : "down");
    info.line("master_sync_in_progress", "0");
    info.line("slave_repl_offset", status.applied);
    info.line("slave_read_only", "0");
  } else {
    info.line("role", any_node_role);
  }
  const auto replicas = status.leads() ? addresses_of_peers(call.server) : std::vector<resp_address>{};
  info.line("connected_slaves", replicas.size());
  // A read at a follower sees every acknowledged write, so clients never observe a lag.
  for (std::size_t index = 0; index < replicas.size(); ++index)
    info.line("slave" + std::to_string(index),
              "ip=" + replicas[index].host + ",port=" + std::to_string(replicas[index].port) +
                  ",state=online,offset=" + std::to_string(status.applied) + ",lag=0");
  info.line("master_repl_offset", status.applied);
}

/// The Cluster client of redis-py 4 needs this flag in the whole of INFO. Tools that detect the mode ask for
/// the section by name, and see only database 0 if the flag is set.
bool announces_cluster_mode(const client_record& client, const server_counts& counts,
                            bool is_requested_by_name) {
  if (is_requested_by_name)
    for (const auto& [database, keys, expiring] : counts.databases)
      if (database != 0 && keys > 0) return false;
  return client.database == 0;
}

void answer_info(local_call& call, arguments_view sections, reply_builder& reply) {
  const auto facts = call.server.facts();
  const auto counts = call.server.counts();
  info_text info{sections};
  if (info.section("Server")) {
    info.line("redis_version", "7.0.0");  // Clients choose their features by the version.
    info.line("redis_mode", "standalone");
    info.line("process_id", facts.process);
    info.line("tcp_port", facts.port);
    info.line("uptime_in_seconds", counts.uptime_seconds);
    info.line("uptime_in_days", counts.uptime_seconds / 86'400);
  }
  if (info.section("Clients")) {
    info.line("connected_clients", counts.connections);
    info.line("maxclients", facts.connections_max);
    std::size_t blocked = 0;
    call.server.with_blocked_clients([&](blocked_clients& clients) { blocked = clients.count(); });
    info.line("blocked_clients", blocked);
  }
  if (info.section("Memory")) memory_section(info, call, facts, counts);
  if (info.section("Persistence")) {
    info.line("loading", "0");
    info.line("aof_enabled", "1");
    info.line("rdb_changes_since_last_save", "0");  // Every acknowledged write is on disk.
    info.line("rdb_last_save_time", counts.unix_seconds);
  }
  if (info.section("Stats")) stats_section(info, counts, call.server);
  if (info.section("Replication")) replication_section(info, call, has_word(sections, "replication"));
  if (info.section("CPU")) {
    info.line("used_cpu_sys", with_decimals(counts.system_seconds, 6));
    info.line("used_cpu_user", with_decimals(counts.user_seconds, 6));
  }
  if (info.section("Errorstats"))
    for (const auto& [code, count] : call.server.errors())
      info.line("errorstat_" + code, "count=" + std::to_string(count));
  if (info.section("Cluster"))
    info.line("cluster_enabled",
              announces_cluster_mode(call.client, counts, has_word(sections, "cluster")) ? "1" : "0");
  if (info.section("Keyspace")) keyspace_section(info, counts);
  if (info.section("Bulwark")) bulwark_section(info, facts, counts, call.status);
  reply.bulk(info.text());
}

void memory_figures(local_call& call, arguments_view, reply_builder& reply) {
  const auto counts = call.server.counts();
  const auto figures = std::to_array<std::pair<std::string_view, std::uint64_t>>(
      {{"keys.count", counts.keys},
       {"keys.bytes-per-key", counts.keys_bytes / std::max<std::uint64_t>(counts.keys, 1)},
       {"dataset.bytes", counts.keys_bytes}});
  reply.map(figures.size());
  for (const auto& [name, figure] : figures) {
    reply.bulk(name);
    reply.integer(static_cast<std::int64_t>(figure));
  }
}

void memory_advice(local_call& call, arguments_view, reply_builder& reply) {
  const auto counts = call.server.counts();
  const auto bound = call.settings.memory_bound(call.server.facts().memory_bytes_max);
  const auto policy = name_of(call.settings.policy);
  const auto used = "Keys use " + human_readable_bytes(counts.keys_bytes);
  if (bound == 0) return reply.bulk(used + ". No limit is set: see CONFIG SET maxmemory.\n");
  const bool evicts = policy.starts_with("allkeys") || (policy.starts_with("volatile") && counts.ending > 0);
  reply.bulk(used + " of at most " + human_readable_bytes(bound) + ". At that limit, " +
             (evicts ? "keys are evicted by " + std::string{policy} : "writes are refused") + ".\n");
}

void answer_role(local_call& call, arguments_view, reply_builder& reply) {
  const auto& status = call.status;
  const auto offset = static_cast<std::int64_t>(status ? status->applied : 0);
  if (status && status->leads()) {
    reply.array(3);
    const auto replicas = addresses_of_peers(call.server);
    reply.bulk("master");
    reply.integer(offset);
    reply.array(replicas.size());
    for (const auto& [host, port] : replicas) {
      reply.array(3);
      for (const auto& text : {host, std::to_string(port), std::to_string(offset)}) reply.bulk(text);
    }
    return;
  }
  const auto leader = status ? call.server.address_of(status->leader) : std::nullopt;
  reply.array(5);
  reply.bulk("slave");
  reply.bulk(leader ? leader->host : "?");
  reply.integer(leader ? leader->port : 0);
  reply.bulk(leader && status->quorum ? "connected" : "connect");
  reply.integer(offset);
}

}  // namespace

command_rows server_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"info", id::info, local, -1, 0, 0, 0, false, false, "Describes the node", dangerous | needs_status, nullptr, answer_info},
      {"role", id::role, local, 1,  0, 0, 0, false, false, "Reports whether the node is the leader", admin | dangerous | fast | needs_status, nullptr, answer_role},
      {"memory|stats",  other, local, 2, 0, 0, 0, false, false, "Returns the memory usage of all keys", 0, nullptr, memory_figures},
      {"memory|doctor", other, local, 2, 0, 0, 0, false, false, "Reports memory usage, the limit and the eviction policy", 0, nullptr, memory_advice},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv

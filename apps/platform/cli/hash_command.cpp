// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <iostream>
#include <optional>
#include <set>
#include <thread>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "admin/log_ends.hpp"
#include "admin/partition_view.hpp"
#include "bulwark/cluster/cluster_view.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/table.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

using nlohmann::ordered_json;
using namespace std::chrono_literals;

namespace {

/// How often to ask, each time for a slot further ahead.
constexpr int rounds_max = 8;
constexpr std::uint64_t slots_ahead = 8;

struct node_hash {
  std::string id;
  std::string trouble;  ///< why there is no hash
  std::uint64_t at = 0;
  std::string hash;
  std::uint64_t bytes = 0;
};

std::vector<node_hash> ask_hashes(const cluster_directory& directory, const cluster_config& config,
                                  ordered_json request, std::optional<std::uint64_t> at,
                                  std::chrono::milliseconds patience) {
  if (at) request["at"] = *at;
  request["timeout_ms"] = patience.count();
  std::vector<control_question> questions;
  questions.reserve(config.nodes.size());
  for (const auto& node : config.nodes) questions.push_back(to_node(directory, node.id, compact(request)));
  const auto answers = ask_all(questions, patience);
  std::vector<node_hash> found;
  for (std::size_t i = 0; i < answers.size(); ++i) {
    const auto told = parse_object(answers[i].line);
    node_hash one{config.nodes[i].id, {}, 0, {}, 0};
    if (!answers[i].ok())
      one.trouble = answers[i].error;
    else if (!field<bool>(told, "ok").value_or(false))
      one.trouble = refusal_in(told);
    one.at = field<std::uint64_t>(told, "slot").value_or(0);
    one.hash = field<std::string>(told, "hash").value_or("");
    one.bytes = field<std::uint64_t>(told, "bytes").value_or(0);
    found.push_back(std::move(one));
  }
  return found;
}

/// All that answered did so for one and the same slot.
bool comparable(const std::vector<node_hash>& all) {
  std::set<std::uint64_t> slots;
  for (const auto& one : all)
    if (!one.hash.empty()) slots.insert(one.at);
  return slots.size() == 1;
}

std::ptrdiff_t count_missing(const std::vector<node_hash>& all) {
  return std::ranges::count(all, std::string{}, &node_hash::hash);
}

std::uint64_t furthest(const std::vector<node_hash>& all) {
  std::uint64_t at = 0;
  for (const auto& one : all) at = std::max(at, one.at);
  return at;
}

/// Two successive positions of a log, which are 0 if they are unknown.
struct log_growth {
  /// Returns a slot that the log will soon reach, or nullopt if it does not grow.
  [[nodiscard]] std::optional<std::uint64_t> coming_slot() const {
    if (first == 0 || next <= first) return std::nullopt;
    return next + std::max(slots_ahead, 4 * (next - first));
  }

  std::uint64_t first = 0, next = 0;
};

/// Asks only the nodes that have given a hash, because waiting for another would outdate the result.
log_growth watch_log(const cluster_directory& directory, cluster_config config, const std::string& group,
                     const std::vector<node_hash>& all, std::chrono::nanoseconds time) {
  std::erase_if(config.nodes, [&](const auto& node) {
    return std::ranges::find(all, node.id, &node_hash::id)->hash.empty();
  });
  const auto first = ask_log_ends(directory, config, 1000ms).furthest[group];
  std::this_thread::sleep_for(time);
  return {first, ask_log_ends(directory, config, 1000ms).furthest[group]};
}

std::vector<node_hash> compare(const cluster_directory& directory, const cluster_config& config,
                               const std::string& group, const ordered_json& request,
                               std::chrono::milliseconds timeout) {
  auto patience = std::max(timeout, 1000ms);
  const auto began = std::chrono::steady_clock::now();
  auto all = ask_hashes(directory, config, request, std::nullopt, patience);
  // With a large state, another failed round costs more than a longer look at the log.
  const auto watch_time =
      std::clamp<std::chrono::nanoseconds>((std::chrono::steady_clock::now() - began) / 10, 100ms, 1s);
  log_growth between_hashes{.next = furthest(all)};  // Earlier releases tell their slots only with a hash.
  for (int round = 1; round < rounds_max && !comparable(all); ++round) {
    // Nodes that only lag a little are there in a moment; if clients write, a slot to come is waited for. It
    // may never come, if they end; and a large state takes long: so the patience grows.
    patience += 500ms;
    const auto watched = watch_log(directory, config, group, all, watch_time);
    if (const auto at = (watched.first > 0 ? watched : between_hashes).coming_slot()) {
      auto ahead = ask_hashes(directory, config, request, at, patience);
      // Some nodes may reach that slot just in time, and others just too late. Those are not unhealthy.
      if (count_missing(ahead) <= count_missing(all)) return ahead;
    }
    all = ask_hashes(directory, config, request, std::nullopt, patience);
    between_hashes = {between_hashes.next, furthest(all)};
  }
  return all;
}

/// Describes the hashes of one group.
ordered_json comparison_json(const std::vector<node_hash>& all) {
  std::set<std::string> hashes;
  auto nodes = ordered_json::array();
  for (const auto& node : all) {
    if (!node.hash.empty()) hashes.insert(node.hash);
    nodes.push_back({{"id", node.id}, {"hash", node.hash}, {"bytes", node.bytes}, {"error", node.trouble}});
  }
  if (!hashes.empty() && !comparable(all))
    throw failure(exit_code::unhealthy,
                  "the states cannot be compared: the nodes did not reach the same log position",
                  "try again");
  return {{"equal", hashes.size() <= 1}, {"slot", furthest(all)}, {"nodes", nodes}};
}

/// Returns the comparison, prints it unless JSON is wanted, and clears `is_complete` if a hash is missing.
ordered_json report_hashes(const common_options& common, const std::string& prefix,
                           const std::vector<node_hash>& all, bool& is_complete) {
  auto result = comparison_json(all);
  if (count_missing(all) > 0) is_complete = false;
  if (common.json) return result;
  std::cout << prefix << "slot " << furthest(all) << ": "
            << (result["equal"] == true ? "all reported states are equal" : "THE STATES DIFFER")
            << (count_missing(all) > 0 ? "; NOT EVERY NODE HAS REPORTED ONE" : "") << "\n";
  for (const auto& node : all)
    std::cout << "  " << node.id << "  "
              << (node.hash.empty() ? node.trouble : node.hash + "  " + std::to_string(node.bytes) + " bytes")
              << "\n";
  std::cout << std::flush;
  return result;
}

}  // namespace

exit_code run_hash(const common_options& common) {
  const auto directory = resolve_cluster(common);
  const auto config = require_config(directory);
  const auto all = compare(directory, config, "root", {{"do", "hash"}}, common.timeout);
  if (count_missing(all) == std::ssize(all))
    throw failure(exit_code::unreachable, "no node returned a hash: " + all.front().trouble,
                  "see `bulwark ps`");
  bool is_complete = true;
  auto out = report_hashes(common, {}, all, is_complete);
  const auto list_partitions = [&] {
    return partitions_in(observe(directory, std::max(common.timeout, 1000ms))).list;
  };
  const auto compare_replicas = [&](const partition_row& partition, std::size_t index) {
    auto members = config;
    std::erase_if(members.nodes, [&](const auto& node) {
      return !partition.replicas.contains(node.id) || node.id == partition.moving_to;
    });
    return compare(directory, members, partition.name, {{"do", "hash"}, {"partition", index}},
                   common.timeout);
  };
  const auto partitions = list_partitions();
  for (std::size_t index = 0; index < partitions.size(); ++index) {
    const auto& partition = partitions[index];
    auto hashes = compare_replicas(partition, index);
    // A replica may have moved since the partitions were listed.
    const auto newer = count_missing(hashes) > 0 ? list_partitions() : std::vector<partition_row>{};
    if (index < newer.size() && newer[index].replicas != partition.replicas)
      hashes = compare_replicas(newer[index], index);
    const auto result = report_hashes(common, "partition " + partition.name + ", ", hashes, is_complete);
    out["partitions"][partition.name] = result;
    if (result["equal"] == false) out["equal"] = false;
  }
  if (common.json) std::cout << pretty(out);
  return is_complete && out["equal"] == true ? exit_code::ok : exit_code::unhealthy;
}

void declare_hash_command(command_registry& commands) {
  auto& command =
      commands.add({help_topic::data, 20}, "hash", "Check that all nodes hold the same data", run_hash);
  set_details(command,
              "Compares a hash of each node's state at the same position in the log.\n"
              "Exits with 1 if the hashes differ or one is missing.");
}

}  // namespace bulwark::cluster

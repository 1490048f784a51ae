// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <iostream>
#include <optional>
#include <set>
#include <thread>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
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
  std::uint64_t applied = 0;  ///< A node that is past the wanted slot says this instead.
};

std::vector<node_hash> ask_hashes(const cluster_directory& directory, const cluster_config& config,
                                  ordered_json request, std::optional<std::uint64_t> at,
                                  std::chrono::milliseconds patience) {
  if (at) request["at"] = *at;
  request["timeout_ms"] = patience.count();
  std::vector<control_question> questions;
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
    one.applied = field<std::uint64_t>(told, "applied").value_or(0);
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

/// Returns a slot that the nodes will soon reach, without making them compute a hash. Returns nullopt if
/// their log does not grow, or if they are too old to say where it is.
std::optional<std::uint64_t> coming_slot(const cluster_directory& directory, const cluster_config& config,
                                         const ordered_json& request) {
  const auto ask_position = [&] {
    return std::ranges::max(ask_hashes(directory, config, request, 1, 1000ms), {}, &node_hash::applied)
        .applied;
  };
  const auto first = ask_position();
  for (int attempt = 0; first > 0 && attempt < 10; ++attempt) {
    std::this_thread::sleep_for(100ms);
    if (const auto next = ask_position(); next > first) return next + 4 * (next - first);
  }
  return std::nullopt;
}

std::vector<node_hash> compare(const cluster_directory& directory, const cluster_config& config,
                               const ordered_json& request, std::chrono::milliseconds timeout) {
  auto patience = std::max(timeout, 1000ms);
  const auto began = std::chrono::steady_clock::now();
  auto all = ask_hashes(directory, config, request, std::nullopt, patience);
  // The rounds below would read a large state several times over.
  if (!comparable(all) && std::chrono::steady_clock::now() - began > 1s)
    if (const auto at = coming_slot(directory, config, request)) {
      auto ahead = ask_hashes(directory, config, request, at, patience + 5s);
      if (count_missing(ahead) <= count_missing(all)) all = std::move(ahead);
    }
  for (int round = 1; round < rounds_max && !comparable(all); ++round) {
    // Nodes that only lag a little are there in a moment; if clients write, a slot to come is waited for. It
    // may never come, if they end; and a large state takes long: so the patience grows.
    std::this_thread::sleep_for(100ms);
    patience += 500ms;
    auto now = ask_hashes(directory, config, request, std::nullopt, patience);
    const auto passed = furthest(now) - std::min(furthest(now), furthest(all));
    all = std::move(now);
    if (comparable(all) || passed == 0) continue;
    auto ahead =
        ask_hashes(directory, config, request, furthest(all) + std::max(slots_ahead, 4 * passed), patience);
    // Some nodes may reach that slot just in time, and others just too late. Those are not unhealthy.
    if (count_missing(ahead) <= count_missing(all)) all = std::move(ahead);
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
  const auto all = compare(directory, config, {{"do", "hash"}}, common.timeout);
  if (count_missing(all) == std::ssize(all))
    throw failure(exit_code::unreachable, "no node returned a hash: " + all.front().trouble,
                  "see `bulwark ps`");
  bool is_complete = true;
  auto out = report_hashes(common, {}, all, is_complete);
  const auto partitions = partitions_in(observe(directory, std::max(common.timeout, 1000ms))).list;
  for (std::size_t index = 0; index < partitions.size(); ++index) {
    const auto& partition = partitions[index];
    auto members = config;
    std::erase_if(members.nodes, [&](const auto& node) {
      return !partition.replicas.contains(node.id) || node.id == partition.moving_to;
    });
    const auto hashes = compare(directory, members, {{"do", "hash"}, {"partition", index}}, common.timeout);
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

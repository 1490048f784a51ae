// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <iostream>
#include <thread>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "cli/command_options.hpp"
#include "cli/command_output.hpp"
#include "cli/command_registry.hpp"
#include "cli/node_requests.hpp"
#include "cli/partition_wait.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::chrono::milliseconds partition_request_timeout{30'000};

struct partition_arguments {
  std::uint32_t count = 0;
  std::uint32_t copies = 0;
  std::chrono::seconds wait{600};
};

std::string describe_partitions(const partition_view& partitions) {
  return std::to_string(partitions.count) + " partitions with " + std::to_string(partitions.copies) +
         " copies each";
}

std::string describe_delay(const partition_view& partitions) {
  if (partitions.list.empty()) return "no node has reported the partitions";
  auto text = describe_splits(partitions);
  if (text.empty()) text = find_degraded_partition(partitions);
  for (const auto& table : partitions.migrating)
    text.append(text.empty() ? "" : ", ").append(table).append(" is moving");
  return text;
}

void require_reachable_numbers(const partition_view& partitions, const partition_arguments& wanted) {
  if ((wanted.count != 0 && wanted.count < partitions.count) ||
      (wanted.copies != 0 && wanted.copies != partitions.copies))
    throw failure(
        exit_code::usage, "the cluster already has " + describe_partitions(partitions),
        partitions.count < partitions.wanted
            ? "to end the splits early, name the next power of two"
            : "for fewer partitions or another number of copies, restore a backup into a new cluster and "
              "partition that");
}

/// A node creates no partitions while a service is moving to disk, as it does after a restore or an upgrade.
control_answer ask_after_move(const control_question& request, std::chrono::seconds timeout) {
  for (const auto deadline = std::chrono::steady_clock::now() + timeout;;) {
    auto answer = ask(request, partition_request_timeout);
    if (!answer.line.contains("is moving to disk") || std::chrono::steady_clock::now() >= deadline)
      return answer;
    std::this_thread::sleep_for(std::chrono::milliseconds{500});
  }
}

exit_code run_partition(const common_options& common, const partition_arguments& wanted) {
  const auto directory = resolve_cluster(common);
  const auto view =
      observe_after_election(directory, std::max(common.timeout, std::chrono::milliseconds{2000}));
  if (!view.any_answer()) throw nobody_answers(directory);
  const auto before = partitions_in(view);
  if (before.count > 0) require_reachable_numbers(before, wanted);
  if (before.count == 0 || (wanted.count != 0 && wanted.count != std::max(before.count, before.wanted))) {
    const auto leader = view.leader();
    if (leader.empty())
      throw failure(exit_code::no_quorum, "the cluster has no leader", "see `bulwark status`");
    const auto request =
        compact({{"do", "partition"}, {"count", wanted.count}, {"copies", std::max(wanted.copies, 3U)}});
    require_answer(ask_after_move(to_node(directory, leader, request), wanted.wait), leader,
                   "run the command again");
    if (!common.json)
      std::cout << (before.count == 0 ? "moving the keys and jobs" : "splitting the partitions")
                << "; the cluster keeps serving" << std::endl;
  }
  const auto partitions = await_partitions(common, wanted.wait, before.count > 0 ? wanted.count : 0);
  require_reachable_numbers(partitions, wanted);
  return print_result(
      common, {{"partitions", partitions.count}, {"copies", partitions.copies}},
      "the keys are in " + describe_partitions(partitions) + ", and the jobs are in one more");
}

}  // namespace

partition_view await_partitions(const common_options& common, std::chrono::seconds timeout,
                                std::uint32_t count_min) {
  const auto directory = resolve_cluster(common);
  for (const auto deadline = std::chrono::steady_clock::now() + timeout;;
       std::this_thread::sleep_for(std::chrono::milliseconds{200})) {
    auto partitions = partitions_in(observe(directory, common.timeout));
    if (!partitions.list.empty() && partitions.migrating.empty() && partitions.count >= count_min &&
        describe_splits(partitions).empty() &&
        !std::ranges::contains(partitions.list, std::string{}, &partition_row::leader))
      return partitions;
    if (std::chrono::steady_clock::now() >= deadline)
      throw failure(exit_code::unhealthy,
                    "the data has not moved to the partitions yet (" + describe_delay(partitions) +
                        "); the cluster keeps trying in the background",
                    "see `bulwark status`");
  }
}

void declare_partition_command(command_registry& commands) {
  auto& args = commands.make_arguments<partition_arguments>();
  auto& command =
      commands.add({help_topic::deploy, 70}, "partition",
                   "Spread keyed services and jobs over the nodes, so that more nodes add capacity",
                   [&](const common_options& common) { return run_partition(common, args); });
  set_details(command,
              "The data moves while the cluster serves. All nodes must be up. The key-value store stays on "
              "every node.\n"
              "With a higher --partitions than the cluster has, its partitions split.\n"
              "This cannot be undone, and earlier releases can no longer run the cluster.");
  command
      .add_option("--partitions", args.count,
                  "Number of partitions (default: 8, or about one per node in a larger cluster)")
      ->check(CLI::IsMember({1, 2, 4, 8, 16, 32, 64}));
  command
      .add_option("--copies", args.copies,
                  "Nodes that store each partition; 3 survive one failure, and 5 two (default 3)")
      ->check(CLI::IsMember({3, 5}));
  add_wait_option(command, args.wait, "Seconds to wait for the data to move");
}

}  // namespace bulwark::cluster

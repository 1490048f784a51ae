// SPDX-License-Identifier: BSD-3-Clause
#include "node/partition_options.hpp"

#include "bulwark/consensus/node_partitions.hpp"

namespace bulwark::node {

void add_partition_options(CLI::App& parser, node_options& options) {
  if (!parser.get_option_no_throw("--partition"))
    parser.add_flag_callback(
        "--partition", [&options] { options.partitions = options.partitions.value_or(0); },
        "spread keyed services and jobs over the nodes, as soon as enough nodes are up");
  if (!parser.get_option_no_throw("--partitions"))
    parser
        .add_option_function<std::uint32_t>(
            "--partitions", [&options](std::uint32_t count) { options.partitions = count; },
            "the same with this number of partitions")
        ->check(CLI::IsMember({1, 2, 4, 8, 16, 32, 64}));
  if (!parser.get_option_no_throw("--copies"))
    parser.add_option("--copies", options.partition_copies,
                      "with --partition: nodes that store each partition, 3 or 5");
}

std::string validate_partition_options(const node_options& options) {
  if (!options.partitions) {
    if (options.partition_copies == node_options{}.partition_copies) return {};
    return "--copies has no effect without --partition; add that, or leave it out";
  }
  if (auto problem = consensus::partition_request{*options.partitions, options.partition_copies}.validate();
      !problem.empty())
    return problem;
  if (options.id != 0 && options.peers.size() + 1 < options.partition_copies)
    return "partitions need at least " + std::to_string(options.partition_copies) +
           " nodes; start more, or leave the option out and run the command `partition` later";
  return {};
}

}  // namespace bulwark::node

// SPDX-License-Identifier: BSD-3-Clause
#include "cli/restore_options.hpp"

#include <CLI/CLI.hpp>

#include "bulwark/consensus/node_partitions.hpp"

namespace bulwark::cluster {

std::optional<consensus::restored_partitions> partitions_to_restore(
    const std::vector<std::string>& node_arguments, std::size_t nodes) try {
  consensus::partition_request request;
  bool moves_keys = true;
  CLI::App parser;
  parser.allow_extras()->set_help_flag();
  parser.add_flag("--keys-on-disk,!--keys-in-memory", moves_keys);
  parser.add_flag("--partition");
  parser.add_option("--partitions", request.count);
  parser.add_option("--copies", request.copies);
  parser.parse(std::vector(node_arguments.rbegin(), node_arguments.rend()));
  const bool is_wanted = parser.count("--partition") + parser.count("--partitions") > 0;
  if (!is_wanted || !request.validate().empty() || nodes < request.copies) return std::nullopt;
  return consensus::restored_partitions{request.count_for(nodes), request.copies, {}, 0, moves_keys};
} catch (const CLI::ParseError&) {
  return std::nullopt;
}

}  // namespace bulwark::cluster

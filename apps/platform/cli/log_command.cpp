// SPDX-License-Identifier: BSD-3-Clause
#include <filesystem>
#include <iostream>

#include "bulwark/cluster/log_view.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

exit_code run_log_inspect(const common_options& common, const std::string& where, bool records) {
  if (!common.at.empty() || !common.context.empty() || !common.token_file.empty())
    throw failure(exit_code::usage, "`log inspect` reads the disk of this machine only");
  std::filesystem::path data = where;
  if (!std::filesystem::is_directory(data)) {
    const auto directory = resolve_directory(common.directory);
    if (!require_config(directory).find(where))
      throw failure(exit_code::usage, "\"" + where + "\" is neither a directory nor a node of this cluster",
                    "expected n1, n2, …, or the data directory of a node");
    data = directory.node_data(where);
  }
  return show_log(data, records ? log_detail::records : log_detail::segments, common.json, std::cout);
}

void declare_log_command(command_registry& commands) {
  struct arguments {
    std::string where;
    bool records = false;
  };
  auto& args = commands.make_arguments<arguments>();
  auto& group =
      commands.add_group({help_topic::data, 30}, "log", "Inspect the replicated log on a node's disk");
  auto& inspect = commands.add_to(
      group, "inspect", "List the segments and snapshots of a log, and report any damage",
      [&](const common_options& common) { return run_log_inspect(common, args.where, args.records); });
  set_details(inspect,
              "Run this on the node's machine; the node may be running. Exits with 1 if the log is damaged.");
  inspect.add_option("WHERE", args.where, "Name of a node, such as n2, or its data directory")->required();
  inspect.add_flag("--records", args.records, "Also print every record");
}

}  // namespace bulwark::cluster

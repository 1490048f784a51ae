// SPDX-License-Identifier: BSD-3-Clause
#include "admin/storage_view.hpp"

#include "admin/json_fields.hpp"
#include "bulwark/cluster/table.hpp"

namespace bulwark::cluster {

std::string size_text(std::uint64_t size) {
  constexpr std::uint64_t kib = 1024, mib = kib * kib, gib = kib * mib;
  if (size < 10 * mib) return std::to_string((size + kib - 1) / kib) + " KiB";
  return size < 10 * gib ? std::to_string(size / mib) + " MiB" : std::to_string(size / gib) + " GiB";
}

std::map<std::string, storage_view> storage_in(const cluster_view& view) {
  std::map<std::string, storage_view> by_node;
  for (const auto& node : view.nodes) {
    const auto status = parse_object(node.status_line);
    try {
      if (status.contains("storage")) by_node[node.id] = status.at("storage").get<storage_view>();
    } catch (const nlohmann::json::exception&) {
      // A field of another release must not hide the other nodes.
    }
  }
  return by_node;
}

std::string storage_table(const cluster_view& view, bool colour) {
  const auto by_node = storage_in(view);
  if (by_node.empty()) return {};
  std::vector<table::column> columns{{"KEYS ON DISK"}};
  for (const auto* title : {"FILES", "FREE", "TO COMPACT", "BUDGET", "UNWRITTEN", "CACHE HITS"})
    columns.push_back({title, table::align::right});
  table output{std::move(columns)};
  for (const auto& node : view.nodes) {
    if (!by_node.contains(node.id)) continue;
    const auto& used = by_node.at(node.id);
    std::vector<table::cell> cells{{node.id}};
    for (const auto size :
         {used.file_bytes, used.free_bytes, used.compaction_bytes, used.budget_bytes, used.unwritten_bytes})
      cells.push_back({size_text(size)});
    const auto reads = used.cached_reads + used.disk_reads;
    cells.push_back({reads == 0 ? "-" : std::to_string(100 * used.cached_reads / reads) + " %"});
    output.add(std::move(cells));
  }
  return '\n' + output.render(colour);
}

}  // namespace bulwark::cluster

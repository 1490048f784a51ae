// SPDX-License-Identifier: BSD-3-Clause
#include "admin/log_ends.hpp"

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"

namespace bulwark::cluster {

log_ends ask_log_ends(const cluster_directory& directory, const cluster_config& config,
                      std::chrono::milliseconds timeout) {
  std::vector<control_question> questions;
  questions.reserve(config.nodes.size());
  for (const auto& node : config.nodes)
    questions.push_back(to_node(directory, node.id, compact({{"do", "log_ends"}})));
  const auto answers = ask_all(questions, timeout);
  log_ends found;
  for (std::size_t index = 0; index < answers.size(); ++index) {
    const auto& node = config.nodes[index].id;
    const auto response = parse_object(answers[index].line);
    const auto& ends = field_or_null(response, "ends");
    if (!ends.is_object()) {
      found.problem = node + ": " + (answers[index].ok() ? refusal_in(response) : answers[index].error);
      continue;
    }
    for (const auto& entry : ends.items()) {
      auto& furthest = found.furthest[entry.key()];
      furthest = std::max(furthest, field<std::uint64_t>(ends, entry.key().c_str()).value_or(0));
      found.groups_by_node[node].push_back(entry.key());
    }
  }
  return found;
}

}  // namespace bulwark::cluster

// SPDX-License-Identifier: BSD-3-Clause
#include "group_json.hpp"

#include <map>

#include "admin/node_file.hpp"
#include "bulwark/consensus/core/configuration.hpp"

namespace bulwark::node {

nlohmann::json failure(const std::string& text) { return {{"ok", false}, {"error", text}}; }

nlohmann::json read_shallow(const std::string& text) try {
  const auto is_shallow = [](int depth, nlohmann::json::parse_event_t, const nlohmann::json&) {
    return depth <= 16 ? true : throw std::length_error{"nested too deeply"};
  };
  return nlohmann::json::parse(text, is_shallow, false);
} catch (const std::length_error&) {
  return nullptr;
}

nlohmann::json names_of(const std::vector<std::uint32_t>& nodes) {
  auto names = nlohmann::json::array();
  for (const auto node : nodes) names.push_back(cluster::name_of_node(node));
  return names;
}

std::optional<consensus::change_group> to_change(const nlohmann::json& what) {
  using consensus::change_kind;
  static const std::map<std::string, change_kind> kinds{{"add", change_kind::add},
                                                        {"promote", change_kind::promote},
                                                        {"remove", change_kind::remove},
                                                        {"replace", change_kind::replace}};
  const auto text = [&](const char* name) {
    const auto found = what.find(name);
    return found != what.end() && found->is_string() ? found->get<std::string>() : std::string{};
  };
  const auto kind = kinds.find(text("change"));
  const auto node = cluster::number_of(text("node")), by = cluster::number_of(text("by"));
  if (kind == kinds.end() || node == 0 || (kind->second == change_kind::replace && by == 0))
    return std::nullopt;
  return consensus::change_group{static_cast<std::uint8_t>(kind->second), node, by, {}};
}

std::uint32_t newcomer_of(const consensus::change_group& change) {
  switch (consensus::change_kind{change.kind}) {
    case consensus::change_kind::add:
    case consensus::change_kind::promote: return change.node;
    case consensus::change_kind::replace: return change.by;
    case consensus::change_kind::assign:
    default: return 0;
  }
}

nlohmann::json to_json(consensus::change_outcome how) {
  const std::string text = to_string(how);
  if (how == consensus::change_outcome::changed || how == consensus::change_outcome::already_so)
    return {{"ok", true}, {"outcome", text}};
  auto answer = failure("the members were not changed: " + text);
  answer["outcome"] = text;
  if (how == consensus::change_outcome::lost)
    answer["error"] = "whether the members were changed is not known: the leadership was lost";
  return answer;
}

}  // namespace bulwark::node

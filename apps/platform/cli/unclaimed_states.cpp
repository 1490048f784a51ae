// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <iostream>
#include <map>
#include <string>
#include <vector>

#include "admin/cluster_contact.hpp"
#include "admin/warnings_in.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/table.hpp"
#include "unclaimed_states.hpp"

namespace bulwark::cluster {
namespace {

/// Asks every node which replicated states its program does not declare.
class unclaimed_states {
 public:
  explicit unclaimed_states(const common_options& common)
      : common_{common}, directory_{resolve_cluster(common)}, config_{require_config(directory_)} {
    std::vector<control_question> questions;
    questions.reserve(config_.nodes.size());
    for (const auto& node : config_.nodes)
      questions.push_back(to_node(directory_, node.id, R"({"do":"status"})"));
    const auto answers = ask_all(questions, std::max(common.timeout, status_timeout));
    if (std::ranges::none_of(answers, &control_answer::ok)) throw nobody_answers(directory_);
    for (std::size_t index = 0; index < answers.size(); ++index)
      for (const auto& warning : warnings_in(parse_object(answers[index].line)))
        if (warning.about.starts_with(warning_prefix))
          nodes_by_state_[warning.about.substr(warning_prefix.size())].push_back(config_.nodes[index].id);
  }

  void print() const {
    auto rows = nlohmann::ordered_json::array();
    table output{{{"NAME"}, {"UNCLAIMED ON"}}};
    for (const auto& [name, nodes] : nodes_by_state_) {
      rows.push_back({{"name", name}, {"unclaimed_on", nodes}});
      output.add({{name},
                  {std::to_string(nodes.size()) + " of " + std::to_string(config_.nodes.size()) + " nodes"}});
    }
    if (common_.json)
      std::cout << compact({{"states", rows}}) << '\n';
    else if (rows.empty())
      std::cout << "No replicated state is unclaimed.\n";
    else
      std::cout << output.render(false);
  }

  void drop(const std::string& name) const {
    if (!nodes_by_state_.contains(name))
      throw failure{exit_code::unhealthy, "there is no unclaimed state \"" + name + '"',
                    "`bulwark states` lists them"};
    for (const auto& node : config_.nodes)
      if (!std::ranges::contains(nodes_by_state_.at(name), node.id))
        throw failure{exit_code::unhealthy, node.id + " still uses this state, or does not answer",
                      "every node must be up and run a program without it"};
    const auto request = compact({{"do", "drop_state"}, {"name", name}});
    const auto answer =
        ask(to_node(directory_, config_.nodes.front().id, request), std::max(common_.timeout, drop_timeout));
    if (!answer.ok())
      throw failure{exit_code::unreachable, answer.error, "`bulwark states` shows whether it was dropped"};
    const auto reply = parse_object(answer.line);
    if (!field<bool>(reply, "ok").value_or(false)) throw failure{exit_code::unhealthy, refusal_in(reply)};
    std::cout << (common_.json ? answer.line : one_line(name) + " dropped") << '\n';
  }

 private:
  static constexpr std::string_view warning_prefix = "unclaimed-state/";
  static constexpr std::chrono::milliseconds status_timeout{2000}, drop_timeout{15'000};

  const common_options& common_;
  const cluster_directory directory_;
  const cluster_config config_;
  std::map<std::string, std::vector<std::string>> nodes_by_state_;
};

}  // namespace

void list_unclaimed_states(const common_options& common) { unclaimed_states{common}.print(); }

void drop_unclaimed_state(const common_options& common, const std::string& name) {
  unclaimed_states{common}.drop(name);
}

}  // namespace bulwark::cluster

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <CLI/CLI.hpp>
#include <chrono>
#include <string>
#include <vector>

#include "bulwark/cluster/commands.hpp"

namespace bulwark {

/// The options of `up`, of which some make a cluster by other commands as well. Must outlive the parse.
class up_line {
 public:
  explicit up_line(cluster::node_line_reader drain_time);

  void add_to(CLI::App& up);
  /// What a new cluster is like.
  void add_shape(CLI::App& to);

  /// After the parse.
  [[nodiscard]] cluster::up_options chosen(std::chrono::seconds wait) const;
  [[nodiscard]] const cluster::cluster_wish& wish() const { return options_.wish; }

 private:
  void add_passed_on(CLI::App& up, const std::string& name, const std::string& help);

  cluster::up_options options_;
  std::vector<std::string> extra_arguments_;
};

}  // namespace bulwark

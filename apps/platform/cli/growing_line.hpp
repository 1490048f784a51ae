// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <string>

#include "bulwark/cluster/commands.hpp"

namespace bulwark {

/// The commands by which machines and people come and go.
class growing_line {
 public:
  /// Adds a command with its name, its help and what it does.
  using adder = std::function<CLI::App&(std::string, std::string, std::function<cluster::exit_code()>)>;

  void add_to(const cluster::common_options& common, const adder& add);

 private:
  cluster::invite_options invitation_;
  std::string first_;  ///< the first word behind the command
  std::string token_;
  std::string names_;
  bool is_forced_ = false;
  int wait_s_ = 60;
};

}  // namespace bulwark

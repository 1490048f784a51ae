// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "admin/store_support.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/command_line.hpp"

namespace bulwark::cluster {

/// Holds what the commands need to know about the program that they are part of.
struct program_context {
  store_support store;
  node_line_reader drain_time;
  command_helps helps;
  std::string app_version{};  ///< This is empty if the application has none.
};

}  // namespace bulwark::cluster

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <mutex>

#include "bulwark/supervision/process_child.hpp"

namespace bulwark::child_processes {

/// Holds what main() has defined before run_if_isolated(), which is the same in all processes of a program.
struct isolation_setup {
  [[nodiscard]] static isolation_setup& of_process();

  std::map<std::string, std::function<caf::actor(const bulwark::detail::isolated_start&)>> definitions;
  isolation_hooks hooks;
  bool is_complete = false;  ///< Nothing changes from then on.
  std::mutex mutex;
};

/// These return the data of the frames `settings` and `start`.
[[nodiscard]] std::string settings_data(const isolation_hooks& hooks);
[[nodiscard]] std::string start_data(const bulwark::detail::isolated_code& code,
                                     const std::optional<services>& names);

}  // namespace bulwark::child_processes

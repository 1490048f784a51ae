// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/fwd.hpp>
#include <functional>
#include <string>
#include <vector>

#include "bulwark/consensus/application_part.hpp"
#include "bulwark/consensus/replicated.hpp"
#include "bulwark/supervision/core/child_spec.hpp"
#include "bulwark/supervision/services.hpp"
#include "bulwark/supervision/supervisor.hpp"

namespace bulwark {

/// What runs on each node of a cluster, beside what a node consists of anyway.
struct application {
  /// Of the program, in its messages and in the default directory of its data.
  std::string name = "bulwark";
  /// Called once in each process, with the services of the whole cluster. Empty: nothing of its own.
  std::function<std::vector<child>(const services& names)> children{};
  /// Of the supervisor of these children. If it gives up, it is restarted, and in the end the process is.
  supervisor_flags flags{.strategy = restart_strategy::one_for_one, .intensity = 5};
  /// What all nodes keep in common; see consensus::replicate(). services::whereis() finds each by its name.
  std::vector<consensus::replicated_state> states{};
  /// What a node can be given, see distributed_child_options::role.
  std::vector<std::string> roles{};
  /// Changes bounds and times of the services, as in `options.anomalous_weight = 0.5`. What a node knows by
  /// itself, such as `self` and `group`, is filled in later.
  std::function<void(services_options& options)> services{};
  /// Registers the message types of the application: `add_messages<caf::id_block::shop>(config)`.
  std::function<void(caf::actor_system_config& config)> configure{};
  std::vector<program_command> commands{};
  /// Its own, which nodes take on the command line and in their file as they take bulwark's.
  std::vector<application_option> options{};
  /// Services, jobs, keyed services and fronts. Their children start before `children`, those of fronts last.
  std::vector<application_part> parts{};
  /// The application's own version, such as "2.4.1". `ps`, the dashboard and the metrics show it for each
  /// node.
  std::string version{};
};

/// The same without parts: what those had stands in the other fields.
[[nodiscard]] application with_parts_taken_in(application app);

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

#include "bulwark/supervision/isolated_child.hpp"
#include "bulwark/supervision/process_protocol.hpp"

/// The parts of an application build their supervised processes from these. This header is internal and is
/// not installed.
namespace bulwark::child_processes {

/// A node_warning whose subject begins with this says that a process is starting, within its own time limit.
inline constexpr std::string_view slow_start_subject = "slow-start-";

/// Each busy process occupies one of the scheduler's spare threads.
inline constexpr std::uint32_t pool_processes_max = 64;

/// A message that crashes a process must not slow down the others. A process that fails by itself backs off
/// separately.
inline constexpr backoff_options pool_restart_delays{.initial = std::chrono::milliseconds{1},
                                                     .max = std::chrono::milliseconds{1}};

class process_source;

enum class availability : std::uint8_t { ready, restarting, cannot_start };

/// Describes a kind of process. The children that are made from it share one spare.
struct process_definition {
  std::shared_ptr<process_source> source{};
  std::function<std::unique_ptr<process_protocol>(caf::actor_system&)> make_protocol{};
  std::string start_data{};
  process_options limits{};
  std::optional<services> names{};
  /// These two may convert requests and answers whose types cannot leave this process.
  std::function<caf::message(const caf::message&, std::stop_token& cancellation)> convert_request{};
  std::function<caf::message(const caf::message&)> convert_answer{};
  /// It hears of a failure before the requester does. It may hear the same value repeatedly.
  std::function<void(availability)> on_availability = [](availability) {};
};

// These functions throw std::invalid_argument.

/// Defines processes of this executable.
[[nodiscard]] process_definition isolated_definition(const bulwark::detail::isolated_code& code,
                                                     const std::optional<services>& names);
/// Defines processes that speak on their standard input and output. The caller adds the protocol.
[[nodiscard]] process_definition program_definition(const std::vector<std::string>& command);

[[nodiscard]] child process_child(std::string id, const process_definition& definition);

/// Returns a supervisor with the processes of a service, which it publishes as this node's instance.
[[nodiscard]] child process_pool(const services& names, const std::string& name,
                                 const process_pool_options& options, process_definition definition);

/// Lets a program give its isolated processes more than messages. Each function may be empty.
struct isolation_hooks {
  // These run in the parent.
  std::function<std::string()> save_settings{};
  std::uint32_t (*cluster_version)() = nullptr;
  // These run in the isolated process, in this order.
  std::function<void(const std::string&)> load_settings{};
  std::function<void(caf::actor_system_config&)> configure{};
  std::function<void(const services&)> prepare{};
  void (*set_cluster_version)(std::uint32_t) = nullptr;
};

/// Implements run_if_isolated(). The first call counts.
void run_if_isolated_with(isolation_hooks hooks);

/// Lets `define` create isolated parts although run_if_isolated() has been called. A child process must do
/// the same in isolation_hooks::prepare.
void with_late_definitions(const std::function<void()>& define);

/// Returns the stop token of the request that the actor of this isolated process is handling.
[[nodiscard]] std::stop_token cancellation_of(service_actor& self);

}  // namespace bulwark::child_processes

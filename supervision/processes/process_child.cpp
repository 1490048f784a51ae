// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/process_child.hpp"

#include <fstream>

#include "binary_protocol.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "isolated_main.hpp"
#include "process_actor.hpp"
#include "worker_process.hpp"

namespace bulwark {

std::string process_options::validate() const {
  if (memory_max != 0 && memory_max < 16_MiB)
    return "memory_max is " + std::to_string(memory_max) +
           " bytes; expected 0 for no limit, or at least 16_MiB";
  if (time_limit <= duration::zero()) return "time_limit is not above zero";
  if (start_timeout <= duration::zero()) return "start_timeout is not above zero";
  return {};
}

bool detail::simulates_isolation() { return is_simulated(); }

child detail::isolated_child_of(std::string id, const process_options& options, const isolated_code& code,
                                const std::optional<services>& names) {
  auto definition = child_processes::isolated_definition(code, names);
  definition.limits = options;
  return child_processes::process_child(std::move(id), definition);
}

namespace child_processes {

process_definition isolated_definition(const bulwark::detail::isolated_code& code,
                                       const std::optional<services>& names) {
  const auto& setup = isolation_setup::of_process();
  if (!setup.is_complete)
    throw std::invalid_argument{
        "a program with isolated children must call bulwark::run_if_isolated() at the start of main()"};
  if (code.definition.empty() && !code.function)
    throw std::invalid_argument{
        "an isolated service or job kind must belong to a part that main() creates before it calls "
        "run_program() or run_if_isolated()"};
  // With the same arguments, main() takes the same way to run_if_isolated().
  process_command command{.arguments = {}, .is_own_executable = true};
  std::ifstream command_line{"/proc/self/cmdline"};
  for (std::string word; std::getline(command_line, word, '\0');) command.arguments.push_back(word);
  if (const auto problem = binary_protocol{nullptr}.encode(
          {.kind = frame_kind::settings, .text = settings_data(setup.hooks)}, command.greeting))
    throw std::invalid_argument{error_text(problem)};
  const auto make_protocol = [version = setup.hooks.cluster_version](caf::actor_system& system) {
    return std::make_unique<binary_protocol>(&system, version);
  };
  return {.source = std::make_shared<process_source>(std::move(command)),
          .make_protocol = make_protocol,
          .start_data = start_data(code, names),
          .names = names};
}

process_definition program_definition(const std::vector<std::string>& command) {
  if (command.empty() || command.front().empty())
    throw std::invalid_argument{"the command of an external program is empty"};
  return {.source = std::make_shared<process_source>(process_command{command})};
}

child process_child(std::string id, const process_definition& definition) {
  if (const auto problem = definition.limits.validate(); !problem.empty())
    throw std::invalid_argument{id + ": " + problem};
  child made;
  made.spec.id = std::move(id);
  made.spec.mail.carry_over = true;
  made.reports_ready = true;
  made.start = [state = std::make_shared<process_child_state>(definition)](caf::actor_system& system,
                                                                           const caf::actor& supervisor) {
    return spawn_process_actor(system, state, supervisor);
  };
  made.gone = [source = definition.source](bool) { source->stop_spare(); };
  return made;
}

}  // namespace child_processes

}  // namespace bulwark

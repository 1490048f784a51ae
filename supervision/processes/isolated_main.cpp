// SPDX-License-Identifier: BSD-3-Clause
// This file turns a new process of the program into an isolated one.
#include "isolated_main.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>

#include "bulwark/actors/child_name.hpp"
#include "bulwark/actors/core/wire.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/tracing.hpp"
#include "bulwark/supervision/messages.hpp"
#include "crashes/code_address.hpp"
#include "crashes/crash_handler.hpp"
#include "isolated_host.hpp"
#include "policies/policy_directory.hpp"
#include "services/services_state.hpp"
#include "worker_process.hpp"

namespace bulwark::child_processes {

namespace {

constinit int own_crash_record = -1;
constinit isolated_host* own_host = nullptr;
constinit thread_local bool allows_late_definitions = false;

void write_address(wire_writer& out, std::uintptr_t address) {
  const auto code = crashes::portable_address(address);
  out.write(code.module, code.offset);
}

std::uintptr_t read_address(wire_reader& in) {
  const auto module = in.take<std::string>();
  return crashes::local_address({module, in.take<std::uint64_t>()});
}

/// Returns services whose references all lead to the parent.
services services_of_parent(caf::actor_system& system, parent_link& link, wire_reader& in) {
  services_options options{.self = in.take<std::uint32_t>(),
                           .group = {[] { return nullptr; }, [] { return node_life{}; },
                                     make_relay(system, [](const letter&) {})}};
  for (auto count = in.take_count(4); count > 0; --count) {
    const auto name = in.take<std::string>();
    options.everywhere[name] = link.handle_for(receiver_kind::state, name);
  }
  services names{system, std::move(options)};
  names.state()->find_in_parent = std::bind_front(&parent_link::handle_for, &link);
  return names;
}

caf::actor spawn_actor(caf::actor_system& system, const services& names, wire_reader& in) {
  const auto definition = in.take<std::string>();
  const auto function = read_address(in);
  bulwark::detail::isolated_start start{system, names, read_address(in), {}};
  for (auto count = in.take_count(8); count > 0; --count) {
    auto& argument = start.arguments.emplace_back();
    in.read(argument.form, argument.bytes, argument.schema);
  }
  if (definition.empty()) {
    if (function == 0 || start.behaviour == 0)
      throw std::logic_error{"the library with the isolated code must be loaded before run_if_isolated()"};
    // NOLINTNEXTLINE(performance-no-int-to-ptr): the address comes from another process
    return reinterpret_cast<decltype(bulwark::detail::isolated_code::function)>(function)(start);
  }
  const auto& definitions = isolation_setup::of_process().definitions;
  if (!definitions.contains(definition))
    throw std::logic_error{"the isolated process has not defined \"" + definition +
                           "\"; main() must create the same parts each time it runs"};
  return definitions.at(definition)(start);
}

process_frame await_frame(parent_link& link) {
  for (;;) {
    if (auto frame = link.next_frame()) return std::move(*frame);
    if (!link.read_frames()) ::_exit(0);
  }
}

[[noreturn]] void run_isolated(int socket, const isolation_hooks& hooks) {
  for (const int descriptor : {socket, own_crash_record}) ::fcntl(descriptor, F_SETFD, FD_CLOEXEC);
  ::prctl(PR_SET_NAME, "spare");
  std::fflush(stdout);
  std::setvbuf(stdout, nullptr, _IONBF, 0);  // What was printed before a crash must not be lost.
  // A service manager signals all processes at once, but the node needs its workers while it drains. Unlike
  // SIG_IGN, a handler is not inherited by other programs.
  for (const int ignored : {SIGTERM, SIGPIPE}) std::signal(ignored, [](int) {});
  crashes::install_crash_handler({[] { return own_crash_record; }});
  request_tracing::has_begun = true;

  parent_link link{socket};
  const auto settings = await_frame(link).text;
  link.forward_log(static_cast<std::uint8_t>(settings.at(0)));
  if (hooks.load_settings) hooks.load_settings(settings.substr(1));
  node_config config{{.threads = 1}};
  add_supervision_messages(config);
  if (hooks.configure) hooks.configure(config);
  caf::actor_system system{config};
  link.use_system(system);
  policy_actors::find_policies_with(std::bind_front(&parent_link::handle_for, &link, receiver_kind::policy));
  isolated_host host{system, link};
  own_host = &host;
  // If a handler calls exit(), destructors must not take static objects away from the other threads.
  const auto exit_at_once = [](int code, void*) {
    std::fflush(nullptr);
    ::_exit(code);
  };
  ::on_exit(exit_at_once, nullptr);

  const auto start = await_frame(link);  // A spare waits here.
  ::prctl(PR_SET_NAME, start.key.c_str());
  child_being_started = start.key;
  if (hooks.set_cluster_version) hooks.set_cluster_version(start.cluster_version);
  wire_reader in{start.text};
  const auto names = services_of_parent(system, link, in);
  try {
    if (hooks.prepare) hooks.prepare(names);
    host.serve(spawn_actor(system, names, in), hooks.set_cluster_version);
  } catch (...) {
    host.exit_with(error_of_exception(std::current_exception()));
  }
}

}  // namespace

isolation_setup& isolation_setup::of_process() {
  static auto& setup = *new isolation_setup;
  return setup;
}

std::string settings_data(const isolation_hooks& hooks) {
  return static_cast<char>(spdlog::get_level()) + (hooks.save_settings ? hooks.save_settings() : "");
}

std::string start_data(const bulwark::detail::isolated_code& code, const std::optional<services>& names) {
  std::string data;
  wire_writer out{data};
  const auto states = names ? names->state()->options().everywhere : std::map<std::string, caf::actor>{};
  out.write(names ? names->node() : 1, static_cast<std::uint32_t>(states.size()));
  for (const auto& [name, state] : states) out.write(name);
  out.write(code.definition);
  write_address(out, reinterpret_cast<std::uintptr_t>(code.function));
  write_address(out, code.behaviour);
  out.write(static_cast<std::uint32_t>(code.arguments.size()));
  for (const auto& argument : code.arguments) out.write(argument.form, argument.bytes, argument.schema);
  return data;
}

void run_if_isolated_with(isolation_hooks hooks) {
  auto& setup = isolation_setup::of_process();
  std::unique_lock guard{setup.mutex};
  if (std::exchange(setup.is_complete, true)) return;
  setup.hooks = std::move(hooks);
  guard.unlock();
  int socket = -1, parent = 0;
  const char* value = std::getenv(isolation_variable);
  // A program that main() has started on its way here has inherited the variable, but has another parent.
  if (!value || std::sscanf(value, "%d,%d,%d", &socket, &own_crash_record, &parent) != 3 ||
      parent != ::getppid())
    return;
  ::unsetenv(isolation_variable);
  run_isolated(socket, setup.hooks);
}

void with_late_definitions(const std::function<void()>& define) {
  auto& setup = isolation_setup::of_process();
  std::unique_lock guard{setup.mutex};
  const auto earlier = setup.definitions;
  const bool was_allowed = std::exchange(allows_late_definitions, setup.hooks.prepare != nullptr);
  guard.unlock();
  try {
    define();
  } catch (...) {
    // The caller may try again, and its definitions must then get the numbers that they have in a child.
    guard.lock();
    setup.definitions = earlier;
    allows_late_definitions = was_allowed;
    throw;
  }
  allows_late_definitions = was_allowed;
}

std::stop_token cancellation_of(service_actor& self) {
  return own_host->cancellation_of(self.current_message_id());
}

}  // namespace bulwark::child_processes

namespace bulwark {

void run_if_isolated(const std::function<void(caf::actor_system_config&)>& configure) {
  child_processes::run_if_isolated_with({.configure = configure});
}

std::string detail::define_isolated(const std::string& name,
                                    std::function<caf::actor(const isolated_start&)> spawn) {
  auto& setup = child_processes::isolation_setup::of_process();
  const std::lock_guard guard{setup.mutex};
  if (setup.is_complete && !child_processes::allows_late_definitions) return {};
  auto definition = name + '#' + std::to_string(setup.definitions.size() + 1);
  setup.definitions.emplace(definition, std::move(spawn));
  return definition;
}

caf::behavior detail::run_isolated_start(service_actor& self, const std::function<caf::behavior()>& make) {
  return child_processes::own_host->run_start(self, make);
}

caf::invoke_message_result detail::run_isolated_turn(
    service_actor& self, caf::mailbox_element& element,
    const std::function<caf::invoke_message_result()>& consume) {
  return child_processes::own_host->run_turn(self, element, consume);
}

}  // namespace bulwark

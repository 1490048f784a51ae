// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/testkit/observed_tree.hpp"

#include <gtest/gtest.h>
#include <caf/all.hpp>
#include <cstdio>
#include <ostream>

#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/one_line.hpp"
#include "tree_inspection.hpp"

namespace bulwark::testkit {

namespace {

std::string time_since(instant begin, instant now) {
  char text[32];
  std::snprintf(text, sizeof text, "%+10.3f s  ", std::chrono::duration<double>(now - begin).count());
  return text;
}

caf::actor incarnation_of(const child_path& whom) {
  auto handle = whom.tree->find(whom.path);
  if (!handle) ADD_FAILURE() << "there is no \"" << whom.path << "\" to act on\n" << whom.tree->report();
  return handle;
}

}  // namespace

observed_tree::observed_tree(deterministic_system& world, supervisor_options options)
    : world_{world}, running_before_{world.system().registry().running()}, since_{world.now()} {
  options.sink = recorder_.sink();
  root_ = spawn_supervisor(world_.system(), std::move(options));
  root_->attach_functor([into = exit_reason_](const caf::error& reason) { *into = reason; });
  world_.drain();
}

observed_tree::~observed_tree() {
  const auto limit = std::chrono::minutes{1};
  const auto before = report();
  ask_to_stop(root_);
  world_.advance(
      limit);  // while it is held: an actor that nobody can reach ends without stopping its children
  root_ = nullptr;
  world_.drain();
  const auto running = world_.system().registry().running();
  if (running > running_before_)
    ADD_FAILURE() << running - running_before_
                  << " actors are left one minute after the tree was stopped; there are "
                  << testing::PrintToString(world_.actors_left()) << "; before that:\n"
                  << before;
}

caf::actor observed_tree::find(std::string_view path) { return detail::find_child(root_, path); }

std::vector<std::string> observed_tree::lines() const {
  std::vector<std::string> result;
  for (const auto& [path, state] : detail::child_states(root_))
    result.push_back(one_line(path) + ' ' + state);
  return result;
}

std::string observed_tree::report() const {
  std::string text = "events:\n";
  for (const auto& event : recorder_.events()) text += time_since(since_, event.at) + to_string(event) + '\n';
  text += "tree:\n";
  for (const auto& line : lines()) text += "  " + line + '\n';
  return text;
}

void crash(const child_path& victim, std::string_view what) {
  const auto handle = incarnation_of(victim);
  if (!handle) return;
  detail::inject_crash(handle, what);
  victim.tree->drain();
}

void end_normally(const child_path& whom) { end_with(whom, {}); }

void end_with(const child_path& whom, caf::error reason) {
  const auto handle = incarnation_of(whom);
  auto* actor = actor_as<caf::scheduled_actor>(handle);
  if (!actor) return;
  // CAF passes over an order to end without a reason. No actor runs at the moment, so its handler may be set.
  actor->set_exit_handler(
      [reason = std::move(reason)](caf::scheduled_actor* self, caf::exit_msg&) { self->quit(reason); });
  caf::anon_send<caf::message_priority::high>(handle, caf::exit_msg{handle.address(), shutdown_reason()});
  whom.tree->drain();
}

void kill(const child_path& victim) {
  kill_now(incarnation_of(victim));
  victim.tree->drain();
}

void send(const child_path& whom, caf::message what) {
  if (const auto handle = incarnation_of(whom)) caf::anon_send(handle, std::move(what));
  whom.tree->drain();
}

void for_all_schedules(std::uint64_t count,
                       const std::function<void(deterministic_system& world, std::uint64_t seed)>& body) {
  deterministic_system world;
  for (std::uint64_t seed = 0; seed < count; ++seed) {
    SCOPED_TRACE("schedule " + std::to_string(seed));
    world.shuffle(seed);
    body(world, seed);
    const auto left = world.system().registry().running();
    if (left > 0)
      ADD_FAILURE() << left << " actors are left: " << testing::PrintToString(world.actors_left());
    if (testing::Test::HasFailure()) return;
  }
}

void PrintTo(const observed_tree& tree, std::ostream* out) { *out << tree.report(); }

}  // namespace bulwark::testkit

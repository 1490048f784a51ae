// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/testkit/deterministic_system.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <caf/all.hpp>
#include <optional>
#include <stdexcept>
#include <unordered_map>
#include <utility>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/supervision/isolated_child.hpp"
#include "bulwark/supervision/messages.hpp"
#include "bulwark/testkit/eventually.hpp"
#include "bulwark/testkit/manual_scheduler.hpp"

namespace bulwark::testkit {

namespace {

/// A test program usually has GoogleTest's main(), so its isolated processes branch off before the first
/// test.
class isolation_listener final : public testing::EmptyTestEventListener {
  void OnTestProgramStart(const testing::UnitTest&) override { run_if_isolated(); }
};

[[maybe_unused]] const bool listens_for_isolation = [] {
  testing::UnitTest::GetInstance()->listeners().Append(new isolation_listener);
  return true;
}();

/// Counts as running for the actor system, which waits for its end.
caf::actor is_running(const caf::actor_addr& whom) {
  const auto actor = caf::actor_cast<caf::actor>(whom);
  const bool counts =
      actor && caf::actor_cast<caf::abstract_actor*>(actor)->getf(caf::abstract_actor::is_registered_flag);
  return counts ? actor : caf::actor{};
}

std::string label_of(const caf::actor& whom) {
  const auto* actor = caf::actor_cast<caf::abstract_actor*>(whom);
  if (const auto* service = dynamic_cast<const service_actor*>(actor)) return service->label();
  const auto* local = dynamic_cast<const caf::local_actor*>(actor);
  return std::string{local ? local->name() : "actor"} + " " + std::to_string(whom.id());
}

}  // namespace

struct deterministic_system::parts {
  caf::actor_system_config config;
  std::unique_ptr<caf::actor_system> system;
  std::optional<manual_scheduler> scheduler;
  std::optional<random_stream> schedule;
  std::unordered_map<const caf::resumable*, caf::actor_addr>
      seen;                   ///< weak, but keeps the address from others
  std::size_t seen_max = 64;  ///< before those that have ended are forgotten

  void note(caf::resumable* job) {
    if (seen.contains(job)) return;
    if (seen.size() >= seen_max) {
      std::erase_if(seen, [](const auto& one) { return !is_running(one.second); });
      seen_max = std::max<std::size_t>(64, 2 * seen.size());
    }
    if (const auto* actor = dynamic_cast<const caf::scheduled_actor*>(job))
      seen.emplace(job, actor->address());
  }

  template <class Choose>
  std::size_t run(std::size_t limit, Choose choose) {
    std::size_t turns = 0;
    for (; !scheduler->jobs().empty(); ++turns) {
      if (turns == limit)
        throw std::runtime_error{"the actors under test are still busy after the limit of turns"};
      choose(scheduler->jobs());
      note(scheduler->jobs().front());
      scheduler->run_once();
    }
    return turns;
  }
};

deterministic_system::deterministic_system(const configuration& configure)
    : parts_{std::make_unique<parts>()} {
  manual_scheduler::use_for(parts_->config);
  add_actors_messages(parts_->config);
  add_supervision_messages(parts_->config);
  if (configure) configure(parts_->config);
  parts_->system = std::make_unique<caf::actor_system>(parts_->config);
  parts_->scheduler.emplace(*parts_->system);
  // A clock at its epoch would make "never" and "now" look alike.
  parts_->scheduler->time() += std::chrono::hours{1};
}

/// CAF waits for all actors to end, for ever: nobody would run them.
deterministic_system::~deterministic_system() {
  const auto running = [this] { return system().registry().running(); };
  if (!system().await_actors_before_shutdown() || running() == 0) return;
  for (auto* job : parts_->scheduler->jobs()) parts_->note(job);
  std::string names;
  std::size_t known = 0;
  for (const auto& [job, address] : parts_->seen)
    if (const auto actor = is_running(address)) {
      names += (known++ == 0 ? ": " : ", ") + label_of(actor);
      kill_now(actor);
    }
  if (running() > known)
    names +=
        (known == 0 ? ": " : ", and ") + std::to_string(running() - known) + " with threads of their own";
  ADD_FAILURE() << running() << " actors are left at the end of their deterministic_system" << names
                << "; stop them, and drain() or advance() until they have ended";
  try {
    drain();
  } catch (const std::exception&) {  // they go on for ever, and are left behind
  }
  // One with a thread of its own may need a moment. What does not end even then has to keep its system.
  if (!eventually(std::chrono::seconds{1}, [&] { return running() == 0; })) (void)parts_.release();
}

std::vector<std::string> deterministic_system::actors_left() const {
  std::vector<std::string> names;
  for (const auto& [job, address] : parts_->seen)
    if (const auto actor = is_running(address)) names.push_back(label_of(actor));
  std::ranges::sort(names);
  return names;
}

caf::actor_system& deterministic_system::system() noexcept { return *parts_->system; }

instant deterministic_system::now() const { return parts_->scheduler->time(); }

std::size_t deterministic_system::drain(std::size_t limit) {
  if (!parts_->schedule) return parts_->run(limit, [](auto&) {});
  return parts_->run(limit, [&random = *parts_->schedule](auto& jobs) {
    std::swap(jobs.front(), jobs[random.below(jobs.size())]);
  });
}

void deterministic_system::shuffle(std::uint64_t seed) { parts_->schedule = random_stream{seed}; }

std::size_t deterministic_system::drain_shuffled(std::uint64_t seed, std::size_t limit) {
  random_stream random{seed};
  return parts_->run(limit,
                     [&random](auto& jobs) { std::swap(jobs.front(), jobs[random.below(jobs.size())]); });
}

void deterministic_system::advance(duration length) {
  parts_->scheduler->advance(length, [this] { drain(); });
}

}  // namespace bulwark::testkit

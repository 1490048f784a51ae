// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <optional>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/testkit/manual_scheduler.hpp"

namespace bulwark::test {

/// An actor system under a manual_scheduler: one thread, and time that passes when the test says so.
class virtual_system {
 public:
  explicit virtual_system(void (*add_messages)(caf::actor_system_config&) = nullptr) {
    if (add_messages != nullptr) add_messages(config_);
    testkit::manual_scheduler::use_for(config_);
    system_.emplace(config_);
    // At zero the clock's first timers would lie in its past.
    scheduler().time() += std::chrono::hours{1};
  }

  caf::actor_system& get() { return *system_; }
  testkit::manual_scheduler scheduler() { return testkit::manual_scheduler{*system_}; }
  [[nodiscard]] instant now() { return scheduler().time(); }

  /// Runs all messages; no time passes.
  void settle() {
    while (scheduler().run_once()) {
    }
  }

  /// Lets time pass, timer by timer.
  void advance(duration by) {
    scheduler().advance(by, [this] { settle(); });
  }

  /// Asks and lets the answer come without time passing; none if there is no answer yet. `Answer` may be
  /// followed by take().
  template <class Answer, class... Question>
  std::optional<Answer> ask(const caf::actor& whom, Question&&... question) {
    caf::scoped_actor self{*system_};
    self->send(whom, std::forward<Question>(question)...);
    settle();
    std::optional<Answer> answer;
    self->receive([&](Answer& a) { answer = std::move(a); }, caf::after(std::chrono::seconds{0}) >> [] {});
    return answer;
  }

 private:
  caf::actor_system_config config_;
  std::optional<caf::actor_system> system_;
};

}  // namespace bulwark::test

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_clock.hpp>
#include <caf/group.hpp>
#include <caf/mailbox_element.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <tuple>

#include "runtime/timer_queue.hpp"

namespace bulwark {

/// Identifies a timeout, so that it can be cancelled or replaced.
struct timeout_key {
  caf::actor_id actor = 0;
  caf::atom_value type{};             ///< This is empty for a request timeout.
  std::optional<std::uint64_t> id{};  ///< This is empty if an actor has only one timeout of the type.
  friend bool operator<(const timeout_key& a, const timeout_key& b) {
    return std::tie(a.actor, a.type, a.id) < std::tie(b.actor, b.type, b.id);
  }
};

struct clock_timer {
  caf::strong_actor_ptr receiver{};
  caf::mailbox_element_ptr message{};  ///< This is null for a request timeout, which rarely fires.
  std::optional<timeout_key> key{};
  caf::group group{};  ///< The group is used if there is no receiver.
};

/// Delivers timeouts and delayed messages. CAF's own clock wakes its thread whenever a timer is set or
/// cancelled, and whenever an actor exits. This clock wakes it only when a timer is due. It is thread-safe.
class node_clock final : public caf::actor_clock, public timer_queue<clock_timer> {
 public:
  /// Delivers due timers in the calling thread until stop() is called.
  void run();

  void set_ordinary_timeout(time_point when, caf::abstract_actor* self, caf::atom_value type,
                            std::uint64_t id) override;
  void set_request_timeout(time_point when, caf::abstract_actor* self, caf::message_id id) override;
  void set_multi_timeout(time_point when, caf::abstract_actor* self, caf::atom_value type,
                         std::uint64_t id) override;
  void cancel_ordinary_timeout(caf::abstract_actor* self, caf::atom_value type) override;
  void cancel_request_timeout(caf::abstract_actor* self, caf::message_id id) override;
  void cancel_timeouts(caf::abstract_actor* self) override;
  void schedule_message(time_point when, caf::strong_actor_ptr receiver,
                        caf::mailbox_element_ptr content) override;
  void schedule_message(time_point when, caf::group target, caf::strong_actor_ptr sender,
                        caf::message content) override;
  void cancel_all() override;

 private:
  void set_timeout(time_point when, caf::abstract_actor& self, const timeout_key& key,
                   caf::mailbox_element_ptr message);
  void add(time_point when, clock_timer timer);
  void cancel(const timeout_key& key);
  [[nodiscard]] timers::node_type take_due();
  static void deliver(clock_timer& timer);

  std::map<timeout_key, timers::iterator> timeouts_;
};

}  // namespace bulwark

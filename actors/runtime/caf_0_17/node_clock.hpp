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

/// By which a timeout is cancelled or replaced.
struct timeout_key {
  caf::actor_id actor = 0;
  caf::atom_value type{};             ///< none: of a request
  std::optional<std::uint64_t> id{};  ///< none: an actor has only one of this type
  friend bool operator<(const timeout_key& a, const timeout_key& b) {
    return std::tie(a.actor, a.type, a.id) < std::tie(b.actor, b.type, b.id);
  }
};

struct clock_timer {
  caf::strong_actor_ptr receiver{};
  caf::mailbox_element_ptr message{};  ///< null: the timeout of a request, which seldom comes
  std::optional<timeout_key> key{};
  caf::group group{};  ///< instead of the receiver
};

/// Timeouts and delayed messages. CAF's own clock wakes its thread for each one that is set or cancelled,
/// and for each actor that ends; this one wakes it only when something is due. Thread-safe.
class node_clock final : public caf::actor_clock, public timer_queue<clock_timer> {
 public:
  /// Delivers what is due, in the calling thread, until stop().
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
  void add(time_point when, clock_timer what);
  void cancel(const timeout_key& key);
  [[nodiscard]] timers::node_type take_due();
  static void deliver(clock_timer& what);

  std::map<timeout_key, timers::iterator> timeouts_;
};

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <functional>
#include <utility>
#include <variant>
#include <vector>

#include "session_messages.hpp"

namespace bulwark::kv {

/// Keeps the messages from the connections of a port to their sessions until a round of the I/O thread has
/// read all ready sockets. The kernel does not report those in the order in which their input arrived, so a
/// session could otherwise publish before an earlier subscription was seen. It belongs to the I/O thread.
class round_mail {
 public:
  using letter = std::variant<client_received, client_changed>;

  /// Runs the round, and then sends its messages in their order.
  void hold_during(const std::function<void()>& round);
  /// Outside a round, it sends at once.
  void send(const caf::actor& session, letter content);

 private:
  void send_held();

  std::vector<std::pair<caf::actor, letter>> held_;
  bool is_in_round_ = false;
};

}  // namespace bulwark::kv

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "bulwark/consensus/application_part.hpp"
#include "bulwark/consensus/outbox.hpp"

namespace bulwark {

class keyed_actor_base;

/// Tells a subscriber that it may have missed messages of a topic, so it should read the current state again.
struct messages_missed {
  std::string topic;
};

/// Adds topics to an application; see docs/topics.md.
[[nodiscard]] application_part topics();

/// Names a channel to which actors on all nodes can publish and subscribe. It is cheap to copy and
/// thread-safe.
class topic {
 public:
  /// Throws std::invalid_argument if the application lacks the part topics(), or unless the name has 1 to 255
  /// bytes.
  topic(const services& names, std::string name);

  /// Returns a future that publishes the message. It succeeds once the brokers of a majority of the nodes
  /// have it.
  template <class Message>
  later<done> publish(const Message& message) const {
    return publish_content(detail::message_for_outbox(message));
  }

  /// Sends the actor each message that is published from now on, and messages_missed, until it exits or
  /// unsubscribes. Subscribing twice has no further effect. Throws std::length_error at 262 144 subscriptions
  /// on one node.
  void subscribe(service_actor* subscriber) const;
  /// A keyed actor stops when it is idle, so it cannot subscribe. Use send_when_saved() to reach it.
  void subscribe(keyed_actor_base* subscriber) const = delete;
  void unsubscribe(service_actor* subscriber) const;

  /// Subscribes a function for as long as the result is held. The function runs in the node's broker, so it
  /// must be quick, and it must not throw. It returns false if it has no room for the
  /// message, and is then offered messages_missed until it accepts that.
  [[nodiscard]] std::shared_ptr<const void> listen(std::function<bool(const caf::message&)> listener) const;

 private:
  later<done> publish_content(const caf::message& content) const;

  services names_;
  std::string name_;
};

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::messages_missed)

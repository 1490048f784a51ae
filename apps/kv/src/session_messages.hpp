// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/type_id.hpp>
#include <memory>
#include <string>

#include "bulwark/kv/core/inbox.hpp"
#include "bulwark/kv/core/server_view.hpp"
#include "channel.hpp"

/// What the front tells a session. These messages never leave the process.
namespace bulwark::kv {

/// Finishes a connection when the last session lets go of it: also when that session is killed, or when the
/// message that was to bring the connection is lost in a dying mailbox.
class client_hold {
 public:
  explicit client_hold(std::shared_ptr<channel> connection) : connection_{std::move(connection)} {}
  client_hold(const client_hold&) = delete;
  client_hold& operator=(const client_hold&) = delete;
  ~client_hold() { connection_->finish(); }

  [[nodiscard]] channel& get() const { return *connection_; }

 private:
  std::shared_ptr<channel> connection_;
};

/// A client connection was given to the session.
struct client_opened {
  client_record client;
  std::shared_ptr<client_hold> connection;
};

/// Bytes of a client came in.
struct client_received {
  std::uint64_t client = 0;
  std::string data;
  subscription_gate::ticket opened{};  ///< It is set if the data looks like a subscription.
};

enum class client_change : std::uint8_t {
  input_ended,  ///< it sends no more, but may still read
  drained,      ///< it has read enough for more to be sent
  closed,       ///< the connection is gone
  paused,       ///< it may have sent nothing for as long as the conversation wants to know
  has_turn,     ///< its login has waited for long enough
  is_shown,     ///< it monitors, and lines wait for it
  is_counted,   ///< The peers know its subscriptions.
  is_woken,     ///< Its blocking command has a signal, or may have timed out.
};

struct client_changed {
  std::uint64_t client = 0;
  client_change what{};
};

/// The node has applied these.
struct session_messages {
  published_messages all;
};

/// Time to look for answers that never came.
struct session_tick {};

/// All that was in the mailbox before has been taken in.
struct session_turn_ended {};

/// The node is about to stop.
struct session_drain {};

}  // namespace bulwark::kv

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::kv::client_opened)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::kv::client_received)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::kv::client_changed)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::kv::session_messages)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::kv::session_tick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::kv::session_turn_ended)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::kv::session_drain)

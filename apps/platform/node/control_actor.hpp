// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <memory>
#include <string>
#include <utility>

#include "bulwark/actors/system_actor.hpp"
#include "control.hpp"
#include "control_socket.hpp"
#include "operation_table.hpp"

namespace bulwark::node {

/// Serves the control socket and runs the actor handlers of the operation table. It accepts an
/// operation_call, and a json_parcel as a request.
class control_actor final : public system_actor {
 public:
  control_actor(caf::actor_config& config, control_options options)
      : system_actor{config}, options_{std::move(options)} {}

  const char* name() const override { return "bulwark.control"; }
  caf::behavior make_behavior() override;
  /// Closes the socket before a restarted actor takes over its path.
  void on_exit() override { socket_.reset(); }

  [[nodiscard]] const control_options& options() const { return options_; }

  /// Runs the handler of the call. A handler may use this to build on another operation.
  void dispatch(operation_call& call);

 private:
  control_options options_;
  std::unique_ptr<control_socket> socket_;
};

/// Returns an error which says that no service got the request, so the client may try another node.
[[nodiscard]] nlohmann::json ask_another(const std::string& reason);

}  // namespace bulwark::node

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::node::operation_call)

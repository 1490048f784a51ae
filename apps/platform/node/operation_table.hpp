// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/supervision/core/node_registry.hpp"

namespace bulwark::node {

class control_actor;

/// The ways in which an admin request reaches a node. Combine them with `|`.
enum class transport : std::uint8_t { socket = 1, admin_port = 2, dashboard = 4 };

[[nodiscard]] constexpr transport operator|(transport left, transport right) {
  return static_cast<transport>(static_cast<unsigned>(left) | static_cast<unsigned>(right));
}

/// Selects the node that executes an operation that the dashboard has requested.
enum class dashboard_route : std::uint8_t {
  named_node,                 ///< The request names the node in "node".
  named_node_keeping_quorum,  ///< The request fails if the quorum depends on the named node.
  leader,                     ///< The leader executes it, and gets the named node in "to".
  this_node,                  ///< The node that serves the dashboard executes it.
};

using reply_function = std::function<void(nlohmann::json)>;

/// A request in progress.
struct operation_call {
  nlohmann::json request;  ///< Its field "do" names the operation.
  reply_function reply;    ///< The handler must call this exactly once.
  transport via = transport::socket;
  std::optional<instant> retry_deadline{};  ///< A handler that requeues the call keeps its deadline here.
  bool is_audited = false;                  ///< The audit log has this call, or the one that it is a part of.

  /// Returns a field of the request, or null if it is missing.
  [[nodiscard]] nlohmann::json argument(const char* name) const {
    return request.value(name, nlohmann::json{});
  }
};

/// Runs in the control actor. It must not block, and may reply after it has returned.
using actor_handler = std::function<void(control_actor& self, operation_call& call)>;
/// Runs in the transport's thread and returns the response. It may block and throw. The dashboard cannot
/// offer it.
using direct_handler = std::function<nlohmann::json(const nlohmann::json& request)>;

/// One row of the operation table. docs/protocol.md#admin-protocol lists the fields of the requests.
struct admin_operation {
  std::string name;
  /// A caller of the admin port needs this permission. The control socket is protected by its file mode, and
  /// the dashboard requires a token for every operation.
  enrolment::right permission;
  /// The admin port forwards an operation to the control socket if both offer it. Otherwise it needs a
  /// direct_handler.
  transport transports;
  std::variant<actor_handler, direct_handler> handler;
  dashboard_route route = dashboard_route::named_node;
  /// If this is set, a draining node waits for open calls from the control socket and rejects new ones.
  bool delays_drain = false;
  /// If this is set, the admin port overwrites the field "person" with the authenticated user.
  bool takes_user = false;

  [[nodiscard]] bool is_offered_on(transport via) const { return (transports | via) == transports; }
};

/// Holds all admin operations of a node. It is filled before the first transport opens, and any thread may
/// read it from then on.
class operation_table {
 public:
  /// Two rows may have the same name only if they have no transport in common.
  void add(std::vector<admin_operation> rows);

  /// Returns null if the transport offers no such operation.
  [[nodiscard]] const admin_operation* find(std::string_view name, transport via) const;

  /// Lists the operations of a transport as "a, b or c", for error messages.
  [[nodiscard]] std::string list_names(transport via) const;

 private:
  std::vector<admin_operation> rows_;
};

}  // namespace bulwark::node

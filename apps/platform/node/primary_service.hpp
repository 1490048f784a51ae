// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/consensus/core/state_machine.hpp"
#include "bulwark/supervision/supervisor.hpp"

namespace bulwark::node {

/// The settings of the client listener that can change while the node runs.
struct client_listener {
  std::string host;
  std::filesystem::path certificate{};  ///< The listener uses no TLS if this is empty.
  std::filesystem::path key{};
};

/// The service that owns the innermost state machine of a node and its client port. It is the key-value
/// store, unless the program opts out of that. The defaults describe a service without clients. All functions
/// must be thread-safe.
class primary_service {
 public:
  virtual ~primary_service() = default;

  /// Creates an empty state machine. The replica calls this each time it starts.
  [[nodiscard]] virtual std::unique_ptr<consensus::state_machine> make_machine() const = 0;
  /// Returns children for the root supervisor. They start just before the application.
  [[nodiscard]] virtual std::vector<child> children() const { return {}; }
  /// Returns the command that drops the replies that the machine keeps for resent requests, if it has any.
  [[nodiscard]] virtual consensus::bytes forget_answers_command() const { return {}; }

  // -- clients

  /// Returns nothing if the service has no client port.
  [[nodiscard]] virtual std::optional<client_listener> listener() const { return std::nullopt; }
  /// Reopens the port if the settings differ. Throws std::invalid_argument for an unusable certificate.
  virtual void set_listener(const client_listener& /*settings*/) {}
  [[nodiscard]] virtual std::uint16_t port() const { return 0; }
  /// Returns the client port as "host:port", or an empty string.
  [[nodiscard]] virtual std::string address() const { return {}; }
  /// Returns the address to which other nodes redirect clients. It is never a wildcard.
  [[nodiscard]] virtual std::string announced_address() const { return {}; }
  [[nodiscard]] virtual std::size_t connections() const { return 0; }
  /// Stops accepting connections, and closes the open ones once their requests are answered.
  virtual void drain() {}

  // -- status

  /// Adds the service's fields to the response to `status`.
  virtual void add_status(nlohmann::json& /*status*/) const {}
  /// Returns the traffic samples that are newer than the given sample number, for the dashboard.
  [[nodiscard]] virtual nlohmann::json samples_after(std::uint64_t /*number*/, instant /*now*/) const {
    return nlohmann::json::array();
  }
  /// Returns the upper bounds of the samples' latency buckets, in seconds.
  [[nodiscard]] virtual std::vector<double> latency_bounds() const { return {}; }

  // -- peers

  virtual void set_peer_address(std::uint32_t /*peer*/, const std::string& /*announced*/) {}
  /// The service shares the status collector's link channel. Returns whether the packet was for the service.
  virtual bool receive_from_peer(std::uint32_t /*peer*/, std::string_view /*packet*/) { return false; }
  virtual void peer_link_changed(std::uint32_t /*peer*/, bool /*is_up*/) {}
};

}  // namespace bulwark::node

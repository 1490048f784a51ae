// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <memory>

#include "bulwark/client.hpp"

namespace bulwark::fronts {
class connection_pool;
}

namespace bulwark::detail {

/// Sends the requests of a cluster_client to one node until that fails, and then to the next.
class node_rotation {
 public:
  explicit node_rotation(client_options options);

  /// Returns a successful response, or throws call_failed. The `url` of the request is its path and query.
  /// The request gets its idempotency key here.
  incoming_response send(const std::string& route, outgoing_request& request, const call_options& options);

 private:
  [[nodiscard]] caf::expected<incoming_response> attempt(std::size_t node, outgoing_request request) const;

  client_options options_;
  std::shared_ptr<fronts::connection_pool> connections_;
  std::atomic<std::size_t> current_;
};

}  // namespace bulwark::detail

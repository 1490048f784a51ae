// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <boost/asio/steady_timer.hpp>
#include <list>

#include "bulwark/actors/tls_context.hpp"
#include "bulwark/parts/http_client.hpp"
#include "net/client_stream.hpp"
#include "parsed_url.hpp"

namespace bulwark::fronts {

/// Returns the event loop of all HTTP clients. Its thread starts on the first call, and runs until the
/// process exits.
[[nodiscard]] boost::asio::io_context& client_event_loop();

/// Holds the settings and the idle connections of one http_client. Only the event loop may use it after its
/// construction.
class connection_pool : public std::enable_shared_from_this<connection_pool> {
 public:
  explicit connection_pool(http_client_options settings);

  /// Returns an idle connection that the server has not closed, or null.
  [[nodiscard]] std::shared_ptr<net::client_stream> take(const std::string& origin);
  void give_back(const std::string& origin, std::shared_ptr<net::client_stream> stream);

  /// Loading the system's CAs is slow, so it is delayed until they are needed. Throws std::runtime_error.
  SSL_CTX& tls_context();

  const http_client_options options;
  std::optional<parsed_url> proxy;
  std::size_t calls_in_progress = 0;

 private:
  struct idle_connection {
    std::string origin;
    std::shared_ptr<net::client_stream> stream;
    instant expires_at;
  };

  void close_expired();

  std::shared_ptr<SSL_CTX> tls_;
  std::list<idle_connection> idle_;  ///< The newest connection comes first.
  bool is_sweep_scheduled_ = false;
};

}  // namespace bulwark::fronts

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/time.hpp"
#include "client_stream.hpp"

namespace bulwark::net {

class server;

/// Represents one client of a server. A subclass implements the protocol. All functions run in the server's
/// thread.
class connection : public std::enable_shared_from_this<connection> {
 public:
  connection(std::shared_ptr<server> owner, tcp::socket socket)
      : server_{std::move(owner)}, stream_{std::move(socket)} {}
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;
  virtual ~connection() = default;

  /// Performs the TLS handshake if the server has a certificate, and then calls start().
  void open();
  void close();
  [[nodiscard]] bool is_open() const { return stream_.socket.is_open(); }

  /// The server calls this repeatedly while it drains.
  virtual void on_drain(bool is_grace_over) = 0;

  /// The server calls this repeatedly while `deadline` is in the past.
  virtual void on_deadline() { close(); }

  /// Stops the timeouts while the server works on a request.
  void begin_work() { deadline = waits_for_client_since = instant::max(); }

  /// Runs the action. An exception is logged, and closes only this connection.
  template <class Action>
  void guarded(Action action) {
    if (!contain("a client connection", action).empty()) close();
  }

  instant deadline = instant::max();  ///< The server closes the connection after this time.
  /// Since this time, it is the client's turn: to send a request, or to read a response. A server that runs
  /// out of connections or memory closes the connections that have waited longest.
  instant waits_for_client_since = std::chrono::steady_clock::now();

 protected:
  virtual void start() = 0;
  /// This runs in each call of close().
  virtual void on_close() {}

  /// Shuts down the output, and discards input until the client closes. An immediate close could reset the
  /// connection before the client has read its responses.
  void close_gracefully();
  [[nodiscard]] bool is_closing() const { return is_closing_ || !is_open(); }

  /// Records how much memory the requests and responses of this connection take. Returns false if the number
  /// has grown and the server's total exceeds its limit.
  bool set_buffered_bytes(std::size_t bytes);
  /// Makes it the client's turn.
  void restart_idle_timeout();

  const std::shared_ptr<server> server_;
  client_stream stream_;

 private:
  friend class server;

  void shut_down_output();
  void discard_input();

  std::size_t buffered_bytes_ = 0;
  bool is_closing_ = false;
};

}  // namespace bulwark::net

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/buffers_range.hpp>
#include <functional>
#include <memory>
#include <utility>

struct ssl_ctx_st;

namespace bulwark::net {

using tcp = boost::asio::ip::tcp;

/// Wraps a client's socket, with or without TLS, as a stream for Asio and Beast.
class client_stream {
 public:
  using executor_type = tcp::socket::executor_type;
  using completion_handler = std::function<void(boost::system::error_code)>;

  explicit client_stream(tcp::socket accepted) : socket{std::move(accepted)} {}

  executor_type get_executor() { return socket.get_executor(); }
  [[nodiscard]] bool has_tls() const noexcept { return tls_ != nullptr; }

  void begin_tls(ssl_ctx_st& context, completion_handler handler);
  /// Performs the handshake as a client, which fails unless the certificate is valid for the host name or IP
  /// address.
  void connect_tls(ssl_ctx_st& context, const std::string& host, completion_handler handler);
  /// Says why the peer's certificate was rejected, or returns an empty string. @pre has_tls()
  [[nodiscard]] std::string certificate_problem() const;
  /// Returns whether the input has ended without a TLS close notification.
  [[nodiscard]] bool was_truncated() const;
  /// Sends the TLS close notification. @pre has_tls()
  void end_tls(completion_handler handler);

  /// Makes a write complete as soon as the client reads a little. The kernel would otherwise take megabytes,
  /// and then nothing until a third of them is gone, so that a slow client would look like one that has
  /// stalled.
  void limit_unsent_bytes();

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& destination, Handler&& handler) {
    if (!tls_) return socket.async_read_some(destination, std::forward<Handler>(handler));
    read_tls(first_with_bytes<boost::asio::mutable_buffer>(destination),
             copyable(std::forward<Handler>(handler)));
  }

  template <class Buffers, class Handler>
  void async_write_some(const Buffers& source, Handler&& handler) {
    if (!tls_) return socket.async_write_some(source, std::forward<Handler>(handler));
    write_tls(first_with_bytes<boost::asio::const_buffer>(source), copyable(std::forward<Handler>(handler)));
  }

  tcp::socket socket;

 private:
  struct session;
  using transfer_handler = std::function<void(boost::system::error_code, std::size_t)>;

  template <class Buffer, class Buffers>
  static Buffer first_with_bytes(const Buffers& buffers) {
    for (const Buffer buffer : boost::beast::buffers_range_ref(buffers))
      if (buffer.size() > 0) return buffer;
    return {};
  }

  template <class Handler>
  static transfer_handler copyable(Handler handler) {
    return [shared = std::make_shared<Handler>(std::move(handler))](auto error, auto bytes) {
      (*shared)(error, bytes);
    };
  }
  void read_tls(boost::asio::mutable_buffer destination, transfer_handler handler);
  void write_tls(boost::asio::const_buffer source, transfer_handler handler);

  std::shared_ptr<session> tls_;
};

}  // namespace bulwark::net

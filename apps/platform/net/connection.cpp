// SPDX-License-Identifier: BSD-3-Clause
#include "connection.hpp"

#include <chrono>

#include "server.hpp"

namespace bulwark::net {

using boost::system::error_code;

namespace {

constexpr duration graceful_close_timeout = std::chrono::seconds{1};
constexpr duration handshake_timeout = std::chrono::seconds{10};

}  // namespace

void connection::open() {
  if (!server_->tls_) return start();
  deadline = std::chrono::steady_clock::now() + handshake_timeout;
  stream_.begin_tls(*server_->tls_->current(), [self = shared_from_this()](error_code error) {
    if (error) return self->close();
    self->start();
  });
}

void connection::close() {
  error_code ignored;
  stream_.socket.close(ignored);
  on_close();
  set_buffered_bytes(0);
  server_->connections_.erase(shared_from_this());
}

void connection::close_gracefully() {
  if (std::exchange(is_closing_, true)) return;
  error_code ignored;
  stream_.socket.cancel(ignored);
  deadline = std::chrono::steady_clock::now() + graceful_close_timeout;
  if (!stream_.has_tls()) return shut_down_output();
  stream_.end_tls([self = shared_from_this()](error_code) { self->shut_down_output(); });
}

void connection::shut_down_output() {
  error_code ignored;
  stream_.socket.shutdown(tcp::socket::shutdown_send, ignored);
  discard_input();
}

void connection::discard_input() {
  stream_.socket.async_read_some(boost::asio::buffer(server_->discarded_input_),
                                 [self = shared_from_this()](error_code error, std::size_t) {
                                   if (error) return self->close();
                                   self->discard_input();
                                 });
}

bool connection::set_buffered_bytes(std::size_t bytes) {
  const bool grows = bytes > buffered_bytes_;
  server_->buffered_bytes_ += bytes - std::exchange(buffered_bytes_, bytes);
  return !grows || server_->make_room_for(*this);
}

void connection::restart_idle_timeout() {
  waits_for_client_since = std::chrono::steady_clock::now();
  deadline = waits_for_client_since + server_->settings_.idle_timeout;
}

}  // namespace bulwark::net

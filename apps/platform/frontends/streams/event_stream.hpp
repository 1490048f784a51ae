// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <memory>

#include "net/http_connection.hpp"
#include "stream_source.hpp"

namespace bulwark::fronts {

using event_ptr = std::shared_ptr<const stream_event>;

/// Returns the event `missed`.
[[nodiscard]] event_ptr missed_event(const std::string& reason);

/// Writes events to one client through a bounded queue. Its connection owns it, and it runs in the server's
/// thread.
class event_stream {
 public:
  explicit event_stream(net::connection& client) : client_{client} {}
  event_stream(const event_stream&) = delete;
  event_stream& operator=(const event_stream&) = delete;
  virtual ~event_stream() = default;

  /// If the queue is full, the event `missed` replaces its contents.
  void push(const event_ptr& event);
  /// Does the same with any queued events, to free their memory.
  void drop_backlog();

  /// Ends the stream after the queued events, or within a few seconds.
  void finish();
  /// Sends a keep-alive if the stream is idle, and closes the connection if a write has stalled.
  void on_deadline();

  /// Makes the stream end at this time, and accept no event after it.
  void expire_at(instant time);

 protected:
  struct write_handler {
    void operator()(boost::system::error_code error, std::size_t bytes = 0) const;

    event_stream* stream;
    std::shared_ptr<net::connection> owner;
    event_ptr written;  ///< This keeps the bytes alive. It may be null.
  };

  /// Returns the completion handler for a write. The first write is the response header, which the subclass
  /// starts.
  [[nodiscard]] write_handler begin_write(event_ptr written = {});

  /// Takes one or more events from the queue, and writes them.
  virtual void write_events() = 0;

  virtual void write_end() = 0;

  [[nodiscard]] bool has_events() const { return !queue_.empty(); }
  [[nodiscard]] event_ptr take_event();

  net::connection& client_;

 private:
  void write_next();

  std::deque<event_ptr> queue_;
  std::size_t queued_bytes_ = 0;
  bool is_writing_ = false;
  instant expires_at_ = instant::max();
  instant finish_by_ = instant::max();
};

/// These send the response header, and return the stream.
[[nodiscard]] std::unique_ptr<event_stream> start_event_source(net::connection& client,
                                                               net::client_stream& socket,
                                                               net::response_header header);
[[nodiscard]] std::unique_ptr<event_stream> start_websocket(net::connection& client,
                                                            net::client_stream& socket,
                                                            const net::http::request_header<>& upgrade,
                                                            const std::vector<std::string>& subprotocols);

}  // namespace bulwark::fronts

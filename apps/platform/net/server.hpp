// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <climits>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <unordered_set>
#include <vector>

#include "bulwark/actors/core/peer_address.hpp"
#include "bulwark/actors/tls_context.hpp"
#include "connection.hpp"

namespace bulwark::net {

struct server_settings {
  std::string name;  ///< Starts the server's log lines, as in "a frontend".
  tls_files tls{};   ///< A certificate enables TLS. With a CA, clients must present a certificate, too.
  std::size_t connections_max = 0;
  /// At a limit, a connection makes room for others if it has waited this long for its client.
  duration eviction_age = std::chrono::seconds{1};
  /// Closes new connections for which no room can be made. By default, they wait in the kernel's backlog.
  bool closes_excess_connections = false;
  /// A connection is closed if its file descriptor has this number or a higher one.
  int descriptors_max = INT_MAX;
  std::size_t buffered_bytes_max = SIZE_MAX;  ///< Limits the requests and responses of all connections.
  duration idle_timeout{};  ///< Limits the time to receive a complete request, and to send a response.
  duration sweep_interval = std::chrono::seconds{1};  ///< Deadlines and TLS files are checked this often.
  /// Stops the timer while there are no connections. This suits only a server without TLS that never drains.
  bool sleeps_when_idle = false;
};

/// Accepts TCP connections and runs them in a thread of its own. It must be owned by a shared_ptr.
class server : public std::enable_shared_from_this<server> {
 public:
  /// Throws std::runtime_error if a TLS file is unusable.
  explicit server(server_settings settings);
  server(const server&) = delete;
  server& operator=(const server&) = delete;
  virtual ~server() = default;

  /// Listens like listen_at(), and returns the port. Call it before starting. Throws std::runtime_error.
  std::uint16_t listen(const peer_address& address);

  /// Starts the thread. The owner must call stop() before it releases the server.
  void start();
  /// Starts a thread that keeps the server running until the process exits.
  void start_detached();
  /// Closes all sockets and waits for the thread.
  void stop();

  /// Runs the task in the server's thread. Tasks that arrive together wake the thread only once. This
  /// function is thread-safe.
  void post(std::function<void()> task);

  [[nodiscard]] bool is_draining() const noexcept { return drain_started_at_ != instant::max(); }

 protected:
  [[nodiscard]] virtual std::shared_ptr<connection> make_connection(tcp::socket socket) = 0;
  /// The server polls this. Once it returns true, the server stops listening and lets its clients finish.
  [[nodiscard]] virtual bool should_drain() const { return false; }
  /// The server calls this repeatedly once a drain has closed all connections.
  virtual void on_drained() {}

  boost::asio::io_context io_{1};

 private:
  friend class connection;

  struct listening_socket {
    tcp::acceptor acceptor;
    bool is_accepting = false;
  };

  void run();
  void accept(listening_socket& listener);
  void add_connection(tcp::socket socket);
  [[nodiscard]] bool is_full() const { return connections_.size() >= settings_.connections_max; }
  /// Returns the connection that has waited longest for its client, or null if none may be closed.
  [[nodiscard]] std::shared_ptr<connection> idlest_connection();
  /// Closes other connections if the buffers are full. Returns false if that does not suffice.
  [[nodiscard]] bool make_room_for(const connection& growing);
  void begin_drain();
  void schedule_tick();
  void tick();
  void reload_tls();
  void sweep_connections(instant now);

  const server_settings settings_;
  std::optional<reloading_tls_context> tls_;
  std::list<listening_socket> listeners_;
  boost::asio::steady_timer timer_{io_};
  std::thread thread_;
  std::unordered_set<std::shared_ptr<connection>> connections_;
  std::mutex tasks_mutex_;
  std::vector<std::function<void()>> tasks_;
  std::size_t buffered_bytes_ = 0;
  std::array<char, 16'384> discarded_input_{};  ///< All closing connections read into this buffer.
  instant drain_started_at_ = instant::max();
  instant swept_at_{};
  instant searched_buffers_at_{};
  std::vector<std::weak_ptr<connection>>
      idlest_;  ///< This is from the last search, with the idlest at the end.
  bool is_tick_scheduled_ = false;
  bool is_stopping_ = false;
};

}  // namespace bulwark::net

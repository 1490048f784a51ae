// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <filesystem>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "bulwark/parts/front_options.hpp"

namespace boost::asio::ssl {
class context;
}

namespace bulwark::fronts {

using tcp = boost::asio::ip::tcp;

/// The certificate of a front, and whose certificates it takes. Not thread-safe.
class front_credentials {
 public:
  /// Throws std::runtime_error, which names the file.
  explicit front_credentials(front_options from);

  /// Takes up files that have changed. Keeps what it has if they cannot be used, and complains.
  void renew();

 private:
  friend class client_stream;
  using file_times = std::vector<std::filesystem::file_time_type>;

  [[nodiscard]] file_times changed_at() const;
  void load();

  const front_options options_;
  file_times loaded_;
  std::shared_ptr<boost::asio::ssl::context> context_;
};

/// The socket of a client, with or without TLS: a stream as Asio and Beast take it.
class client_stream {
 public:
  using executor_type = tcp::socket::executor_type;
  using ended = std::function<void(boost::system::error_code)>;

  explicit client_stream(tcp::socket given) : socket{std::move(given)} {}

  executor_type get_executor() { return socket.get_executor(); }
  [[nodiscard]] bool has_tls() const noexcept { return tls_ != nullptr; }

  void begin_tls(const front_credentials& with, ended then);
  /// Tells the client that no more comes. @pre has_tls()
  void end_tls(ended then);

  template <class Buffers, class Then>
  void async_read_some(const Buffers& into, Then&& then) {
    if (!tls_) return socket.async_read_some(into, std::forward<Then>(then));
    read_by_tls(*boost::asio::buffer_sequence_begin(into), copyable(std::forward<Then>(then)));
  }

  template <class Buffers, class Then>
  void async_write_some(const Buffers& from, Then&& then) {
    if (!tls_) return socket.async_write_some(from, std::forward<Then>(then));
    write_by_tls(*boost::asio::buffer_sequence_begin(from), copyable(std::forward<Then>(then)));
  }

  tcp::socket socket;

 private:
  struct session;
  using moved = std::function<void(boost::system::error_code, std::size_t)>;

  template <class Then>
  static moved copyable(Then then) {
    return [kept = std::make_shared<Then>(std::move(then))](auto problem, auto bytes) {
      (*kept)(problem, bytes);
    };
  }
  void read_by_tls(boost::asio::mutable_buffer into, moved then);
  void write_by_tls(boost::asio::const_buffer from, moved then);

  std::shared_ptr<session> tls_;
};

}  // namespace bulwark::fronts

// SPDX-License-Identifier: BSD-3-Clause
#include <boost/beast/websocket.hpp>

#include "event_stream.hpp"

// Beast finds these two functions by their argument types.
namespace bulwark::net {

void beast_close_socket(client_stream& stream) { boost::beast::close_socket(stream.socket); }

template <class Handler>
void async_teardown(boost::beast::role_type role, client_stream& stream, Handler&& handler) {
  boost::beast::websocket::async_teardown(role, stream.socket, std::forward<Handler>(handler));
}

}  // namespace bulwark::net

namespace bulwark::fronts {

namespace {

namespace websocket = boost::beast::websocket;

/// Clients have nothing to send but keep-alives, which are read and dropped.
constexpr std::size_t client_message_bytes_max = 4096;
constexpr duration client_message_timeout = std::chrono::seconds{5};
/// A ping is sent after half of this time without input.
constexpr duration websocket_idle_timeout = std::chrono::seconds{20};

/// Returns an empty string if the client offers none that is accepted.
std::string choose_subprotocol(const net::http::request_header<>& upgrade,
                               const std::vector<std::string>& accepted) {
  std::vector<std::string> offered;
  for (const auto& field : upgrade) {
    if (field.name() != net::http::field::sec_websocket_protocol) continue;
    for (const auto name : net::http::token_list{field.value()}) offered.emplace_back(name);
  }
  const auto& preferred = accepted.empty() ? offered : accepted;
  const auto found = std::ranges::find_first_of(preferred, offered);
  return found == preferred.end() ? "" : *found;
}

class websocket_stream final : public event_stream {
 public:
  websocket_stream(net::connection& client, net::client_stream& socket,
                   const net::http::request_header<>& upgrade, const std::string& subprotocol)
      : event_stream{client}, stream_{socket} {
    stream_.set_option(
        websocket::stream_base::timeout{std::chrono::seconds{5}, websocket_idle_timeout, true});
    stream_.set_option(websocket::stream_base::decorator{[subprotocol](websocket::response_type& response) {
      response.set(net::http::field::server, "bulwark");
      if (!subprotocol.empty()) response.set(net::http::field::sec_websocket_protocol, subprotocol);
    }});
    stream_.read_message_max(client_message_bytes_max);
    stream_.auto_fragment(false);
    stream_.async_accept(websocket::request_type{upgrade},
                         [this, on_written = begin_write()](boost::system::error_code error) {
                           if (!error) read();
                           on_written(error);
                         });
  }

 private:
  /// Beast answers pings, and closes with the right code after an invalid or oversized frame.
  void read() {
    // Beast waits until the buffer is full, so only a single byte reveals that a message has begun.
    stream_.async_read_some(
        boost::asio::buffer(input_, is_partial_ ? input_.size() : 1),
        [this, owner = client_.shared_from_this()](boost::system::error_code error, std::size_t) {
          if (error) {
            message_timer_.cancel();
            return owner->close();
          }
          watch_partial_message();
          read();
        });
  }

  /// A client that trickles a message never seems idle, so a message that has begun gets a deadline of its
  /// own.
  void watch_partial_message() {
    const bool was_partial = std::exchange(is_partial_, !stream_.is_message_done());
    if (was_partial == is_partial_) return;
    message_timer_.expires_after(client_message_timeout);
    if (!is_partial_) return;
    message_timer_.async_wait([this, owner = client_.shared_from_this()](boost::system::error_code error) {
      if (error) return;
      close_code_ = websocket::close_code::policy_error;
      finish();
    });
  }

  void write_events() override {
    const auto event = take_event();
    stream_.async_write(boost::asio::buffer(event->for_websocket), begin_write(event));
  }

  void write_end() override {
    stream_.async_close(close_code_,
                        [owner = client_.shared_from_this()](boost::system::error_code) { owner->close(); });
  }

  websocket::stream<net::client_stream&, false> stream_;
  std::array<char, 256> input_{};
  boost::asio::steady_timer message_timer_{stream_.get_executor()};
  websocket::close_code close_code_ = websocket::close_code::service_restart;
  bool is_partial_ = false;
};

}  // namespace

std::unique_ptr<event_stream> start_websocket(net::connection& client, net::client_stream& socket,
                                              const net::http::request_header<>& upgrade,
                                              const std::vector<std::string>& subprotocols) {
  return std::make_unique<websocket_stream>(client, socket, upgrade,
                                            choose_subprotocol(upgrade, subprotocols));
}

}  // namespace bulwark::fronts

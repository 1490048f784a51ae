// SPDX-License-Identifier: BSD-3-Clause
#include "web_port.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <thread>

#include "host_text.hpp"
#include "http_connection.hpp"
#include "server.hpp"

namespace bulwark::net {

namespace {

/// The header limit is generous because browsers send the cookies of all ports of a host.
constexpr http_settings web_port_limits{
    .header_bytes_max = 32u << 10, .body_bytes_max = 64u << 10, .unparsed_bytes_max = 128u << 10};

class web_connection final : public http_connection {
 public:
  web_connection(std::shared_ptr<server> owner, tcp::socket socket, const web_handler& handler)
      : http_connection{std::move(owner), std::move(socket), web_port_limits}, handler_{handler} {}

 private:
  void on_request(parsed_request request) override {
    boost::system::error_code peer_error, ignored;
    const auto peer = stream_.socket.remote_endpoint(peer_error);
    const auto target = request.target();
    run_handler({.method = std::string{request.method_string()},
                 .path = std::string{target.substr(0, target.find('?'))},
                 .host = std::string{request[http::field::host]},
                 .origin = std::string{request[http::field::origin]},
                 .authorization = std::string{request[http::field::authorization]},
                 .body = std::move(request.body()),
                 .peer = peer_error ? std::string{} : host_text(peer),
                 .own_port = stream_.socket.local_endpoint(ignored).port(),
                 .has_via = request.count(http::field::via) > 0});
  }

  void on_bad_request(boost::system::error_code error) override {
    const bool is_cut_off =
        error == http::error::partial_message || error.category() == boost::system::system_category();
    if (is_cut_off) return close();
    begin_work();
    run_handler({});
  }

  /// The connection stays open until the handler returns, so the connection limit also bounds the threads.
  void run_handler(web_request request) {
    std::thread{[this, self = shared_from_this(), owner = server_, request = std::move(request)]() mutable {
      std::optional<web_answer> answer;
      contain("an HTTP request handler", [&] { answer = handler_(request); });
      owner->post([this, self = std::move(self), answer = std::move(answer)] {
        if (!answer) return close();
        guarded([&] { send(*answer); });
      });
    }}.detach();
  }

  void send(const web_answer& answer) {
    response_header header{answer.status};
    header.add("Content-Type", answer.type);
    header.add("Connection", "close");
    header.add("Content-Length", std::to_string(answer.body.size()));
    for (const auto& [name, value] : answer.headers) header.add(name, value);
    respond(std::move(header), answer.body, false);
  }

  const web_handler& handler_;  ///< The server owns the handler.
};

class web_server final : public server {
 public:
  web_server(std::string name, web_handler handler)
      : server{server_settings{.name = std::move(name),
                               .connections_max = 64,
                               .eviction_age = duration::zero(),
                               .closes_excess_connections = true,
                               .idle_timeout = std::chrono::seconds{2},
                               .sweep_interval = std::chrono::milliseconds{100},
                               .sleeps_when_idle = true}},
        handler_{std::move(handler)} {}

 private:
  std::shared_ptr<connection> make_connection(tcp::socket socket) override {
    return std::make_shared<web_connection>(shared_from_this(), std::move(socket), handler_);
  }

  const web_handler handler_;
};

}  // namespace

std::uint16_t open_web_port(std::string name, const peer_address& address, web_handler handler) {
  const auto listener = std::make_shared<web_server>(std::move(name), std::move(handler));
  const auto port = listener->listen(address);
  listener->start_detached();
  return port;
}

}  // namespace bulwark::net

// SPDX-License-Identifier: BSD-3-Clause
// This single-threaded Beast echo server is the baseline for the HTTP frontend.
//
//     bulwark-plain-http PORT
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <memory>
#include <string>
#include <utility>

namespace {

namespace http = boost::beast::http;
using tcp = boost::asio::ip::tcp;

struct echo : std::enable_shared_from_this<echo> {
  explicit echo(tcp::socket accepted) : socket{std::move(accepted)} {
    socket.set_option(tcp::no_delay{true});
  }

  void read() {
    request = {};
    http::async_read(socket, input, request, [self = shared_from_this()](auto error, std::size_t) {
      if (!error) self->write();
    });
  }

  void write() {
    response = {http::status::ok, request.version(), std::move(request.body())};
    response.set(http::field::content_type, "application/json");
    response.prepare_payload();
    http::async_write(socket, response, [self = shared_from_this()](auto error, std::size_t) {
      if (!error) self->read();
    });
  }

  tcp::socket socket;
  boost::beast::flat_buffer input;
  http::request<http::string_body> request;
  http::response<http::string_body> response;
};

void accept(tcp::acceptor& acceptor) {
  acceptor.async_accept([&acceptor](auto error, tcp::socket socket) {
    if (!error) std::make_shared<echo>(std::move(socket))->read();
    accept(acceptor);
  });
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) return 2;
  boost::asio::io_context io{1};
  tcp::acceptor acceptor{
      io, {boost::asio::ip::address_v4::loopback(), static_cast<std::uint16_t>(std::stoi(argv[1]))}};
  accept(acceptor);
  io.run();
}

// SPDX-License-Identifier: BSD-3-Clause
#include "tls_connection.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/connect.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read_until.hpp>
#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <boost/asio/write.hpp>
#include <charconv>
#include <optional>

#include "bulwark/actors/tls_context.hpp"
#include "host_text.hpp"

namespace bulwark::cluster {

namespace {

using ip_tcp = boost::asio::ip::tcp;

/// Starts `operation(handler)` and waits for it. After a failure, the event loop must not run again, because
/// the handler refers to a local variable.
template <class Operation>
void run_within(boost::asio::io_context& io, std::chrono::milliseconds timeout, Operation operation) {
  std::optional<boost::system::error_code> result;
  operation([&result](boost::system::error_code error, auto&&...) { result = error; });
  io.restart();
  io.run_for(timeout);
  if (!result) throw std::runtime_error{"no answer within " + std::to_string(timeout.count()) + " ms"};
  if (*result) throw std::runtime_error{result->message()};
}

void connect_within(boost::asio::io_context& io, ip_tcp::socket& socket, const peer_address& address,
                    std::chrono::milliseconds timeout) {
  boost::system::error_code error;
  const auto endpoints = ip_tcp::resolver{io}.resolve(address.host, std::to_string(address.port),
                                                      ip_tcp::resolver::numeric_service, error);
  if (error) throw std::runtime_error{error.message()};
  run_within(io, timeout, [&](auto handler) { boost::asio::async_connect(socket, endpoints, handler); });
  socket.set_option(ip_tcp::no_delay{true}, error);
}

tls_context_ptr load_admin_context(const tls_files& own) {
  // A peer without a certificate from the CA may still be known by its key, which is checked after the
  // handshake.
  auto context =
      load_tls_context(own, {.version_min = TLS1_3_VERSION, .peer_check = tls_peer_check::deferred});
  ::SSL_CTX_set_max_cert_list(context.get(), 32 << 10);
  // The chain that OpenSSL builds for the local certificate also ends at the first trusted CA.
  ::X509_STORE_set_flags(::SSL_CTX_get_cert_store(context.get()), X509_V_FLAG_PARTIAL_CHAIN);
  return context;
}

/// Ignores validity dates, so that a node with a wrong clock can connect and learn about its clock.
bool is_signed_by(SSL& session, const std::string& authority_key) {
  auto* const chain = ::SSL_get_peer_cert_chain(&session);
  for (int index = 0; index < sk_X509_num(chain); ++index)
    if (auto* const certificate = sk_X509_value(chain, index); holder_of(*certificate).key == authority_key)
      return ::X509_verify(::SSL_get0_peer_certificate(&session), ::X509_get0_pubkey(certificate)) == 1;
  return false;
}

}  // namespace

struct tls_connection::impl {
  explicit impl(const tls_files& own) : context{load_admin_context(own).release()} {}

  std::string input;
  std::string output;
  boost::asio::ssl::context context;
  boost::asio::io_context io{1};
  boost::asio::ssl::stream<ip_tcp::socket> stream{io, context};
};

tls_connection tls_connection::dial(const peer_address& address, const tls_files& own,
                                    const std::string& authority_key, std::chrono::milliseconds timeout) {
  tls_connection connection{std::make_shared<impl>(own)};
  auto& state = *connection.impl_;
  connect_within(state.io, state.stream.next_layer(), address, timeout);
  run_within(state.io, timeout, [&](auto handler) {
    state.stream.async_handshake(boost::asio::ssl::stream_base::client, handler);
  });
  if (own.authority.empty() && !is_signed_by(*state.stream.native_handle(), authority_key))
    throw wrong_peer{
        "the server does not belong to the cluster of this token. The address or the token is wrong, or the "
        "connection was intercepted. The token was not sent"};
  if (!own.authority.empty() && !connection.is_vouched_for())
    throw wrong_peer{std::string{"the server is not a node of this cluster: "} +
                     ::X509_verify_cert_error_string(::SSL_get_verify_result(state.stream.native_handle()))};
  return connection;
}

tls_connection tls_connection::accept(unique_fd socket, const tls_files& own,
                                      std::chrono::milliseconds timeout) {
  tls_connection connection{std::make_shared<impl>(own)};
  auto& state = *connection.impl_;
  state.stream.next_layer().assign(ip_tcp::v6(), socket.get());
  static_cast<void>(socket.release());
  state.stream.next_layer().set_option(ip_tcp::no_delay{true});
  run_within(state.io, timeout, [&](auto handler) {
    state.stream.async_handshake(boost::asio::ssl::stream_base::server, handler);
  });
  return connection;
}

certificate_holder tls_connection::peer() const {
  const auto* certificate = ::SSL_get0_peer_certificate(impl_->stream.native_handle());
  return certificate ? holder_of(*certificate) : certificate_holder{};
}

bool tls_connection::is_vouched_for() const {
  auto* const session = impl_->stream.native_handle();
  return ::SSL_get0_peer_certificate(session) != nullptr && ::SSL_get_verify_result(session) == X509_V_OK;
}

std::string tls_connection::own_host() const {
  return net::host_text(impl_->stream.next_layer().local_endpoint());
}
std::string tls_connection::peer_host() const {
  return net::host_text(impl_->stream.next_layer().remote_endpoint());
}

void tls_connection::send(const std::string& line, std::chrono::milliseconds timeout) {
  auto& state = *impl_;
  state.output = line + '\n';
  run_within(state.io, timeout, [&](auto handler) {
    boost::asio::async_write(state.stream, boost::asio::buffer(state.output), handler);
  });
}

std::string tls_connection::receive(std::chrono::milliseconds timeout) {
  auto& state = *impl_;
  run_within(state.io, timeout, [&](auto handler) {
    boost::asio::async_read_until(state.stream, boost::asio::dynamic_buffer(state.input, bytes_max), '\n',
                                  handler);
  });
  return state.input.substr(0, state.input.find('\n'));
}

std::string connection_error_for(const peer_address& address, std::chrono::milliseconds timeout) try {
  boost::asio::io_context io{1};
  ip_tcp::socket socket{io};
  connect_within(io, socket, address, timeout);
  return {};
} catch (const std::runtime_error& error) {
  return error.what();
}

std::vector<peer_address> each_address_of(const peer_address& address) {
  boost::asio::io_context io{1};
  boost::system::error_code ignored;
  std::vector<peer_address> addresses;
  for (const auto& entry :
       ip_tcp::resolver{io}.resolve(address.host, "0", ip_tcp::resolver::numeric_service, ignored))
    if (addresses.size() < 32) addresses.push_back({net::host_text(entry.endpoint()), address.port});
  return addresses.empty() ? std::vector{address} : addresses;
}

peer_address parse_address(const std::string& text, std::uint16_t port) {
  const bool has_port = text.starts_with('[') ? !text.ends_with(']') : std::ranges::count(text, ':') == 1;
  auto host = text.substr(0, has_port ? text.rfind(':') : text.size());
  const auto digits = has_port ? text.substr(text.rfind(':') + 1) : std::to_string(port);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const auto [end, code] = std::from_chars(digits.data(), digits.data() + digits.size(), port);
  const auto is_plain = [](char character) {
    return character > ' ' && character <= '~' && character != '[' && character != ']' && character != ',';
  };
  if (code != std::errc{} || end != digits.data() + digits.size() || port == 0 || host.empty() ||
      host.size() > 240 || !std::ranges::all_of(host, is_plain))
    throw std::invalid_argument{
        "the address is not valid; expected a form such as a.example:7200, 192.0.2.1:7200 or "
        "[2001:db8::1]:7200"};
  return {std::move(host), port};
}

}  // namespace bulwark::cluster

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

namespace bulwark::cluster {

namespace {

using ip_tcp = boost::asio::ip::tcp;
using line_context = boost::asio::ssl::context;

/// Runs what `begin(then)` starts. After a failure the loop is never run again.
template <class Begin>
void run_within(boost::asio::io_context& io, std::chrono::milliseconds limit, Begin begin) {
  std::optional<boost::system::error_code> ended;
  begin([&ended](boost::system::error_code problem, auto&&...) { ended = problem; });
  io.restart();
  io.run_for(limit);
  if (!ended) throw std::runtime_error{"no answer within " + std::to_string(limit.count()) + " ms"};
  if (*ended) throw std::runtime_error{ended->message()};
}

void connect_within(boost::asio::io_context& io, ip_tcp::socket& socket, const peer_address& to,
                    std::chrono::milliseconds limit) {
  boost::system::error_code problem;
  const auto found = ip_tcp::resolver{io}.resolve(to.host, std::to_string(to.port),
                                                  ip_tcp::resolver::numeric_service, problem);
  if (problem) throw std::runtime_error{problem.message()};
  run_within(io, limit, [&](auto then) { boost::asio::async_connect(socket, found, then); });
  socket.set_option(ip_tcp::no_delay{true}, problem);
}

line_context context_for(const tls_files& own) try {
  line_context made{line_context::tlsv13};
  ::SSL_CTX_set_num_tickets(made.native_handle(), 0);
  ::SSL_CTX_set_max_cert_list(made.native_handle(), 32 << 10);
  made.set_password_callback([](auto, auto) { return std::string{}; });
  if (!own.certificate.empty()) {
    made.use_certificate_chain_file(own.certificate);
    made.use_private_key_file(own.key, line_context::pem);
  }
  if (!own.authority.empty()) made.load_verify_file(own.authority);
  ::X509_STORE_set_flags(::SSL_CTX_get_cert_store(made.native_handle()), X509_V_FLAG_PARTIAL_CHAIN);
  // Who is not vouched for may still be known by the key: that is judged behind the handshake.
  ::SSL_CTX_set_verify(made.native_handle(), SSL_VERIFY_PEER, [](int, X509_STORE_CTX*) { return 1; });
  return made;
} catch (const boost::system::system_error& problem) {
  throw std::runtime_error{"cannot use " + own.certificate.string() +
                           ", its key or its authority: " + problem.code().message()};
}

/// Whatever the clocks say: one that is wrong is to be told so.
bool is_signed_by(SSL& session, const std::string& authority_key) {
  auto* const chain = ::SSL_get_peer_cert_chain(&session);
  for (int at = 0; at < sk_X509_num(chain); ++at)
    if (auto* const one = sk_X509_value(chain, at); holder_of(*one).key == authority_key)
      return ::X509_verify(::SSL_get0_peer_certificate(&session), ::X509_get0_pubkey(one)) == 1;
  return false;
}

std::string host_text(const ip_tcp::endpoint& end) {
  const auto address = end.address();
  const bool is_mapped = address.is_v6() && address.to_v6().is_v4_mapped();
  return is_mapped ? make_address_v4(boost::asio::ip::v4_mapped, address.to_v6()).to_string()
                   : address.to_string();
}

}  // namespace

struct tls_connection::impl {
  explicit impl(const tls_files& own) : context{context_for(own)} {}

  std::string input;
  std::string output;
  line_context context;
  boost::asio::io_context io{1};
  boost::asio::ssl::stream<ip_tcp::socket> stream{io, context};
};

tls_connection tls_connection::dial(const peer_address& to, const tls_files& own,
                                    const std::string& authority_key, std::chrono::milliseconds limit) {
  tls_connection made{std::make_shared<impl>(own)};
  auto& it = *made.impl_;
  connect_within(it.io, it.stream.next_layer(), to, limit);
  run_within(it.io, limit,
             [&](auto then) { it.stream.async_handshake(boost::asio::ssl::stream_base::client, then); });
  if (own.authority.empty() && !is_signed_by(*it.stream.native_handle(), authority_key))
    throw wrong_peer{
        "it is not the cluster of this token: a wrong address, a mistyped token, or somebody in between. The "
        "token was not sent"};
  if (!own.authority.empty() && !made.is_vouched_for())
    throw wrong_peer{std::string{"it is no node of this cluster: "} +
                     ::X509_verify_cert_error_string(::SSL_get_verify_result(it.stream.native_handle()))};
  return made;
}

tls_connection tls_connection::accept(unique_fd socket, const tls_files& own,
                                      std::chrono::milliseconds limit) {
  tls_connection made{std::make_shared<impl>(own)};
  auto& it = *made.impl_;
  it.stream.next_layer().assign(ip_tcp::v6(), socket.get());
  static_cast<void>(socket.release());
  it.stream.next_layer().set_option(ip_tcp::no_delay{true});
  run_within(it.io, limit,
             [&](auto then) { it.stream.async_handshake(boost::asio::ssl::stream_base::server, then); });
  return made;
}

certificate_holder tls_connection::peer() const {
  const auto* shown = ::SSL_get0_peer_certificate(impl_->stream.native_handle());
  return shown ? holder_of(*shown) : certificate_holder{};
}

bool tls_connection::is_vouched_for() const {
  auto* const session = impl_->stream.native_handle();
  return ::SSL_get0_peer_certificate(session) != nullptr && ::SSL_get_verify_result(session) == X509_V_OK;
}

std::string tls_connection::own_host() const {
  return host_text(impl_->stream.next_layer().local_endpoint());
}
std::string tls_connection::peer_host() const {
  return host_text(impl_->stream.next_layer().remote_endpoint());
}

void tls_connection::send(const std::string& line, std::chrono::milliseconds limit) {
  auto& it = *impl_;
  it.output = line + '\n';
  run_within(it.io, limit,
             [&](auto then) { boost::asio::async_write(it.stream, boost::asio::buffer(it.output), then); });
}

std::string tls_connection::receive(std::chrono::milliseconds limit) {
  auto& it = *impl_;
  run_within(it.io, limit, [&](auto then) {
    boost::asio::async_read_until(it.stream, boost::asio::dynamic_buffer(it.input, bytes_max), '\n', then);
  });
  return it.input.substr(0, it.input.find('\n'));
}

std::string connection_error_for(const peer_address& where, std::chrono::milliseconds limit) try {
  boost::asio::io_context io{1};
  ip_tcp::socket socket{io};
  connect_within(io, socket, where, limit);
  return {};
} catch (const std::runtime_error& problem) {
  return problem.what();
}

std::vector<peer_address> each_address_of(const peer_address& where) {
  boost::asio::io_context io{1};
  boost::system::error_code ignored;
  std::vector<peer_address> all;
  for (const auto& one :
       ip_tcp::resolver{io}.resolve(where.host, "0", ip_tcp::resolver::numeric_service, ignored))
    if (all.size() < 32) all.push_back({host_text(one.endpoint()), where.port});
  return all.empty() ? std::vector{where} : all;
}

peer_address parse_address(const std::string& text, std::uint16_t port) {
  const bool has_port = text.starts_with('[') ? !text.ends_with(']') : std::ranges::count(text, ':') == 1;
  auto host = text.substr(0, has_port ? text.rfind(':') : text.size());
  const auto digits = has_port ? text.substr(text.rfind(':') + 1) : std::to_string(port);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const auto [end, code] = std::from_chars(digits.data(), digits.data() + digits.size(), port);
  const auto is_plain = [](char one) {
    return one > ' ' && one <= '~' && one != '[' && one != ']' && one != ',';
  };
  if (code != std::errc{} || end != digits.data() + digits.size() || port == 0 || host.empty() ||
      host.size() > 240 || !std::ranges::all_of(host, is_plain))
    throw std::invalid_argument{
        "this is no address; expected one like a.example:7200, 192.0.2.1:7200 or [2001:db8::1]:7200"};
  return {std::move(host), port};
}

}  // namespace bulwark::cluster

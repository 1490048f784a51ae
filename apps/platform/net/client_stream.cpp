// SPDX-License-Identifier: BSD-3-Clause
#include "client_stream.hpp"

#include <boost/asio/ssl/context.hpp>
#include <boost/asio/ssl/stream.hpp>
#include <stdexcept>
#include <string>

#include "bulwark/actors/complaints.hpp"

namespace bulwark::fronts {

namespace ssl = boost::asio::ssl;

front_credentials::front_credentials(front_options from) : options_{std::move(from)} { load(); }

front_credentials::file_times front_credentials::changed_at() const {
  std::error_code ignored;
  const auto time_of = [&](const std::string& file) {
    return std::filesystem::last_write_time(file, ignored);
  };
  return {time_of(options_.tls_cert), time_of(options_.tls_key), time_of(options_.tls_ca)};
}

void front_credentials::load() {
  loaded_ = changed_at();
  auto made = std::make_shared<ssl::context>(ssl::context::tls_server);
  boost::system::error_code problem;
  const auto require = [&](const std::string& file, const char* expected) {
    if (problem)
      throw std::runtime_error{"cannot use " + file + " (" + problem.message() + "); expected " + expected};
  };
  ::SSL_CTX_set_min_proto_version(made->native_handle(), TLS1_2_VERSION);
  // No session is resumed: that would outlive a change of the authority.
  ::SSL_CTX_set_num_tickets(made->native_handle(), 0);
  ::SSL_CTX_set_session_cache_mode(made->native_handle(), SSL_SESS_CACHE_OFF);
  ::SSL_CTX_set_options(made->native_handle(), SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  made->set_password_callback([](auto, auto) { return std::string{}; });  // or OpenSSL would ask a terminal
  made->use_certificate_chain_file(options_.tls_cert, problem);
  require(options_.tls_cert, "a certificate in PEM");
  made->use_private_key_file(options_.tls_key, ssl::context::pem, problem);
  if (!problem && ::SSL_CTX_check_private_key(made->native_handle()) != 1)
    problem = boost::asio::error::invalid_argument;
  require(options_.tls_key, "the key of the certificate in PEM, without a password");
  if (!options_.tls_ca.empty()) {
    made->load_verify_file(options_.tls_ca, problem);
    require(options_.tls_ca, "the certificate of an authority in PEM");
    // The file may hold an intermediate CA without its root.
    ::X509_VERIFY_PARAM_set_flags(::SSL_CTX_get0_param(made->native_handle()), X509_V_FLAG_PARTIAL_CHAIN);
    made->set_verify_mode(ssl::verify_peer | ssl::verify_fail_if_no_peer_cert);
  }
  context_ = std::move(made);
}

void front_credentials::renew() try {
  if (changed_at() != loaded_) load();
} catch (const std::runtime_error& problem) {
  complain("front tls", std::string{"a front keeps its certificate: "} + problem.what());
}

struct client_stream::session {
  session(tcp::socket& socket, std::shared_ptr<ssl::context> with)
      : context{std::move(with)}, stream{socket, *context} {}

  std::shared_ptr<ssl::context> context;
  ssl::stream<tcp::socket&> stream;
};

void client_stream::begin_tls(const front_credentials& with, ended then) {
  tls_ = std::make_shared<session>(socket, with.context_);
  tls_->stream.async_handshake(ssl::stream_base::server, std::move(then));
}

void client_stream::end_tls(ended then) { tls_->stream.async_shutdown(std::move(then)); }

/// Many clients end without a word; requests tell their own ends.
void client_stream::read_by_tls(boost::asio::mutable_buffer into, moved then) {
  tls_->stream.async_read_some(
      into, [then = std::move(then)](boost::system::error_code problem, std::size_t bytes) {
        then(problem == ssl::error::stream_truncated ? boost::asio::error::eof : problem, bytes);
      });
}

void client_stream::write_by_tls(boost::asio::const_buffer from, moved then) {
  tls_->stream.async_write_some(from, std::move(then));
}

}  // namespace bulwark::fronts

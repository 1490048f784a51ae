// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/tls_context.hpp"

#include <stdexcept>
#include <string>
#include <system_error>
#include <utility>

#include "certificate_pem.hpp"
#include "certificate_verdict.hpp"

namespace bulwark {

namespace {

void require_usable(bool is_usable, const std::filesystem::path& file, const std::string& expected) {
  if (is_usable) return;
  const auto code = ERR_peek_error();
  const auto cause =
      ERR_SYSTEM_ERROR(code) ? std::generic_category().message(ERR_GET_REASON(code)) : openssl_problem();
  ERR_clear_error();
  throw std::runtime_error{"cannot use " + file.string() + " (" + cause + "); expected " + expected};
}

void load_node_files(SSL_CTX* context, const tls_files& files) {
  const auto chain = read_pem_certificates(files.certificate, "--tls-cert");
  require_usable(SSL_CTX_use_certificate(context, chain.front().get()) == 1, files.certificate,
                 "a certificate for TLS");
  for (std::size_t index = 1; index < chain.size(); ++index)
    require_usable(SSL_CTX_add1_chain_cert(context, chain[index].get()) == 1, files.certificate,
                   "a certificate chain for TLS");
  require_usable(SSL_CTX_use_PrivateKey(context, read_pem_key(files.key).get()) == 1, files.key,
                 "the private key of " + files.certificate.string());
  trust(*SSL_CTX_get_cert_store(context), read_pem_certificates(files.authority, "--tls-ca"));
}

void load_pem_files(SSL_CTX* context, const tls_files& files) {
  // By default, OpenSSL would prompt on the terminal for the password of an encrypted key.
  SSL_CTX_set_default_passwd_cb(context, [](char*, int, int, void*) { return 0; });
  if (!files.certificate.empty()) {
    require_usable(SSL_CTX_use_certificate_chain_file(context, files.certificate.c_str()) == 1,
                   files.certificate, "a certificate in PEM format");
    const bool has_key = SSL_CTX_use_PrivateKey_file(context, files.key.c_str(), SSL_FILETYPE_PEM) == 1 &&
                         SSL_CTX_check_private_key(context) == 1;
    require_usable(has_key, files.key,
                   "the private key of " + files.certificate.string() + " in PEM format, without a password");
  }
  if (!files.authority.empty()) {
    require_usable(SSL_CTX_load_verify_file(context, files.authority.c_str()) == 1, files.authority,
                   "a CA certificate in PEM format");
    X509_VERIFY_PARAM_set_flags(SSL_CTX_get0_param(context), X509_V_FLAG_PARTIAL_CHAIN);
  }
}

}  // namespace

tls_context_ptr load_tls_context(const tls_files& files, const tls_settings& settings) {
  ERR_clear_error();
  tls_context_ptr owner{SSL_CTX_new(TLS_method()), SSL_CTX_free};
  auto* const context = owner.get();
  if (!context || SSL_CTX_set_min_proto_version(context, settings.version_min) != 1)
    throw std::runtime_error{"cannot set up TLS: " + openssl_problem()};
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  if (!settings.resumes_sessions) {
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_num_tickets(context, 0);
    if (settings.version_min < TLS1_3_VERSION) SSL_CTX_set_options(context, SSL_OP_NO_TICKET);
  }
  if (settings.peer_check == tls_peer_check::required) {
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  } else if (settings.peer_check == tls_peer_check::deferred) {
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, [](int, X509_STORE_CTX*) { return 1; });
  }
  if (settings.uses_node_file_rules) {
    load_node_files(context, files);
  } else {
    load_pem_files(context, files);
  }
  ERR_clear_error();
  return owner;
}

reloading_tls_context::reloading_tls_context(tls_files files, const tls_settings& settings, retry policy)
    : files_{std::move(files)},
      settings_{settings},
      retry_{policy},
      known_times_{modification_times()},
      context_{load_tls_context(files_, settings_)} {}

void reloading_tls_context::reload_if_changed() {
  const auto times = modification_times();
  if (times == known_times_) return;
  if (retry_ == retry::on_next_change) known_times_ = times;
  context_ = load_tls_context(files_, settings_);
  known_times_ = times;
}

reloading_tls_context::file_times reloading_tls_context::modification_times() const {
  using std::filesystem::last_write_time;
  std::error_code ignored;
  return {last_write_time(files_.certificate, ignored), last_write_time(files_.key, ignored),
          last_write_time(files_.authority, ignored)};
}

}  // namespace bulwark

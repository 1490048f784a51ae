// SPDX-License-Identifier: BSD-3-Clause
#include "tls_credentials.hpp"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/tls_context.hpp"
#include "certificate_pem.hpp"
#include "links/tcp/tcp_dial.hpp"

namespace bulwark {

namespace {

using namespace std::chrono_literals;

constexpr const char* link_cipher_suites =
    "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256";
constexpr int intermediates_max = 4;
/// Limits the certificate chain of a peer. One certificate takes one or two kilobytes.
constexpr long certificates_bytes_max = 32 << 10;
/// The files are read this often even if their metadata is unchanged.
constexpr duration reread_interval = 30s;
/// The certificate and the key are replaced one after the other, so a brief mismatch is normal.
constexpr duration reload_retry_interval = 1s;
constexpr duration reload_warning_delay = 5s;
constexpr duration expiry_check_interval = 1min;
constexpr const char* files_warning_key = "certificate-files";
constexpr const char* expiry_warning_key = "certificate";

std::array<std::filesystem::path, 3> tls_paths_of(const tls_files& files) {
  return {files.certificate, files.key, files.authority};
}

/// Returns metadata that changes when a file is written or replaced.
std::string stamps_of(const tls_files& files) {
  std::string text;
  for (const auto& file : tls_paths_of(files)) {
    struct stat status {};
    if (::stat(file.c_str(), &status) == 0)
      for (const std::int64_t field :
           {std::int64_t(status.st_dev), std::int64_t(status.st_ino), std::int64_t(status.st_size),
            std::int64_t(status.st_mtim.tv_sec), std::int64_t(status.st_mtim.tv_nsec),
            std::int64_t(status.st_ctim.tv_sec), std::int64_t(status.st_ctim.tv_nsec)})
        text += std::to_string(field) + ' ';
    text += '\n';
  }
  return text;
}

using hash_ptr = std::unique_ptr<EVP_MD_CTX, openssl_free<EVP_MD_CTX_free>>;

/// Hashes the contents of the files. An unreadable file counts as empty.
std::array<unsigned char, 32> digest_of(const tls_files& files) {
  const hash_ptr hash{EVP_MD_CTX_new()};
  std::array<unsigned char, 32> result{};
  std::array<char, 4096> buffer{};
  EVP_DigestInit_ex(hash.get(), EVP_sha256(), nullptr);
  for (const auto& file : tls_paths_of(files)) {
    const tcp_socket opened{::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
    ssize_t bytes_read = 0;
    while ((bytes_read = ::read(opened.get(), buffer.data(), buffer.size())) > 0)
      EVP_DigestUpdate(hash.get(), buffer.data(), static_cast<std::size_t>(bytes_read));
    EVP_DigestUpdate(hash.get(), "", 1);
  }
  EVP_DigestFinal_ex(hash.get(), result.data(), nullptr);
  OPENSSL_cleanse(buffer.data(), buffer.size());  // The buffer has held the private key.
  return result;
}

}  // namespace

ssl_context_ptr make_tls_context(const tls_files& files) {
  auto context = load_tls_context(
      files,
      {.version_min = TLS1_3_VERSION, .peer_check = tls_peer_check::required, .uses_node_file_rules = true});
  if (SSL_CTX_set_ciphersuites(context.get(), link_cipher_suites) != 1)
    throw std::runtime_error("cannot set up the TLS cipher suites: " + openssl_problem());
  SSL_CTX_set_verify_depth(context.get(), intermediates_max);
  SSL_CTX_set_max_cert_list(context.get(), certificates_bytes_max);
  SSL_CTX_set_mode(context.get(), SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  return ssl_context_ptr{context.release()};
}

tls_credentials::tls_credentials(tls_files files, std::string name, tls_credentials_options options)
    : files_{std::move(files)}, name_{std::move(name)}, options_{std::move(options)} {
  stamps_ = stamps_of(files_);
  if (const auto problem = reload(); !problem.empty()) throw std::runtime_error(problem);
}

tls_credentials::tls_credentials(ssl_context_ptr context) : context_{std::move(context)} {}

tls_credentials::~tls_credentials() {
  if (!files_.any()) return;
  options_.warnings->clear(expiry_warning_key);
  options_.warnings->clear(files_warning_key);
}

tls_credentials::context_ptr tls_credentials::context(instant now) {
  const std::lock_guard guard{mutex_};
  if (files_.any()) check_files(now);
  return context_;
}

void tls_credentials::look_after(instant now) {
  const std::lock_guard guard{mutex_};
  if (!files_.any()) return;
  check_files(now);
  if (expiry_checked_at_ == instant{} || now - expiry_checked_at_ >= expiry_check_interval) check_expiry(now);
}

void tls_credentials::check_files(instant now) {
  auto stamps = stamps_of(files_);
  const auto interval = unusable_since_ ? reload_retry_interval : reread_interval;
  if (stamps == stamps_ && now - read_at_ < interval) return;
  stamps_ = std::move(stamps);
  read_at_ = now;
  auto problem = digest_of(files_) == loaded_digest_ ? std::string{} : reload();
  if (problem.empty()) {
    if (std::exchange(unusable_since_, std::nullopt)) options_.warnings->clear(files_warning_key);
    return;
  }
  if (!unusable_since_) unusable_since_ = now;
  if (now - *unusable_since_ >= reload_warning_delay)
    raise_warning({files_warning_key, warning_level::problem,
                   "the TLS files have changed and cannot be used, so the node keeps the previous ones: " +
                       std::move(problem)},
                  now);
}

std::string tls_credentials::reload() try {
  const auto digest_before = digest_of(files_);
  auto verdict = judge(files_, name_);
  if (!verdict.problem.empty()) return verdict.problem;
  context_ptr loaded{make_tls_context(files_)};
  if (digest_of(files_) != digest_before) return "the TLS files changed while they were being read";
  const bool is_first = !context_;
  context_ = std::move(loaded);
  chain_ = std::move(verdict.chain);
  loaded_digest_ = digest_before;
  expiry_checked_at_ = {};
  if (!is_first)
    spdlog::info("tls: reloaded the certificate files; {} expires on {}", chain_.front().whose,
                 date_text(chain_.front().ends));
  return {};
} catch (const std::runtime_error& problem) {
  return problem.what();
}

void tls_credentials::check_expiry(instant now) {
  expiry_checked_at_ = now;
  const auto date = options_.date();
  const certificate_span* most_urgent = nullptr;
  auto urgency = certificate_urgency::none;
  for (const auto& certificate : chain_) {
    const auto own_urgency = urgency_of(certificate.begins, certificate.ends, date);
    if (own_urgency > urgency ||
        (own_urgency == urgency && most_urgent && certificate.ends < most_urgent->ends))
      most_urgent = &certificate;
    urgency = std::max(urgency, own_urgency);
  }
  if (!most_urgent) {
    options_.warnings->clear(expiry_warning_key);
    return;
  }
  raise_warning(
      {expiry_warning_key, urgency == certificate_urgency::now ? warning_level::problem : warning_level::note,
       most_urgent->whose + (most_urgent->ends < date ? " expired on " : " expires on ") +
           date_text(most_urgent->ends) +
           "; nodes reject expired certificates; replace the file, and the node reloads it without a "
           "restart"},
      now);
}

void tls_credentials::raise_warning(node_warning warning, instant now) {
  if (log_limiter_.note(warning.text, now)) spdlog::warn("tls: {}", warning.text);
  options_.warnings->warn(std::move(warning));
}

}  // namespace bulwark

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
#include "certificate_pem.hpp"
#include "links/tcp/tcp_dial.hpp"

namespace bulwark {

namespace {

using namespace std::chrono_literals;

constexpr int intermediates_max = 4;
/// What a peer may show; one of them takes a kilobyte or two.
constexpr long certificates_bytes_max = 32 << 10;
/// Files are read anew so often even if nothing but their content may have changed.
constexpr duration read_every = 30s;
/// Certificate and key are replaced one after the other.
constexpr duration misfit_retry = 1s;
constexpr duration misfit_told_after = 5s;
constexpr duration age_judged_every = 1min;
constexpr const char* about_files = "certificate-files";
constexpr const char* about_age = "certificate";

void require(bool worked, const std::string& what) {
  if (!worked) throw std::runtime_error("cannot set up TLS: " + what + ": " + openssl_problem());
}

std::array<std::filesystem::path, 3> all_of(const tls_files& files) {
  return {files.certificate, files.key, files.authority};
}

/// What tells without reading them that files were written to or replaced.
std::string stamps_of(const tls_files& files) {
  std::string text;
  for (const auto& file : all_of(files)) {
    struct stat found {};
    if (::stat(file.c_str(), &found) == 0)
      for (const std::int64_t part :
           {std::int64_t(found.st_dev), std::int64_t(found.st_ino), std::int64_t(found.st_size),
            std::int64_t(found.st_mtim.tv_sec), std::int64_t(found.st_mtim.tv_nsec),
            std::int64_t(found.st_ctim.tv_sec), std::int64_t(found.st_ctim.tv_nsec)})
        text += std::to_string(part) + ' ';
    text += '\n';
  }
  return text;
}

using hash_ptr = std::unique_ptr<EVP_MD_CTX, openssl_free<EVP_MD_CTX_free>>;

/// Of their content. A file that cannot be read is like an empty one.
std::array<unsigned char, 32> digest_of(const tls_files& files) {
  const hash_ptr hash{EVP_MD_CTX_new()};
  std::array<unsigned char, 32> result{};
  std::array<char, 4096> part{};
  EVP_DigestInit_ex(hash.get(), EVP_sha256(), nullptr);
  for (const auto& file : all_of(files)) {
    const tcp_socket opened{::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
    ssize_t got = 0;
    while ((got = ::read(opened.get(), part.data(), part.size())) > 0)
      EVP_DigestUpdate(hash.get(), part.data(), static_cast<std::size_t>(got));
    EVP_DigestUpdate(hash.get(), "", 1);
  }
  EVP_DigestFinal_ex(hash.get(), result.data(), nullptr);
  OPENSSL_cleanse(part.data(), part.size());  // the key was among it
  return result;
}

}  // namespace

ssl_context_ptr make_tls_context(const tls_files& files) {
  ssl_context_ptr made{SSL_CTX_new(TLS_method())};
  require(made != nullptr, "no context");
  auto* const context = made.get();
  require(SSL_CTX_set_min_proto_version(context, TLS1_3_VERSION) == 1, "TLS 1.3");
  require(SSL_CTX_set_ciphersuites(
              context, "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384:TLS_CHACHA20_POLY1305_SHA256") == 1,
          "ciphers");
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
  SSL_CTX_set_verify_depth(context, intermediates_max);
  SSL_CTX_set_max_cert_list(context, certificates_bytes_max);
  // Sessions are not resumed: each peer shows its certificate each time.
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);

  const auto chain = read_pem_certificates(files.certificate, "--tls-cert");
  require(SSL_CTX_use_certificate(context, chain.front().get()) == 1, files.certificate.string());
  for (std::size_t at = 1; at < chain.size(); ++at)
    require(SSL_CTX_add1_chain_cert(context, chain[at].get()) == 1, files.certificate.string());
  require(SSL_CTX_use_PrivateKey(context, read_pem_key(files.key).get()) == 1, files.key.string());
  trust(*SSL_CTX_get_cert_store(context), read_pem_certificates(files.authority, "--tls-ca"));
  return made;
}

tls_credentials::tls_credentials(tls_files files, std::string name, tls_credentials_options options)
    : files_{std::move(files)}, name_{std::move(name)}, options_{std::move(options)} {
  stamps_ = stamps_of(files_);
  if (const auto problem = take_up(); !problem.empty()) throw std::runtime_error(problem);
}

tls_credentials::tls_credentials(ssl_context_ptr context) : context_{std::move(context)} {}

tls_credentials::~tls_credentials() {
  if (!files_.any()) return;
  options_.warnings->clear(about_age);
  options_.warnings->clear(about_files);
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
  if (aged_at_ == instant{} || now - aged_at_ >= age_judged_every) judge_age(now);
}

void tls_credentials::check_files(instant now) {
  auto stamps = stamps_of(files_);
  const auto pause = misfit_since_ ? misfit_retry : read_every;
  if (stamps == stamps_ && now - read_at_ < pause) return;
  stamps_ = std::move(stamps);
  read_at_ = now;
  auto problem = digest_of(files_) == taken_ ? std::string{} : take_up();
  if (problem.empty()) {
    if (std::exchange(misfit_since_, std::nullopt)) options_.warnings->clear(about_files);
    return;
  }
  if (!misfit_since_) misfit_since_ = now;
  if (now - *misfit_since_ >= misfit_told_after)
    complain(
        {about_files, warning_level::problem,
         "the files for TLS have changed and cannot be used, so the node goes on with those of before: " +
             std::move(problem)},
        now);
}

std::string tls_credentials::take_up() try {
  const auto seen = digest_of(files_);
  auto verdict = judge(files_, name_);
  if (!verdict.problem.empty()) return verdict.problem;
  context_ptr made{make_tls_context(files_)};
  if (digest_of(files_) != seen) return "they are being written to";
  const bool is_first = !context_;
  context_ = std::move(made);
  chain_ = std::move(verdict.chain);
  taken_ = seen;
  aged_at_ = {};
  if (!is_first)
    spdlog::info("tls: took up the new files; {} ends on {}", chain_.front().whose,
                 date_text(chain_.front().ends));
  return {};
} catch (const std::runtime_error& problem) {
  return problem.what();
}

void tls_credentials::judge_age(instant now) {
  aged_at_ = now;
  const auto date = options_.date();
  const certificate_span* worst = nullptr;
  auto urgency = certificate_urgency::none;
  for (const auto& one : chain_) {
    const auto its = urgency_of(one.begins, one.ends, date);
    if (its > urgency || (its == urgency && worst && one.ends < worst->ends)) worst = &one;
    urgency = std::max(urgency, its);
  }
  if (!worst) {
    options_.warnings->clear(about_age);
    return;
  }
  complain(
      {about_age, urgency == certificate_urgency::now ? warning_level::problem : warning_level::note,
       worst->whose + (worst->ends < date ? " ended on " : " ends on ") + date_text(worst->ends) +
           "; nodes refuse to connect from then on; put a new one in its place, which is taken up without a "
           "restart"},
      now);
}

void tls_credentials::complain(node_warning what, instant now) {
  if (complaints_.note(what.text, now)) spdlog::warn("tls: {}", what.text);
  options_.warnings->warn(std::move(what));
}

}  // namespace bulwark

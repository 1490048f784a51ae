// SPDX-License-Identifier: BSD-3-Clause
#include <fcntl.h>
#include <openssl/rand.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <system_error>
#include <utility>

#include "bulwark/actors/certificates.hpp"
#include "certificate_pem.hpp"
#include "certificate_verdict.hpp"

namespace bulwark {

namespace {

using namespace std::chrono_literals;
using path = std::filesystem::path;

constexpr std::chrono::days authority_valid{3650};
constexpr const char* authority_name = "bulwark authority";
/// So that clocks of several machines may differ.
constexpr auto backdated = 1h;
/// A node's certificate that ends within this is made anew; or within a third of its life, if that is less.
constexpr std::chrono::days renewed_ahead{30};
constexpr std::size_t cluster_name_max = 200;
/// What X.509 allows a common name.
constexpr std::size_t common_name_max = 64;

[[noreturn]] void fail(const std::string& what) {
  throw std::runtime_error("cannot make " + what + ": " + openssl_problem());
}

[[noreturn]] void fail_with_errno(const std::string& what, const path& file) {
  throw std::runtime_error("cannot " + what + " " + file.string() + ": " +
                           std::generic_category().message(errno));
}

/// A certificate with its key.
struct key_pair {
  x509_ptr certificate;
  key_ptr key;
};

void add_extension(X509& to, X509& issuer, int kind, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, &issuer, &to, nullptr, nullptr, 0);
  const extension_ptr made{X509V3_EXT_conf_nid(nullptr, &context, kind, value)};
  if (!made || X509_add_ext(&to, made.get(), -1) != 1) fail("a certificate");
}

/// Not by X509V3_EXT_conf_nid: a name may hold what is syntax there.
void add_names(X509& to, const std::vector<std::string>& hosts) {
  const names_ptr names{GENERAL_NAMES_new()};
  for (const auto& host : hosts) {
    GENERAL_NAME* const name = GENERAL_NAME_new();
    ASN1_STRING* const address = a2i_IPADDRESS(host.c_str());
    ASN1_STRING* const content = address ? address : ASN1_IA5STRING_new();
    if (!names || !name || !content) throw std::bad_alloc{};
    if (!address) ASN1_STRING_set(content, host.data(), static_cast<int>(host.size()));
    GENERAL_NAME_set0_value(name, address ? GEN_IPADD : GEN_DNS, content);
    sk_GENERAL_NAME_push(names.get(), name);
  }
  if (X509_add1_ext_i2d(&to, NID_subject_alt_name, names.get(), 0, 0) != 1) fail("a certificate");
}

void set_random_serial(X509& of) {
  unsigned char bytes[16];
  if (RAND_bytes(bytes, sizeof bytes) != 1) fail("a serial number");
  bytes[0] &= 0x7f;  // it must not be negative
  BIGNUM* const number = BN_bin2bn(bytes, sizeof bytes, nullptr);
  const bool set = number != nullptr && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(&of)) != nullptr;
  BN_free(number);
  if (!set) fail("a serial number");
}

void set_time(X509& of, const certificate_order& order, std::chrono::seconds valid) {
  ASN1_TIME_set(X509_getm_notBefore(&of), std::chrono::system_clock::to_time_t(order.now - backdated));
  ASN1_TIME_set(X509_getm_notAfter(&of), std::chrono::system_clock::to_time_t(order.now + valid));
}

/// All but what tells an authority from a node. `key`: null for a new one.
key_pair draft(const std::string& common_name, const certificate_order& order, std::chrono::seconds valid,
               key_ptr key = {}) {
  key_pair made{x509_ptr{X509_new()}, key ? std::move(key) : key_ptr{EVP_EC_gen("P-256")}};
  if (!made.certificate || !made.key) fail("a key");
  auto* const certificate = made.certificate.get();
  X509_set_version(certificate, X509_VERSION_3);
  set_random_serial(*certificate);
  set_time(*certificate, order, valid);
  const auto add = [name = X509_get_subject_name(certificate)](const char* field, const std::string& text) {
    const auto shown = text.substr(0, common_name_max);
    if (X509_NAME_add_entry_by_txt(name, field, MBSTRING_UTF8,
                                   reinterpret_cast<const unsigned char*>(shown.data()),
                                   static_cast<int>(shown.size()), -1, 0) != 1)
      fail("a subject out of \"" + text + "\"");
  };
  add("O", order.cluster);
  add("CN", common_name);
  X509_set_pubkey(certificate, made.key.get());
  return made;
}

void sign(X509& certificate, EVP_PKEY& key) {
  if (X509_sign(&certificate, &key, EVP_sha256()) <= 0) fail("a signature");
}

key_pair make_authority(const certificate_order& order) {
  auto made = draft(authority_name, order, authority_valid);
  auto& own = *made.certificate;
  X509_set_issuer_name(&own, X509_get_subject_name(&own));
  add_extension(own, own, NID_basic_constraints, "critical,CA:TRUE,pathlen:0");
  add_extension(own, own, NID_key_usage, "critical,keyCertSign,cRLSign");
  add_extension(own, own, NID_subject_key_identifier, "hash");
  sign(own, *made.key);
  return made;
}

key_pair issue(const std::string& common_name, const std::vector<std::string>& names, const char* purposes,
               const certificate_order& order, const key_pair& authority, key_ptr key) {
  auto made = draft(common_name, order, order.valid, std::move(key));
  auto& own = *made.certificate;
  auto& issuer = *authority.certificate;
  X509_set_issuer_name(&own, X509_get_subject_name(&issuer));
  add_extension(own, issuer, NID_basic_constraints, "critical,CA:FALSE");
  add_extension(own, issuer, NID_key_usage, "critical,digitalSignature");
  add_extension(own, issuer, NID_ext_key_usage, purposes);
  add_extension(own, issuer, NID_authority_key_identifier, "keyid");
  add_names(own, names);
  sign(own, *authority.key);
  return made;
}

/// A file that appears whole or not at all.
class new_file {
 public:
  new_file(path where, unsigned mode) : where_{std::move(where)}, draft_{where_.string() + ".new"} {
    std::error_code ignored;
    std::filesystem::remove(draft_, ignored);  // of a crash, or not ours to write into
    fd_ = ::open(draft_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, mode);
    if (fd_ < 0) fail_with_errno("create", draft_);
    bio_.reset(BIO_new_fd(fd_, BIO_NOCLOSE));
  }
  ~new_file() {
    if (fd_ >= 0) ::close(fd_);
    ::unlink(draft_.c_str());
  }
  new_file(const new_file&) = delete;
  new_file& operator=(const new_file&) = delete;

  BIO* bio() { return bio_.get(); }
  void publish() {
    if (::fsync(fd_) != 0) fail_with_errno("sync", draft_);
    std::filesystem::rename(draft_, where_);
  }

 private:
  path where_;
  path draft_;
  int fd_ = -1;
  bio_ptr bio_;
};

void write(X509& made, const path& certificate) {
  new_file file{certificate, 0644};
  if (PEM_write_bio_X509(file.bio(), &made) != 1) fail(certificate.string());
  file.publish();
}

/// Which of the two files comes first decides what a crash leaves: a key without a certificate is of no harm,
/// and is written over.
void write(const key_pair& made, const path& certificate, const path& key) {
  new_file key_file{key, 0600};
  if (PEM_write_bio_PrivateKey(key_file.bio(), made.key.get(), nullptr, nullptr, 0, nullptr, nullptr) != 1)
    fail(key.string());
  key_file.publish();
  write(*made.certificate, certificate);
}

key_pair read_authority(const path& certificate, const path& key) {
  auto chain = read_pem_certificates(certificate, "the CA certificate");
  key_pair found{std::move(chain.front()), read_pem_key(key)};
  if (X509_check_private_key(found.certificate.get(), found.key.get()) != 1)
    throw std::runtime_error(key.string() + " is not the key of " + certificate.string() +
                             "; expected a matching pair");
  return found;
}

/// Whether it is one that make_authority() made: others are their owner's to extend.
bool is_own_authority(X509& certificate) {
  char name[common_name_max + 1];
  const int size =
      X509_NAME_get_text_by_NID(X509_get_subject_name(&certificate), NID_commonName, name, sizeof name);
  return size > 0 && std::string_view{name} == authority_name && X509_self_signed(&certificate, 0) == 1;
}

/// A certificate that has not begun was made while the clock was ahead.
bool is_valid_for(const path& certificate, const certificate_order& order, std::chrono::hours ahead) {
  const auto facts = read_certificate(certificate);
  return facts.not_before <= order.now && facts.not_after > order.now + ahead;
}

/// With the same key and name, so that nodes may have the old or the new one. Returns whether it was time.
bool extend_authority(const certificate_order& order, const path& certificate, const path& key) {
  const auto ahead = std::min<std::chrono::hours>(order.valid + renewed_ahead, authority_valid / 2);
  if (is_valid_for(certificate, order, ahead) || !std::filesystem::exists(key)) return false;
  const auto found = read_authority(certificate, key);
  if (!is_own_authority(*found.certificate)) return false;
  set_random_serial(*found.certificate);
  set_time(*found.certificate, order, authority_valid);
  sign(*found.certificate, *found.key);
  write(*found.certificate, certificate);
  return true;
}

bool serves_on(const tls_files& files, const certificate_order& order) {
  std::error_code ignored;
  if (!std::filesystem::exists(files.certificate, ignored) || !std::filesystem::exists(files.key, ignored))
    return false;
  const auto ahead = std::min<std::chrono::hours>(renewed_ahead, std::chrono::hours{order.valid} / 3);
  return is_valid_for(files.certificate, order, ahead);
}

void check(const certificate_order& order) {
  const bool plain = order.cluster.find_first_of("\r\n") == std::string::npos &&
                     order.cluster.find('\0') == std::string::npos;
  if (order.cluster.empty() || order.cluster.size() > cluster_name_max || !plain)
    throw std::runtime_error("\"" + order.cluster +
                             "\" cannot be in a certificate; expected a cluster's name of 1 to " +
                             std::to_string(cluster_name_max) + " bytes, in one line");
  if (order.valid < std::chrono::days{1} || order.valid > authority_valid)
    throw std::runtime_error("certificates cannot be valid for " + std::to_string(order.valid.count()) +
                             " days; expected 1 to " + std::to_string(authority_valid.count()));
}

}  // namespace

tls_files certificate_files(const path& directory, std::uint32_t node) {
  const auto name = "n" + std::to_string(node);
  return {directory / (name + ".crt"), directory / (name + ".key"), directory / "ca.crt"};
}

std::vector<path> make_certificates(const certificate_order& order) {
  check(order);
  std::filesystem::create_directories(order.directory);
  const auto authority_certificate = order.directory / "ca.crt";
  const auto authority_key = order.directory / "ca.key";
  std::vector<path> written;
  if (!std::filesystem::exists(authority_certificate)) {
    write(make_authority(order), authority_certificate, authority_key);
    written.insert(written.end(), {authority_certificate, authority_key});
  } else if (extend_authority(order, authority_certificate, authority_key)) {
    written.push_back(authority_certificate);
  }
  std::optional<key_pair> authority;
  for (const auto node : order.nodes) {
    const auto files = certificate_files(order.directory, node);
    const auto name = certificate_name(node, order.cluster);
    if (serves_on(files, order)) {
      if (const auto problem = judge(files, name, order.now).problem; !problem.empty())
        throw std::runtime_error(problem);
      continue;
    }
    if (!authority) authority = read_authority(authority_certificate, authority_key);
    const bool has_key = order.keeps_keys && std::filesystem::exists(files.key);
    write(issue("n" + std::to_string(node), {name}, "serverAuth,clientAuth", order, *authority,
                has_key ? read_pem_key(files.key) : nullptr),
          files.certificate, files.key);
    written.insert(written.end(), {files.certificate, files.key});
  }
  return written;
}

void make_server_certificate(const certificate_order& order, const std::vector<std::string>& hosts,
                             const tls_files& files) {
  const auto authority = read_authority(files.authority, order.directory / "ca.key");
  auto key = std::filesystem::exists(files.key) ? read_pem_key(files.key) : nullptr;
  write(issue("client port", hosts, "serverAuth", order, authority, std::move(key)), files.certificate,
        files.key);
}

void make_own_key(const path& certificate, const path& key) {
  if (std::filesystem::exists(certificate) && std::filesystem::exists(key)) return;
  const auto made = draft("own key", {.directory = {}, .cluster = "bulwark", .nodes = {}}, authority_valid);
  X509_set_issuer_name(made.certificate.get(), X509_get_subject_name(made.certificate.get()));
  sign(*made.certificate, *made.key);
  write(made, certificate, key);
}

}  // namespace bulwark

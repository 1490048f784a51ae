// SPDX-License-Identifier: BSD-3-Clause
#include "sealed_store.hpp"

#include <fcntl.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/rand.h>
#include <unistd.h>
#include <zstd.h>

#include <algorithm>
#include <array>
#include <boost/algorithm/hex.hpp>
#include <cerrno>
#include <cstring>

#include "backups/store/secret_file.hpp"
#include "bulwark/actors/core/wire.hpp"
#include "bulwark/cluster/unique_fd.hpp"
#include "bulwark/consensus/file_layer.hpp"

namespace bulwark::backups {

namespace {

constexpr std::string_view sealed_mark =
    "\xf4"
    "bwa";
constexpr char sealed_version = 1;
constexpr std::size_t key_id_bytes = 8, salt_bytes = 32, tag_bytes = 16, cipher_key_bytes = 32;
constexpr std::size_t key_id_offset = sealed_mark.size() + 1, salt_offset = key_id_offset + key_id_bytes;
constexpr std::size_t sealed_header_bytes = salt_offset + salt_bytes;
/// A file of 32 random bytes may happen to end in what looks like line ends.
constexpr std::size_t secret_bytes_min = 28;

void require_openssl(bool has_succeeded) {
  if (!has_succeeded) throw archive_error{"OpenSSL cannot encrypt or decrypt an object"};
}

unsigned char* as_bytes(char* text) { return reinterpret_cast<unsigned char*>(text); }

std::string random_bytes(std::size_t count) {
  std::string drawn(count, '\0');
  require_openssl(RAND_bytes(as_bytes(drawn.data()), static_cast<int>(count)) == 1);
  return drawn;
}

std::string hkdf_sha256(std::string secret, std::string salt, std::string purpose, std::size_t size) {
  const std::unique_ptr<EVP_KDF, decltype(&EVP_KDF_free)> method{EVP_KDF_fetch(nullptr, "HKDF", nullptr),
                                                                 EVP_KDF_free};
  const std::unique_ptr<EVP_KDF_CTX, decltype(&EVP_KDF_CTX_free)> context{EVP_KDF_CTX_new(method.get()),
                                                                          EVP_KDF_CTX_free};
  std::string digest = "SHA256", derived(size, '\0');
  const std::array parameters{
      OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, digest.data(), 0),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, secret.data(), secret.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_SALT, salt.data(), salt.size()),
      OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, purpose.data(), purpose.size()),
      OSSL_PARAM_construct_end()};
  require_openssl(context &&
                  EVP_KDF_derive(context.get(), as_bytes(derived.data()), size, parameters.data()) == 1);
  return derived;
}

/// Runs AES-256-GCM in place, on an object with its header and room for the tag. The key is used only once,
/// so the nonce is zero. Returns whether the object is authentic.
bool run_cipher(std::string& object, const archive_key& key, const std::string& name,
                const std::string& binding, bool encrypts) {
  auto associated = object.substr(0, sealed_header_bytes);
  wire_writer{associated}.write(name, binding);
  auto cipher_key = key.derive(std::string_view{object}.substr(salt_offset, salt_bytes));
  const std::array<unsigned char, 12> nonce{};
  auto* const content = as_bytes(object.data() + sealed_header_bytes);
  const auto size = static_cast<int>(object.size() - sealed_header_bytes - tag_bytes);
  auto* const tag = content + size;
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> cipher{EVP_CIPHER_CTX_new(),
                                                                               EVP_CIPHER_CTX_free};
  int written = 0;
  require_openssl(cipher &&
                  EVP_CipherInit_ex(cipher.get(), EVP_aes_256_gcm(), nullptr, as_bytes(cipher_key.data()),
                                    nonce.data(), encrypts ? 1 : 0) == 1);
  require_openssl(EVP_CipherUpdate(cipher.get(), nullptr, &written, as_bytes(associated.data()),
                                   static_cast<int>(associated.size())) == 1);
  require_openssl(EVP_CipherUpdate(cipher.get(), content, &written, content, size) == 1);
  if (!encrypts)
    require_openssl(EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_SET_TAG, tag_bytes, tag) == 1);
  if (EVP_CipherFinal_ex(cipher.get(), tag, &written) != 1) return false;
  return !encrypts || EVP_CIPHER_CTX_ctrl(cipher.get(), EVP_CTRL_GCM_GET_TAG, tag_bytes, tag) == 1;
}

std::vector<archive_key> read_keys(const std::vector<std::string>& files) {
  if (files.empty()) throw archive_error{"an archive is encrypted; name its key with --key-file"};
  return {files.begin(), files.end()};
}

}  // namespace

bad_object missing_object(const std::string& name) {
  return {bad_object::fault::missing, name, "the object " + name + " is missing from the archive"};
}

archive_key::archive_key(const std::string& file) : secret_{read_secret_file(file)} {
  if (secret_.size() < secret_bytes_min)
    throw archive_error{
        file + " is too short for a key; expected 32 random bytes or more, as `backups key` writes them"};
  id_ = boost::algorithm::hex_lower(hkdf_sha256(secret_, "bulwark", "bulwark archive key ID", key_id_bytes));
}

std::string archive_key::derive(std::string_view salt) const {
  return hkdf_sha256(secret_, std::string{salt}, "bulwark archive object", cipher_key_bytes);
}

void create_key_file(const std::string& file) {
  const auto text = boost::algorithm::hex_lower(random_bytes(cipher_key_bytes)) + '\n';
  const cluster::unique_fd output{::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600)};
  if (!output || ::write(output.get(), text.data(), text.size()) != std::ssize(text) ||
      ::fsync(output.get()) != 0)
    throw archive_error{"cannot create " + file + ": " + std::strerror(errno)};
  consensus::system_files().sync_directory(std::filesystem::absolute(file).parent_path());
}

sealed_store::sealed_store(const cluster::archive_access& access)
    : sealed_store{open_store(access), read_keys(access.key_files)} {}

std::uint64_t sealed_store::put(const std::string& name, std::string_view content,
                                const std::string& binding) {
  constexpr int fastest_usual_level = 1;
  auto object = std::string{sealed_mark} + sealed_version + boost::algorithm::unhex(key_id()) +
                random_bytes(salt_bytes);
  const auto room = ZSTD_compressBound(content.size());
  object.resize(sealed_header_bytes + room + tag_bytes);
  const auto size = ZSTD_compress(object.data() + sealed_header_bytes, room, content.data(), content.size(),
                                  fastest_usual_level);
  if (ZSTD_isError(size) != 0)
    throw archive_error{"cannot compress " + name + ": " + ZSTD_getErrorName(size)};
  object.resize(sealed_header_bytes + size + tag_bytes);
  require_openssl(run_cipher(object, keys_.front(), name, binding, true));
  objects_->put(name, object);
  return object.size();
}

std::string sealed_store::get(const std::string& name, const std::string& binding) {
  auto object = objects_->get(name);
  if (!object) throw missing_object(name);
  const auto damage = [&](const char* cause) {
    return bad_object{bad_object::fault::damaged, name, "the object " + name + ' ' + cause};
  };
  if (object->size() <= sealed_header_bytes + tag_bytes || !object->starts_with(sealed_mark))
    throw damage("is truncated, or is not from an archive");
  if ((*object)[sealed_mark.size()] != sealed_version)
    throw damage("is damaged, or was written by a newer release");
  const auto id = boost::algorithm::hex_lower(object->substr(key_id_offset, key_id_bytes));
  const auto key = std::ranges::find(keys_, id, &archive_key::id);
  if (key == keys_.end())
    throw bad_object{bad_object::fault::other_key, name,
                     "the key is wrong: the object " + name + " needs the key with the ID " + id +
                         ", but the key file has the ID " + key_id()};
  if (!run_cipher(*object, *key, name, binding, false))
    throw damage("is truncated, altered or swapped with another");

  const auto packed =
      std::string_view{*object}.substr(sealed_header_bytes, object->size() - sealed_header_bytes - tag_bytes);
  const auto size = ZSTD_getFrameContentSize(packed.data(), packed.size());
  std::string content(size <= object_bytes_max ? size : 0, '\0');
  if (ZSTD_decompress(content.data(), content.size(), packed.data(), packed.size()) != size)
    throw damage("cannot be decompressed");
  return content;
}

}  // namespace bulwark::backups

// SPDX-License-Identifier: BSD-3-Clause
#include "s3_signature.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <boost/algorithm/hex.hpp>

#include "bulwark/actors/core/rfc3339.hpp"
#include "frontends/url_text.hpp"
#include "object_store.hpp"

namespace bulwark::backups {

namespace {

unsigned char* writable_bytes(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

std::string digest_of(const EVP_MD* method, std::string_view data) {
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  if (EVP_Digest(data.data(), data.size(), writable_bytes(digest), &size, method, nullptr) != 1)
    throw archive_error{"OpenSSL cannot compute a digest"};
  return digest.substr(0, size);
}

std::string hmac_sha256(const std::string& key, std::string data) {
  std::string digest(EVP_MAX_MD_SIZE, '\0');
  unsigned size = 0;
  if (!HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), writable_bytes(data), data.size(),
            writable_bytes(digest), &size))
    throw archive_error{"OpenSSL cannot compute an HMAC"};
  return digest.substr(0, size);
}

std::string sha256_in_hex(std::string_view data) {
  return boost::algorithm::hex_lower(digest_of(EVP_sha256(), data));
}

bool is_kept_in_s3_path(unsigned char byte) { return byte == '/' || fronts::is_unreserved(byte); }

}  // namespace

outgoing_request sign(s3_request request, const s3_signer& signer) {
  auto time = detail::format_rfc3339({signer.now});
  std::erase_if(time, [](char character) { return character == '-' || character == ':'; });
  const auto body_hash = sha256_in_hex(request.body);
  request.headers["host"] = signer.origin.substr(signer.origin.find("//") + 2);
  request.headers["x-amz-content-sha256"] = body_hash;
  request.headers["x-amz-date"] = time;
  if (!signer.credentials.session_token.empty())
    request.headers["x-amz-security-token"] = signer.credentials.session_token;

  const auto path = fronts::percent_encode(request.path, is_kept_in_s3_path);
  std::string query, header_lines, header_names;
  for (const auto& [name, value] : request.query)
    query.append(query.empty() ? "" : "&")
        .append(name)
        .append("=")
        .append(fronts::percent_encode(value, fronts::is_unreserved));
  for (const auto& [name, value] : request.headers) {
    header_lines.append(name).append(":").append(value).append("\n");
    header_names.append(header_names.empty() ? "" : ";").append(name);
  }
  const auto canonical = request.method + '\n' + path + '\n' + query + '\n' + header_lines + '\n' +
                         header_names + '\n' + body_hash;

  const auto day = time.substr(0, 8), scope = day + '/' + signer.region + "/s3/aws4_request";
  auto key = "AWS4" + signer.credentials.secret;
  for (const auto& part : {day, signer.region, std::string{"s3"}, std::string{"aws4_request"}})
    key = hmac_sha256(key, part);
  const auto signature =
      hmac_sha256(key, "AWS4-HMAC-SHA256\n" + time + '\n' + scope + '\n' + sha256_in_hex(canonical));

  outgoing_request outgoing{request.method, signer.origin + path + (query.empty() ? "" : "?") + query,
                            std::string{request.body}};
  for (const auto& [name, value] : request.headers) outgoing.headers.emplace_back(name, value);
  outgoing.headers.emplace_back("authorization", "AWS4-HMAC-SHA256 Credential=" + signer.credentials.key_id +
                                                     '/' + scope + ",SignedHeaders=" + header_names +
                                                     ",Signature=" + boost::algorithm::hex_lower(signature));
  outgoing.headers.emplace_back("accept-encoding", "identity");
  return outgoing;
}

std::string content_md5(std::string_view body) {
  auto digest = digest_of(EVP_md5(), body);
  std::string text(2 * digest.size(), '\0');
  text.resize(static_cast<std::size_t>(
      EVP_EncodeBlock(writable_bytes(text), writable_bytes(digest), static_cast<int>(digest.size()))));
  return text;
}

}  // namespace bulwark::backups

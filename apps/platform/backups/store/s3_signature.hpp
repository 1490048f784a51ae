// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "s3_credentials.hpp"

namespace bulwark::backups {

struct s3_request {
  std::string method{};
  std::string path{};  ///< It begins with a slash, and is not encoded.
  std::map<std::string, std::string> query{};
  std::string_view body{};
  std::map<std::string, std::string> headers{};  ///< Their names are in lower case.
};

struct s3_signer {
  std::string origin, region;
  s3_credentials credentials;
  std::chrono::sys_seconds now;
};

/// Returns the request with an AWS Signature Version 4, which covers its body.
[[nodiscard]] outgoing_request sign(s3_request request, const s3_signer& signer);

/// Returns the value of a Content-MD5 header, which buckets with Object Lock require.
[[nodiscard]] std::string content_md5(std::string_view body);

}  // namespace bulwark::backups

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "bulwark/parts/http_client.hpp"
#include "object_store.hpp"

namespace bulwark::backups {

/// Says that no response has arrived, or that the endpoint for credentials is busy. Another attempt may
/// succeed.
struct transport_error : archive_error {
  transport_error(const std::string& text, bool timed_out) : archive_error{text}, is_timeout{timed_out} {}
  bool is_timeout;
};

struct s3_credentials {
  std::string key_id{}, secret{}, session_token{};

  /// Returns the text without these secrets, which a server may quote in its errors.
  [[nodiscard]] std::string hidden_in(std::string text) const;
};

/// Finds the credentials for each request anew, so that temporary ones can be replaced at any time. It tries
/// the given file, the environment, the shared credentials file, and the endpoint of a container, in this
/// order.
class s3_credential_source {
 public:
  using transport = std::function<incoming_response(const outgoing_request&)>;

  /// `profile` is the section of `file`. Without it, AWS_PROFILE chooses that.
  s3_credential_source(std::string file, std::string profile, transport send)
      : file_{std::move(file)}, profile_{std::move(profile)}, send_{std::move(send)} {}

  /// Throws archive_error.
  [[nodiscard]] s3_credentials current();
  /// The server has said that they have expired.
  void forget() { fetched_.reset(); }

 private:
  [[nodiscard]] s3_credentials fetch(const std::string& url);

  const std::string file_, profile_;
  const transport send_;
  std::optional<s3_credentials> fetched_;
  std::int64_t renewal_ms_ = 0;
};

}  // namespace bulwark::backups

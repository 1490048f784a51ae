// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/parts/http_routes.hpp"

namespace bulwark::fronts {

/// Encrypts stored responses with a key that is derived from their request and is stored nowhere. A token in
/// a response then does not reach the log, and only a client that repeats the request can read it.
class response_seal {
 public:
  response_seal(const http_route& route, const http_call& call);

  /// Returns what to store for the response. Its body must not be shared.
  [[nodiscard]] http_answer seal(const http_answer& answer) const;
  /// Returns the original response, or an unknown outcome if it was sealed for another request.
  [[nodiscard]] http_answer open(const http_answer& stored) const;

 private:
  std::string request_key_;  ///< This protects a secret, and depends on the whole request.
  /// This keeps callers without an identity apart, and depends on their headers. It is empty if none matters.
  std::string caller_key_;
  bool is_anonymous_;
};

}  // namespace bulwark::fronts

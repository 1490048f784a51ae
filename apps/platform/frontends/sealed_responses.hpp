// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/parts/http_routes.hpp"

namespace bulwark::fronts {

/// Encrypts stored responses with a key that is derived from their request and is stored nowhere. A token in
/// a response then does not reach the log, and only a client that repeats the request can read it.
class response_seal {
 public:
  /// With `seals_all`, every response is sealed, and otherwise only one that seems to hold a secret.
  response_seal(const http_call& call, bool seals_all);

  /// Returns what to store for the response. Its body must not be shared.
  [[nodiscard]] http_answer seal(const http_answer& answer) const;
  /// Returns the original response, or status 422 if it was sealed for another request.
  [[nodiscard]] http_answer open(const http_answer& stored) const;

 private:
  std::string key_;
  bool seals_all_;
};

}  // namespace bulwark::fronts

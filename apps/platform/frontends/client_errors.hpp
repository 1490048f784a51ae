// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/error.hpp>
#include <string>

#include "bulwark/parts/http_routes.hpp"

/// Decides what the clients of a frontend learn about an error.
namespace bulwark::fronts {

struct client_error {
  std::string text;
  std::string trace_id{};  ///< If details were withheld, the log has them under this ID.
};

/// Logs the details that a client must not see, such as the text of an exception or the name of a host.
[[nodiscard]] client_error describe_for_client(const caf::error& error);

[[nodiscard]] unsigned http_status_of(const caf::error& error);

/// Returns `{"outcome": ..., "error": ...}`.
[[nodiscard]] http_answer error_answer(unsigned status, request_outcome outcome, const client_error& error,
                                       const std::string& field = {});

/// Returns a 401. If a bearer token is to blame, the challenge of RFC 6750 tells the client to get a new one.
[[nodiscard]] http_answer unauthorized(const std::string& reason, bool is_token_invalid);

}  // namespace bulwark::fronts

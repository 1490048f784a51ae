// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <boost/beast/http/message.hpp>
#include <optional>

#include "bulwark/parts/http_routes.hpp"

namespace bulwark::fronts {

/// Decides which web pages may call an HTTP frontend.
class cors_policy {
 public:
  using request_header = boost::beast::http::request_header<>;

  /// `serves_own_pages` allows requests from the frontend's own origin. Throws std::invalid_argument.
  cors_policy(const front_options& options, bool serves_own_pages);

  /// Returns the fields that every response to the request must have, or nothing if its origin is not
  /// allowed. It removes the cookies of a page that only "*" allows.
  [[nodiscard]] std::optional<http_headers> admit(request_header& header) const;

  /// Returns the fields for the refusal of a header of which only a part was parsed. `text` follows that
  /// part.
  [[nodiscard]] http_headers fields_for_unparsed(request_header header, std::string_view text) const;

  /// Returns the response to a preflight request that was admitted, or nothing for any other request.
  [[nodiscard]] std::optional<http_answer> answer_preflight(const request_header& header) const;

 private:
  std::vector<std::string> origins_;
  bool serves_own_pages_;
  bool has_token_;
  bool uses_tls_;
};

}  // namespace bulwark::fronts

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "bulwark/actors/json_value.hpp"
#include "bulwark/parts/http_headers.hpp"
#include "bulwark/supervision/call_policy.hpp"

namespace bulwark {

struct http_client_options {
  std::string ca_file{};  ///< A PEM file with the trusted CAs. By default, those of the system are trusted.
  std::string tls_cert{}, tls_key{};  ///< PEM files with a client certificate and its key.
  std::size_t response_bytes_max = 8u << 20;
  std::size_t connections_max = 256;  ///< Further calls fail as `not_done` while this many are in progress.
  std::string proxy{};  ///< All calls go through this HTTP proxy, such as "http://proxy.example:3128".
  std::string proxy_authorization{};  ///< The value of the Proxy-Authorization header.
  std::uint32_t redirects_max = 0;    ///< A call follows at most this many redirects.
};

struct outgoing_request {
  std::string method = "GET";
  std::string url{};
  std::string body{};  ///< The body is JSON unless `headers` has a Content-Type.
  http_headers headers{};
  std::string idempotency_key{};
  /// This covers the whole call. An earlier deadline of the calling request applies, too.
  duration timeout = std::chrono::seconds{10};
  bool accepts_any_status = false;  ///< By default, a status other than 2xx is an error.
};

struct incoming_response {
  unsigned status = 200;
  std::string body{};
  http_headers headers{};
};

namespace detail {
inline constexpr json_style response_style{
    .ignores_unknown_fields = true, .quotes_64_bit_integers = true, .reads_irregular_values = true};
template <class Answer>
[[nodiscard]] const json_value& response_schema() {
  static const auto schema = response_style.apply([] { return json_schema<Answer>(); });
  return schema;
}
/// Throws json_mismatch.
[[nodiscard]] json_value read_known_fields(const std::string& body, const json_value& schema);
}  // namespace detail

/// Calls HTTP and HTTPS servers without blocking; see docs/http-client.md. It is thread-safe. Copies share
/// their connections, as do all default-constructed clients.
class http_client {
 public:
  using transport = std::function<later<incoming_response>(const outgoing_request&)>;

  http_client();
  /// Throws std::runtime_error if a TLS file is unusable, and std::invalid_argument for an invalid proxy.
  explicit http_client(const http_client_options& options);

  /// Returns a client for tests, which passes its requests to the function instead of the network.
  [[nodiscard]] static http_client fake(transport respond);

  /// Returns a client that shares the connections, and makes its calls under this policy as well.
  [[nodiscard]] http_client with_policy(const call_policy& policy) const;

  /// Returns a future that sends the request at most once each time it is started, unless a policy hedges it.
  later<incoming_response> send(outgoing_request request) const;

  /// These two read the response as JSON, and ignore the fields that `Answer` lacks. With `done`, any body is
  /// accepted.
  template <class Answer>
  later<Answer> send_for(const outgoing_request& request) const {
    if constexpr (std::is_same_v<Answer, done>) {
      return send_without_answer(request);
    } else {
      const auto call = send(request);
      const auto result = call.then([](const incoming_response& response) -> caf::expected<Answer> {
        try {
          const auto& schema = detail::response_schema<Answer>();
          return detail::response_style.apply(
              [&] { return from_json<Answer>(detail::read_known_fields(response.body, schema)); });
        } catch (const json_mismatch& problem) {
          return caf::make_error(caf::sec::unexpected_response,
                                 std::string{"the response does not match its type: "} + problem.what());
        }
      });
      return call.may_change() ? result : result.reads_only();
    }
  }

  template <class Answer = done, class Body>
  later<Answer> post(const std::string& url, const Body& body,
                     const std::string& idempotency_key = {}) const {
    return send_for<Answer>(
        {.method = "POST", .url = url, .body = json_body(as_json(body)), .idempotency_key = idempotency_key});
  }

  /// Formats a value for outgoing_request::body.
  [[nodiscard]] static std::string json_body(const json_value& value);
  /// Percent-encodes text for a segment of a path or for a query. No encoding makes "." or ".." safe in a
  /// path, so send() rejects a URL whose path got them from this function.
  [[nodiscard]] static std::string escape(std::string_view text);

 private:
  later<done> send_without_answer(const outgoing_request& request) const;

  transport transport_;
  std::vector<call_policy> policies_;  ///< The first one is the outermost.
};

}  // namespace bulwark

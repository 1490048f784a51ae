// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "connection.hpp"

namespace bulwark::net {

namespace http = boost::beast::http;

struct http_settings {
  std::uint32_t header_bytes_max = 0;
  std::size_t body_bytes_max = 0;
  std::size_t unparsed_bytes_max = 0;  ///< Bounds chunk headers and trailers, for which Beast has no limit.
  bool sends_continue = false;         ///< Enables the interim response to "Expect: 100-continue".
  /// Limits the time from the first byte of a request, which its body extends. With zero, only the idle
  /// timeout applies.
  duration read_timeout{};
};

/// Formats the status line and the header fields of a response.
class response_header {
 public:
  explicit response_header(unsigned status);

  /// Neither the name nor the value may contain a line break.
  void add(std::string_view name, std::string_view value);
  [[nodiscard]] std::string finish() && { return std::move(text_) + "\r\n"; }

 private:
  std::string text_;
};

/// Serves HTTP/1.1, one request at a time. A subclass must answer each request with respond() or close().
class http_connection : public connection {
 public:
  http_connection(std::shared_ptr<server> owner, tcp::socket socket, const http_settings& settings);

  void on_drain(bool is_grace_over) override;
  void on_deadline() override;

 protected:
  using parsed_request = http::request<http::string_body>;

  /// Runs before the body is read or given memory. Returns false if it has rejected the request.
  virtual bool on_header(http::request_header<>&) { return true; }
  /// Returns the limit for the body of a request that on_header() has accepted.
  [[nodiscard]] virtual std::size_t body_bytes_max() const { return settings_.body_bytes_max; }
  /// Estimates the memory that a request with this body takes while it is handled.
  [[nodiscard]] virtual std::size_t bytes_to_handle(std::string_view /*body*/) const { return 0; }
  /// Returns whether the body of that request is read piece by piece. If so, on_request() gets the request
  /// without its body, which the subclass then asks for with read_piece().
  [[nodiscard]] virtual bool streams_body() const { return false; }
  virtual void on_piece(std::string&& /*piece*/, bool /*is_last*/) {}
  /// Handles a complete request. No timeout applies until the response is sent.
  virtual void on_request(parsed_request request) = 0;
  /// Handles a request that is malformed, too large, too slow or cut off.
  virtual void on_bad_request(boost::system::error_code error) = 0;
  /// Handles a request that does not fit into server_settings::buffered_bytes_max.
  virtual void on_overload() { close(); }

  /// Sends a response, without the body if the method was HEAD. The header must have Content-Length and
  /// Connection fields that match the other arguments.
  void respond(response_header header, std::string_view body, bool keeps_alive);
  /// Does the same without copying the body, so that slow clients of a large file take no memory.
  void respond_shared(response_header header, std::string_view body, std::shared_ptr<const void> owner,
                      bool keeps_alive);

  /// Sends a part of a response as it is. The last part must follow with end_response().
  void continue_response(std::string bytes, std::function<void()> on_written);
  void end_response(std::string bytes, bool keeps_alive);

  /// Reads about `piece_bytes` of a streamed body, and calls on_piece(). Each piece has its own timeout.
  void read_piece();
  /// A response cannot keep its connection alive while this is true.
  [[nodiscard]] bool has_unread_body() const { return parser_ && is_streaming_ && !parser_->is_done(); }

  static constexpr std::size_t piece_bytes = 256u << 10;

  // In on_bad_request(), a part of the header is in each of these two.

  [[nodiscard]] const http::request_header<>& parsed_header() const { return parser_->get(); }
  [[nodiscard]] std::string_view unparsed_input() const {
    return {static_cast<const char*>(input_.data().data()), input_.size()};
  }

 private:
  void start() final;
  void await_request();
  void read();
  void accept_header();
  void begin_body();
  void continue_parsing();
  void fail(boost::system::error_code error);
  template <class Callback>
  void write(Callback on_written);

  const http_settings settings_;
  boost::beast::flat_buffer input_;
  /// The parser exists only while a request is awaited or being read.
  std::optional<http::request_parser<http::string_body>> parser_;
  std::string output_;
  std::string_view shared_output_;  ///< This follows output_.
  std::shared_ptr<const void> shared_output_owner_;
  instant request_began_{};
  instant idle_deadline_{};
  bool has_timed_out_ = false;
  bool has_header_ = false;
  bool is_head_ = false;
  bool is_streaming_ = false;
  bool owes_continue_ = false;
};

}  // namespace bulwark::net

// SPDX-License-Identifier: BSD-3-Clause
#include "http_exchange.hpp"

#include <fcntl.h>
#include <boost/asio/connect.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/read.hpp>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/refuse.hpp"
#include "frontends/url_text.hpp"
#include "gzip.hpp"
#include "net/http_connection.hpp"
#include "parsed_url.hpp"

namespace bulwark::fronts {

namespace {

constexpr std::uint32_t response_header_bytes_max = 32u << 10;

bool fits_into_header(unsigned char byte) { return (byte >= ' ' && byte != 0x7f) || byte == '\t'; }

/// A caller who chooses the codings gets the body as it was sent. A range of gzip data would be unreadable.
bool asks_for_gzip(const outgoing_request& request) {
  return request.headers.value_of("Accept-Encoding").empty() && request.headers.value_of("Range").empty() &&
         request.method != "HEAD";
}

std::string format_header(const std::string& method, const std::string& target, http_headers headers,
                          const std::string& proxy_authorization) {
  if (!proxy_authorization.empty()) headers.emplace_back("Proxy-Authorization", proxy_authorization);
  auto text = method + ' ' + target + " HTTP/1.1\r\n";
  for (const auto& [name, value] : headers) text.append(name).append(": ").append(value).append("\r\n");
  return text + "\r\n";
}

std::string format_request(const outgoing_request& request, const parsed_url& url,
                           const connection_pool& pool) {
  auto headers = request.headers;
  if (headers.value_of("Host").empty()) headers.emplace(headers.begin(), "Host", url.authority);
  if (headers.value_of("Accept-Encoding").empty())
    headers.emplace_back("Accept-Encoding", asks_for_gzip(request) ? "gzip" : "identity");
  if (!request.body.empty() || (request.method != "GET" && request.method != "HEAD"))
    headers.emplace_back("Content-Length", std::to_string(request.body.size()));
  if (pool.proxy && !url.uses_tls)
    return format_header(request.method, url.origin() + url.target, headers,
                         pool.options.proxy_authorization) +
           request.body;
  return format_header(request.method, url.target, headers, {}) + request.body;
}

/// Throws std::runtime_error.
void decompress(incoming_response& response, std::size_t bytes_max) {
  const auto coding = ascii_lowercase(response.headers.value_of("Content-Encoding"));
  if (response.body.empty() || !coding.contains("gzip")) return;
  if (coding != "gzip" && coding != "x-gzip") throw std::runtime_error{"it is compressed more than once"};
  response.body = gunzip(response.body, bytes_max);
  std::erase_if(response.headers, [](const auto& header) {
    return equal_ignoring_case(header.first, "Content-Encoding") ||
           equal_ignoring_case(header.first, "Content-Length");
  });
}

class http_exchange : public std::enable_shared_from_this<http_exchange> {
 public:
  http_exchange(std::shared_ptr<connection_pool> pool, const outgoing_request& request,
                exchange_callback callback)
      : pool_{std::move(pool)},
        url_{request.url},
        output_{format_request(request, url_, *pool_)},
        is_head_{request.method == "HEAD"},
        decompresses_{asks_for_gzip(request)},
        callback_{std::move(callback)},
        timer_{client_event_loop(), request.timeout} {}

  void start() {
    if (++pool_->calls_in_progress > pool_->options.connections_max)
      return finish(caf::make_error(
          service_error::overloaded,
          std::string{"too many HTTP calls are in progress; see http_client_options::connections_max"}));
    timer_.async_wait(then(&http_exchange::on_timeout));
    stream_ = pool_->take(url_.origin());
    if (stream_) return write();
    stream_ = std::make_shared<net::client_stream>(net::tcp::socket{client_event_loop()});
    const auto& peer = pool_->proxy ? *pool_->proxy : url_;
    // Lookups share one thread, so an address must not wait behind a slow name.
    error_code is_name;
    const auto address = boost::asio::ip::make_address(peer.host, is_name);
    if (!is_name)
      return stream_->socket.async_connect({address, static_cast<std::uint16_t>(std::stoi(peer.port))},
                                           then(&http_exchange::on_connected));
    // A lookup cannot be interrupted, so it counts as a call until it returns.
    is_resolving_ = true;
    resolver_.async_resolve(peer.host, peer.port,
                            [this, self = shared_from_this()](
                                error_code error, const net::tcp::resolver::results_type& addresses) {
                              is_resolving_ = false;
                              if (!callback_) {
                                --pool_->calls_in_progress;
                                return;
                              }
                              if (error) return fail(error.message());
                              boost::asio::async_connect(stream_->socket, addresses,
                                                         then(&http_exchange::on_connected));
                            });
  }

 private:
  using error_code = boost::system::error_code;

  /// Continues with a member function unless the exchange has ended.
  struct continuation {
    void operator()(error_code error, const auto&...) const {
      if (self->callback_) std::invoke(step, self, error);
    }

    std::shared_ptr<http_exchange> self;
    void (http_exchange::*step)(error_code);
  };
  continuation then(void (http_exchange::*step)(error_code)) { return {shared_from_this(), step}; }

  void on_timeout(error_code) { fail("the call timed out", caf::sec::request_timeout); }

  void on_connected(error_code error) {
    if (error) return fail(error.message());
    ::fcntl(stream_->socket.native_handle(), F_SETFD, FD_CLOEXEC);
    stream_->socket.set_option(net::tcp::no_delay{true}, error);
    if (!url_.uses_tls) return write();
    if (!pool_->proxy) return begin_tls();
    const bool is_ipv6 = url_.host.contains(':');
    const auto address = (is_ipv6 ? '[' + url_.host + ']' : url_.host) + ':' + url_.port;
    tunnel_request_ =
        format_header("CONNECT", address, {{"Host", address}}, pool_->options.proxy_authorization);
    boost::asio::async_write(*stream_, boost::asio::buffer(tunnel_request_),
                             then(&http_exchange::read_response));
  }

  void on_tunnel_response(unsigned status) {
    const auto text = "the proxy responded with status " + std::to_string(status);
    if (status == 403 || status == 407)
      return finish(caf::make_error(detail::http_error::call_rejected,
                                    "cannot connect to " + url_.origin() + ": " + text));
    if (status / 100 != 2) return fail(text);
    // These bytes would pass for a part of the encrypted response.
    if (input_.size() > 0) return fail("the proxy sent data before the TLS handshake");
    begin_tls();
  }

  void begin_tls() {
    stream_->connect_tls(pool_->tls_context(), url_.host, then(&http_exchange::on_handshake));
  }

  void on_handshake(error_code error) {
    if (!error) return write();
    const auto problem = stream_->certificate_problem();
    if (problem.empty()) return fail("the TLS handshake failed: " + error.message());
    finish(caf::make_error(detail::http_error::call_rejected,
                           "the certificate of " + url_.origin() + " is not trusted: " + problem));
  }

  void write() {
    has_written_ = true;
    boost::asio::async_write(*stream_, boost::asio::buffer(output_), then(&http_exchange::read_response));
  }

  /// A server may reject a request before it has read all of it, so there may be a response even after an
  /// error.
  void read_response(error_code) {
    parser_.emplace();
    parser_->header_limit(response_header_bytes_max);
    parser_->body_limit(pool_->options.response_bytes_max);
    parser_->skip(is_head_ || !has_written_);  // The response to CONNECT has no body either.
    on_read({});
  }

  /// Some servers end the status line after its code, but Beast insists on a space there.
  bool repair_status_line() {
    constexpr auto code_end = std::string_view{"HTTP/1.1 200"}.size();
    std::string text{static_cast<const char*>(input_.data().data()), input_.size()};
    if (text.find('\r') != code_end || text.size() == input_.max_size()) return false;
    text.insert(code_end, " ");
    input_.clear();
    input_.commit(boost::asio::buffer_copy(input_.prepare(text.size()), boost::asio::buffer(text)));
    return true;
  }

  void on_read(error_code error) {
    if (error == net::http::error::bad_status && repair_status_line()) return read_response({});
    if (error == net::http::error::body_limit)
      return fail("it is larger than " + std::to_string(pool_->options.response_bytes_max) + " bytes",
                  caf::sec::unexpected_response);
    if (error) return fail(error.message());
    if (!parser_->is_done())
      return net::http::async_read_some(*stream_, input_, *parser_, then(&http_exchange::on_read));
    if (parser_->get().result_int() < 200) return read_response({});
    if (!has_written_) return on_tunnel_response(parser_->get().result_int());
    if (parser_->need_eof() && stream_->was_truncated()) return fail("its end may have been cut off");
    if (parser_->keep_alive() && input_.size() == 0)
      pool_->give_back(url_.origin(), std::exchange(stream_, nullptr));
    incoming_response response{parser_->get().result_int(), std::move(parser_->get().body())};
    for (const auto& field : parser_->get())
      response.headers.emplace_back(field.name_string(), field.value());
    try {
      if (decompresses_) decompress(response, pool_->options.response_bytes_max);
    } catch (const std::runtime_error& problem) {
      // The status of an error is worth more than its body.
      if (response.status / 100 == 2) return fail(problem.what(), caf::sec::unexpected_response);
    }
    finish(std::move(response));
  }

  void fail(const std::string& cause, caf::sec code_after_write = caf::sec::request_receiver_down) {
    if (!has_written_)
      return finish(caf::make_error(
          service_error::not_handled,
          "cannot connect to " + url_.origin() + (pool_->proxy ? " through the proxy: " : ": ") + cause));
    finish(
        caf::make_error(code_after_write, "there is no valid response from " + url_.origin() + ": " + cause));
  }

  void finish(caf::expected<incoming_response> result) {
    if (!is_resolving_) --pool_->calls_in_progress;
    timer_.cancel();
    resolver_.cancel();
    if (error_code ignored; stream_) stream_->socket.close(ignored);
    std::exchange(callback_, nullptr)(std::move(result));
  }

  const std::shared_ptr<connection_pool> pool_;
  const parsed_url url_;
  const std::string output_;
  const bool is_head_;
  const bool decompresses_;
  std::string tunnel_request_;
  exchange_callback callback_;
  boost::asio::steady_timer timer_;
  net::tcp::resolver resolver_{client_event_loop()};
  std::shared_ptr<net::client_stream> stream_;
  boost::beast::flat_buffer input_{response_header_bytes_max};
  std::optional<net::http::response_parser<net::http::string_body>> parser_;
  bool is_resolving_ = false;
  bool has_written_ = false;
};

}  // namespace

void add_unless_set(http_headers& headers, const std::string& name, const std::string& value) {
  if (!value.empty() && headers.value_of(name).empty()) headers.emplace_back(name, value);
}

void complete_headers(outgoing_request& request) {
  add_unless_set(request.headers, "User-Agent", "bulwark");
  add_unless_set(request.headers, "Idempotency-Key",
                 percent_encode(request.idempotency_key, fits_into_header));
  if (!request.body.empty()) add_unless_set(request.headers, "Content-Type", "application/json");
  if (!detail::is_http_token(request.method)) throw std::invalid_argument{"the method is invalid"};
  if (const auto problem = request.headers.validate(); !problem.empty()) throw std::invalid_argument{problem};
}

void start_exchange(const std::shared_ptr<connection_pool>& pool, const outgoing_request& request,
                    exchange_callback callback) {
  boost::asio::post(client_event_loop(), [exchange = std::make_shared<http_exchange>(
                                              pool, request, std::move(callback))] { exchange->start(); });
}

}  // namespace bulwark::fronts

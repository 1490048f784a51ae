// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/http_front.hpp"

#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <optional>
#include <utility>

#include "bulwark/actors/messages.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "front_server.hpp"

namespace bulwark {

namespace {

namespace http = boost::beast::http;

/// One request after the other.
class http_connection final : public fronts::connection {
 public:
  http_connection(std::shared_ptr<fronts::server> of, fronts::tcp::socket given,
                  std::shared_ptr<const http_routes> routes)
      : connection{std::move(of), std::move(given)}, routes_{std::move(routes)} {}

  void start() override {
    expect_request();
    parser_.emplace();
    parser_->body_limit(home_->options.request_bytes_max);
    is_admitted_ = false;
    read();
  }

  void on_drain(bool is_late) override {
    boost::system::error_code ignored;
    if (is_late && parser_ && !parser_->got_some() && stream_.socket.available(ignored) == 0) part();
  }

 private:
  /// The header comes first: a body is neither waited for nor given room unless that is admitted.
  void read() {
    http::async_read_some(stream_, input_, *parser_,
                          [this, self = shared_from_this()](auto problem, std::size_t) {
                            if (is_parting() || !is_open()) return;
                            if (problem) return fail(problem);
                            if (parser_->is_header_done() && !std::exchange(is_admitted_, true) && !admit())
                              return;
                            go_on();
                          });
  }

  void go_on() {
    // What has come with the header takes no further turn of the loop.
    boost::system::error_code problem;
    parser_->eager(is_admitted_);
    if (is_admitted_ && !parser_->is_done() && input_.size() > 0)
      input_.consume(parser_->put(input_.data(), problem));
    if (problem && problem != http::error::need_more) return fail(problem);
    if (!holds(parser_->get().body().capacity() + input_.capacity()))
      return answer(http_routes::failure(caf::make_error(service_error::overloaded)), false);
    parser_->is_done() ? handle() : read();
  }

  void fail(boost::system::error_code problem) {
    if (problem == http::error::body_limit)
      answer(http_routes::refusal(413,
                                  "the body is too large; expected at most " +
                                      std::to_string(home_->options.request_bytes_max) + " bytes",
                                  "body"),
             false);
    else if (problem == http::error::header_limit)
      answer(http_routes::refusal(431, "the header is too large; expected at most 8192 bytes"), false);
    else if (problem == http::error::buffer_overflow)
      answer(http_routes::refusal(431, "a chunk header or the trailer is too large; expected at most " +
                                           std::to_string(unparsed_bytes_max) + " bytes"),
             false);
    else if (problem == http::error::end_of_stream || !parser_->got_some())
      close();
    else
      answer(http_routes::refusal(400, "this is no HTTP request: " + problem.message()), false);
  }

  /// False: it goes on by itself, if at all.
  bool admit() {
    const auto& got = parser_->get();
    const auto shown = got[http::field::authorization];
    constexpr boost::beast::string_view scheme = "Bearer ";
    if (home_->has_token() && !(boost::beast::iequals(shown.substr(0, scheme.size()), scheme) &&
                                home_->is_token(shown.substr(scheme.size()))))
      return answer(http_routes::refusal(401, "expected the header \"Authorization: Bearer TOKEN\""), false),
             false;
    // Any page that is open in a browser on this machine could send to loopback.
    if (!home_->has_token() && got.count(http::field::origin) > 0)
      return answer(http_routes::refusal(
                        403, "this frontend does not serve web pages, and the request has an Origin header"),
                    false),
             false;
    // Beast ignores other codings, and would take the body for the next request.
    const auto codings = got.count(http::field::transfer_encoding);
    if (codings > 1 ||
        (codings == 1 && !boost::beast::iequals(got[http::field::transfer_encoding], "chunked"))) {
      answer(http_routes::refusal(400, "this transfer coding is not supported; expected chunked",
                                  "Transfer-Encoding"),
             false);
      return false;
    }
    idempotency_key_ = std::string{got["Idempotency-Key"]};
    if (parser_->is_done() || !boost::beast::iequals(got[http::field::expect], "100-continue")) return true;
    output_ = "HTTP/1.1 100 Continue\r\n\r\n";
    write([this] { go_on(); });
    return false;
  }

  void handle() {
    auto got = parser_->release();
    parser_.reset();
    is_head_ = got.method() == http::verb::head;
    http_request what{std::string{got.method_string()}, std::string{got.target()}, std::move(got.body()),
                      std::exchange(idempotency_key_, {})};
    work<http_answer>([routes = routes_, what = std::move(what)] { return routes->answer(what); },
                      [this, stays = got.keep_alive()](const caf::expected<http_answer>& told) {
                        answer(told ? *told : http_routes::failure(told.error()), stays);
                      });
  }

  void answer(const http_answer& told, bool stays) {
    parser_.reset();
    stays = stays && !home_->drains();
    output_ = "HTTP/1.1 " + std::to_string(told.status) + ' ';
    output_ += http::obsolete_reason(http::int_to_status(told.status));
    output_ +=
        "\r\nContent-Type: application/json\r\nContent-Length: " + std::to_string(told.body.size() + 1);
    if (told.status == 401) output_ += "\r\nWWW-Authenticate: Bearer";
    if (told.status == 503) output_ += "\r\nRetry-After: 1";
    output_ += stays ? "\r\nConnection: keep-alive\r\n\r\n" : "\r\nConnection: close\r\n\r\n";
    if (!std::exchange(is_head_, false)) (output_ += told.body) += '\n';
    expect_request();  // nor does it wait for ever for a client that does not read
    write([this, stays] {
      if (output_.capacity() > kept_bytes) std::string{}.swap(output_);
      if (input_.capacity() > kept_bytes) input_.shrink_to_fit();
      holds(0);
      stays ? start() : part();
    });
  }

  template <class Then>
  void write(Then then) {
    boost::asio::async_write(
        stream_, boost::asio::buffer(output_),
        [this, self = shared_from_this(), then](auto problem, std::size_t) { problem ? close() : then(); });
  }

  /// Beast has no limit for trailers, and throws if a field reaches 64 KiB.
  static constexpr std::size_t unparsed_bytes_max = 32u << 10;
  static constexpr std::size_t kept_bytes = 4096;  ///< by a connection that rests

  const std::shared_ptr<const http_routes> routes_;
  boost::beast::flat_buffer input_{unparsed_bytes_max};
  std::string idempotency_key_;  ///< From the header. Beast adds the fields of a trailer to those.
  std::optional<http::request_parser<http::string_body>> parser_;  ///< while a request is expected
  std::string output_;
  bool is_admitted_ = false;
  bool is_head_ = false;
};

}  // namespace

application_part http_front(std::vector<http_offer> offers, front_options options) {
  const bool is_lenient = options.ignores_unknown_fields;
  const auto idempotency = options.idempotency;
  auto part = fronts::front_part(
      "http", std::move(options),
      [offers = std::move(offers), idempotency, is_lenient](const services& names) {
        std::vector<http_route> all;
        for (const auto& one : offers)
          for (auto& route : one(names)) all.push_back(is_lenient ? ignoring_unknown_fields(route) : route);
        return [routes = std::make_shared<const http_routes>(
                    std::move(all), cluster::program_name(), names.own_state(given_answers_state().name),
                    idempotency)](std::shared_ptr<fronts::server> of, fronts::tcp::socket socket) {
          return std::make_shared<http_connection>(std::move(of), std::move(socket), routes);
        };
      });
  part.states = {given_answers_state()};
  return part;
}

}  // namespace bulwark

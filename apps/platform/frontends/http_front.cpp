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
#include "http_header.hpp"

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
    await_request();
  }

  void on_drain(bool is_late) override {
    boost::system::error_code ignored;
    if (is_late && parser_ && !parser_->got_some() && input_.size() == 0 &&
        stream_.socket.available(ignored) == 0)
      part();
  }

 private:
  /// Skips empty lines before a request, which Beast would refuse (RFC 9112, section 2.2).
  void await_request() {
    const std::string_view buffered{static_cast<const char*>(input_.data().data()), input_.size()};
    input_.consume(std::min(buffered.find_first_not_of("\r\n"), buffered.size()));
    if (input_.size() > 0) return read();
    stream_.async_read_some(input_.prepare(std::max<std::size_t>(input_.capacity(), 512)),
                            [this, self = shared_from_this()](auto problem, std::size_t bytes) {
                              if (is_parting() || !is_open()) return;
                              if (problem) return close();
                              input_.commit(bytes);
                              await_request();
                            });
  }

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
    auto& got = parser_->get();
    is_head_ = got.method() == http::verb::head;
    if (const auto refusal = fronts::check_header(got, *home_)) {
      answer(*refusal, false);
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
    output_ = fronts::header_of(told, stays);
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
  const auto shared_options = std::make_shared<front_options>(std::move(options));
  const auto make_connections = [offers = std::move(offers), shared_options](const services& names) {
    const auto& chosen = *shared_options;
    std::vector<http_route> all;
    for (const auto& offer : offers)
      for (auto& route : offer(names))
        all.push_back(chosen.ignores_unknown_fields ? ignoring_unknown_fields(route) : route);
    const auto routes = std::make_shared<const http_routes>(std::move(all), cluster::program_name(),
                                                            names.own_state(given_answers_state().name),
                                                            chosen.idempotency, !chosen.token_file.empty());
    return [routes](std::shared_ptr<fronts::server> of, fronts::tcp::socket socket) {
      return std::make_shared<http_connection>(std::move(of), std::move(socket), routes);
    };
  };
  auto part = fronts::front_part("http", shared_options, make_connections);
  part.options.push_back(bind_option("http-allowed-hosts", shared_options->allowed_hosts,
                                     "DNS names, with commas, that clients may use if there is no token"));
  part.states = {given_answers_state()};
  return part;
}

}  // namespace bulwark

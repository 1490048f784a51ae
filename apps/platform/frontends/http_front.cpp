// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/http_front.hpp"

#include <utility>

#include "bulwark/actors/messages.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "front_server.hpp"
#include "http_header.hpp"
#include "net/http_connection.hpp"

namespace bulwark {

namespace {

/// Passes HTTP requests to the routes of a frontend.
class routing_connection final : public net::http_connection {
 public:
  routing_connection(const std::shared_ptr<fronts::server>& owner, net::tcp::socket socket,
                     std::shared_ptr<const http_routes> routes)
      : http_connection{owner,
                        std::move(socket),
                        {.header_bytes_max = header_bytes_max,
                         .body_bytes_max = owner->options.request_bytes_max,
                         .unparsed_bytes_max = unparsed_bytes_max,
                         .sends_continue = true}},
        frontend_{*owner},
        routes_{std::move(routes)} {}

 private:
  static constexpr std::uint32_t header_bytes_max = 8192;
  /// Beast throws if a trailer field reaches 64 KiB, so this must be less.
  static constexpr std::size_t unparsed_bytes_max = 32u << 10;

  bool on_header(net::http::request_header<>& header) override {
    if (auto refusal = fronts::check_header(header, frontend_)) {
      send(std::move(*refusal), false);
      return false;
    }
    idempotency_key_ = std::string{header["Idempotency-Key"]};
    return true;
  }

  void on_request(parsed_request parsed) override {
    http_request request{std::string{parsed.method_string()}, std::string{parsed.target()},
                         std::move(parsed.body()), std::exchange(idempotency_key_, {})};
    frontend_.dispatch<http_answer>(
        *this, [routes = routes_, request = std::move(request)] { return routes->answer(request); },
        [this, wants_keep_alive = parsed.keep_alive()](caf::expected<http_answer> result) {
          send(result ? std::move(*result) : http_routes::failure(result.error()), wants_keep_alive);
        });
  }

  void on_bad_request(boost::system::error_code error) override { send(refusal_for(error), false); }

  void on_overload() override {
    send(http_routes::failure(caf::make_error(service_error::overloaded)), false);
  }

  [[nodiscard]] http_answer refusal_for(boost::system::error_code error) const {
    const auto too_large = [](const std::string& subject, std::size_t limit) {
      return subject + " is too large; expected at most " + std::to_string(limit) + " bytes";
    };
    if (error == net::http::error::body_limit)
      return http_routes::refusal(413, too_large("the body", frontend_.options.request_bytes_max), "body");
    if (error == net::http::error::header_limit)
      return http_routes::refusal(431, too_large("the header", header_bytes_max));
    if (error == net::http::error::buffer_overflow)
      return http_routes::refusal(431, too_large("a chunk header or the trailer", unparsed_bytes_max));
    return http_routes::refusal(400, "the request is not valid HTTP: " + error.message());
  }

  void send(http_answer answer, bool wants_keep_alive) {
    const bool keeps_alive = wants_keep_alive && !frontend_.is_draining();
    answer.body += '\n';
    respond(fronts::header_of(answer, keeps_alive), answer.body, keeps_alive);
  }

  fronts::server& frontend_;
  const std::shared_ptr<const http_routes> routes_;
  /// The key is saved before the body is read, because Beast adds trailer fields to the header.
  std::string idempotency_key_;
};

}  // namespace

application_part http_front(std::vector<http_offer> offers, front_options options) {
  const auto shared_options = std::make_shared<front_options>(std::move(options));
  const auto make_protocol = [offers = std::move(offers), shared_options](const services& names) {
    const auto& settings = *shared_options;
    std::vector<http_route> offered_routes;
    for (const auto& offer : offers)
      for (auto& route : offer(names))
        offered_routes.push_back(settings.ignores_unknown_fields ? ignoring_unknown_fields(route) : route);
    const auto routes = std::make_shared<const http_routes>(
        std::move(offered_routes), cluster::program_name(), names.own_state(given_answers_state().name),
        settings.idempotency, !settings.token_file.empty());
    const auto make_connection = [routes](const std::shared_ptr<fronts::server>& owner,
                                          net::tcp::socket socket) {
      return std::make_shared<routing_connection>(owner, std::move(socket), routes);
    };
    const auto answer_simulated = [routes, shared_options](const http_request& request) {
      return fronts::guarded_answer<http_answer>([&] { return routes->answer(request); }, *shared_options)
          .otherwise(http_routes::failure);
    };
    return fronts::protocol{make_connection, answer_simulated};
  };
  auto part = fronts::front_part("http", shared_options, make_protocol);
  part.options.push_back(bind_option("http-allowed-hosts", shared_options->allowed_hosts,
                                     "comma-separated DNS names that clients may use if there is no token"));
  part.states = {given_answers_state()};
  return part;
}

}  // namespace bulwark

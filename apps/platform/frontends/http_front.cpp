// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/http_front.hpp"

#include <utility>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "cors.hpp"
#include "front_server.hpp"
#include "http_header.hpp"
#include "json_text.hpp"
#include "net/http_connection.hpp"
#include "streams/stream_hub.hpp"
#include "url_text.hpp"

namespace bulwark {

namespace {

/// Passes HTTP requests to the routes of a frontend.
class routing_connection final : public net::http_connection {
 public:
  routing_connection(const std::shared_ptr<fronts::server>& owner, net::tcp::socket socket,
                     std::shared_ptr<const http_routes> routes,
                     std::shared_ptr<const fronts::cors_policy> cors)
      : http_connection{owner,
                        std::move(socket),
                        {.header_bytes_max = header_bytes_max,
                         .body_bytes_max = owner->options.request_bytes_max,
                         .unparsed_bytes_max = unparsed_bytes_max,
                         .sends_continue = true,
                         .read_timeout = owner->options.read_timeout}},
        frontend_{*owner},
        routes_{std::move(routes)},
        cors_{std::move(cors)} {}

  void on_drain(bool is_grace_over) override {
    if (events_) return events_->finish();
    http_connection::on_drain(is_grace_over);
  }

  void on_deadline() override {
    if (events_) return events_->on_deadline();
    http_connection::on_deadline();
  }

 private:
  static constexpr std::uint32_t header_bytes_max = 8192;
  /// Beast throws if a trailer field reaches 64 KiB, so this must be less.
  static constexpr std::size_t unparsed_bytes_max = 32u << 10;

  bool on_header(net::http::request_header<>& header) override {
    const auto cors_fields = cors_->admit(header);
    cors_fields_ = cors_fields.value_or(http_headers{});
    preflight_ = cors_->answer_preflight(header);
    auto refusal = fronts::check_header(header, frontend_, preflight_.has_value());
    if (!refusal && !cors_fields)
      refusal = http_routes::refusal(
          403, "pages of this Origin may not call the frontend; list it in --http-origins");
    if (refusal) {
      send(std::move(*refusal), false);
      return false;
    }
    for (const auto& field : header) headers_.emplace_back(field.name_string(), field.value());
    upgrade_.reset();
    if (fronts::wants_websocket(header)) upgrade_ = std::make_unique<net::http::request_header<>>(header);
    return true;
  }

  /// A request that is too large for the limit may still run alone.
  [[nodiscard]] std::size_t bytes_to_handle(std::string_view body) const override {
    constexpr std::size_t copies = 2;
    return std::min(body.size() + copies * parsed_size_of(body), frontend_.options.buffered_bytes_max);
  }

  void on_request(parsed_request parsed) override {
    http_request request{std::string{parsed.method_string()}, std::string{parsed.target()},
                         std::move(parsed.body()), std::string{headers_.value_of("Idempotency-Key")},
                         std::exchange(headers_, {})};
    if (preflight_) return send(*preflight_, parsed.keep_alive());
    if (!frontend_.admits_request(sender_))
      return send(http_routes::failure(frontend_.refusal()), parsed.keep_alive());
    frontend_.dispatch<http_answer>(
        *this, sender_, [routes = routes_, request = std::move(request)] { return routes->answer(request); },
        [this, wants_keep_alive = parsed.keep_alive(),
         is_get = parsed.method() == net::http::verb::get](caf::expected<http_answer> result) {
          if (result && result->stream && is_get) return begin_stream(*result);
          send(result ? std::move(*result) : http_routes::failure(result.error()), wants_keep_alive);
        });
  }

  void begin_stream(const http_answer& answer) {
    if (!frontend_.streams) frontend_.streams = std::make_shared<fronts::stream_hub>(frontend_);
    set_buffered_bytes(0);
    stream_.limit_unsent_bytes();
    source_id_ = answer.stream->id;
    if (const auto upgrade = std::move(upgrade_)) {
      events_ = fronts::start_websocket(*this, stream_, *upgrade);
    } else {
      events_ = fronts::start_event_source(*this, stream_, fronts::header_of(answer, cors_fields_));
    }
    // The random part keeps the clients of a restarted node from all returning at once.
    if (frontend_.options.authenticate)
      events_->expires_at =
          steady_now() + std::min<duration>(frontend_.options.stream_lifetime, std::chrono::years{1}) / 1000 *
                             (500 + random_bits() % 500);
    frontend_.streams->add(*answer.stream, *events_);
  }

  void on_close() override {
    if (events_) frontend_.streams->remove(source_id_, *events_);
  }

  void on_bad_request(boost::system::error_code error) override { send(refusal_for(error), false); }

  void on_overload() override { send(http_routes::failure(shed_request("the frontend's memory")), false); }

  [[nodiscard]] http_answer refusal_for(boost::system::error_code error) const {
    const auto too_large = [](const std::string& subject, std::size_t limit) {
      return subject + " is too large; expected at most " + std::to_string(limit) + " bytes";
    };
    if (error == boost::asio::error::timed_out)
      return http_routes::refusal(408, "the request did not arrive in time");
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
    const bool is_json = answer.headers.value_of("Content-Type").empty();
    if (is_json) answer.body += '\n';
    auto header = fronts::header_of(answer, std::exchange(cors_fields_, {}));
    if (answer.status == 204 || answer.status == 304) {
      answer.body.clear();
      answer.shared_body.reset();
    } else {
      header.add("Content-Length",
                 std::to_string(answer.shared_body ? answer.shared_body->size() : answer.body.size()));
    }
    header.add("Connection", keeps_alive ? "keep-alive" : "close");
    if (answer.shared_body) return respond_shared(std::move(header), answer.shared_body, keeps_alive);
    respond(std::move(header), answer.body, keeps_alive);
  }

  fronts::server& frontend_;
  fronts::flood_filter::client sender_;
  const std::shared_ptr<const http_routes> routes_;
  const std::shared_ptr<const fronts::cors_policy> cors_;
  /// The headers are saved before the body is read, because Beast adds trailer fields to them.
  http_headers headers_;
  http_headers cors_fields_;
  std::optional<http_answer> preflight_;
  std::unique_ptr<net::http::request_header<>> upgrade_;
  std::unique_ptr<fronts::event_stream>
      events_;  ///< Once this is set, the connection serves no more requests.
  std::string source_id_;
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
    const bool has_rest_routes =
        std::ranges::any_of(offered_routes, [](const http_route& route) { return route.respond != nullptr; });
    const auto cors =
        std::make_shared<const fronts::cors_policy>(settings, has_rest_routes || settings.authenticate);
    http_routes::authenticator authenticate;
    if (settings.authenticate) authenticate = std::bind_front(settings.authenticate, names);
    const auto routes = std::make_shared<const http_routes>(
        std::move(offered_routes), cluster::program_name(), names.own_state(given_answers_state().name),
        settings.idempotency, !settings.token_file.empty(), authenticate);
    const auto make_connection = [routes, cors](const std::shared_ptr<fronts::server>& owner,
                                                net::tcp::socket socket) {
      return std::make_shared<routing_connection>(owner, std::move(socket), routes, cors);
    };
    const auto answer_simulated = [routes, shared_options](const http_request& request) {
      return fronts::guarded_answer<http_answer>([&] { return routes->answer(request); }, *shared_options)
          .otherwise(http_routes::failure)
          .then([](http_answer answer) {
            if (answer.shared_body) answer.body = *answer.shared_body;
            return answer;
          });
    };
    return fronts::protocol{make_connection, answer_simulated};
  };
  auto part = fronts::front_part("http", shared_options, make_protocol);
  part.options.push_back(bind_option("http-allowed-hosts", shared_options->allowed_hosts,
                                     "comma-separated DNS names that clients may use if there is no token"));
  const auto set_origins = [shared_options](std::string_view list) {
    shared_options->origins.clear();
    while (!list.empty())
      shared_options->origins.emplace_back(fronts::trim_blanks(fronts::take_until(list, ',')));
    static_cast<void>(fronts::cors_policy{*shared_options, false});  // This throws for an invalid origin.
  };
  part.options.push_back({.name = "http-origins",
                          .help = "comma-separated origins whose pages may call the frontend, or *",
                          .set = set_origins});
  part.states = {given_answers_state()};
  return part;
}

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#include "routing_connection.hpp"

#include "bulwark/actors/simulated_process.hpp"
#include "http_header.hpp"
#include "json_text.hpp"
#include "net/http_connection.hpp"
#include "streams/stream_hub.hpp"
#include "streams/streamed_body.hpp"

namespace bulwark::fronts {

namespace {

std::string too_large(const std::string& subject, std::size_t limit) {
  return subject + " is too large; expected at most " + std::to_string(limit) + " bytes";
}

/// A browser's EventSource gives up for good after any status but 200, and reconnects after an empty stream.
http_answer reconnect_later(const http_answer& failure) {
  return {.body = ": status " + std::to_string(failure.status) +
                  "\nretry: " + std::to_string(1000 + random_bits() % 2000) + "\n\n",
          .headers = {{"Content-Type", "text/event-stream"}, {"Cache-Control", "no-store"}},
          .trace = failure.trace};
}

class routing_connection final : public net::http_connection {
 public:
  routing_connection(const std::shared_ptr<fronts::server>& owner, net::tcp::socket socket,
                     std::shared_ptr<const http_site> site)
      : http_connection{owner,
                        std::move(socket),
                        {.header_bytes_max = header_bytes_max,
                         .body_bytes_max = owner->options.request_bytes_max,
                         .unparsed_bytes_max = unparsed_bytes_max,
                         .sends_continue = true,
                         .read_timeout = owner->options.read_timeout}},
        frontend_{*owner},
        site_{std::move(site)} {}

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
    const auto cors_fields = site_->cors.admit(header);
    cors_fields_ = cors_fields.value_or(http_headers{});
    preflight_ = site_->cors.answer_preflight(header);
    auto refusal = check_header(header, frontend_, preflight_.has_value());
    if (!refusal && !cors_fields)
      refusal = http_routes::refusal(403,
                                     "pages of this Origin may not call the frontend; list it in "
                                     "--http-origins, or let the proxy forward the Host header");
    if (refusal) {
      send(std::move(*refusal), false);
      return false;
    }
    if (header.method() == net::http::verb::head) header.erase(net::http::field::range);  // RFC 9110, 14.2
    for (const auto& field : header) headers_.emplace_back(field.name_string(), field.value());
    body_ = site_->rules_for_body(header.method_string(), header.target());
    const auto* route = wants_event_source(header) ? site_->routes.find("GET", header.target()) : nullptr;
    is_event_source_ = route && route->media_type == "text/event-stream";
    upgrade_.reset();
    if (wants_websocket(header)) upgrade_ = std::make_unique<net::http::request_header<>>(header);
    return true;
  }

  [[nodiscard]] std::size_t body_bytes_max() const override { return body_.bytes_max; }
  [[nodiscard]] bool streams_body() const override { return body_.is_streamed; }

  /// A request that is too large for the limit may still run alone.
  [[nodiscard]] std::size_t bytes_to_handle(std::string_view body) const override {
    constexpr std::size_t copies = 2;
    return std::min(body.size() + copies * parsed_size_of(body), frontend_.options.buffered_bytes_max);
  }

  void on_request(parsed_request parsed) override {
    http_request request{std::string{parsed.method_string()},
                         std::string{parsed.target()},
                         std::move(parsed.body()),
                         std::string{headers_.value_of("Idempotency-Key")},
                         std::exchange(headers_, {}),
                         stream_.has_tls()};
    if (preflight_) return send(*preflight_, parsed.keep_alive());
    if (!frontend_.admits_request(sender_))
      return send(http_routes::failure(frontend_.refusal()), parsed.keep_alive());
    frontend_.dispatch<http_answer>(
        *this, sender_, [site = site_, request = std::move(request)] { return site->routes.answer(request); },
        [this, wants_keep_alive = parsed.keep_alive(),
         is_get = parsed.method() == net::http::verb::get](caf::expected<http_answer> result) {
          if (result && result->stream && is_get) return begin_stream(*result);
          wants_keep_alive_ = wants_keep_alive;
          if (result && result->source && is_get) return begin_download(*result);
          if (result && result->sink) return begin_upload(*result);
          send(result ? std::move(*result) : http_routes::failure(result.error()), wants_keep_alive);
        });
  }

  void begin_stream(const http_answer& answer) {
    if (!frontend_.streams) frontend_.streams = std::make_shared<stream_hub>(frontend_);
    set_buffered_bytes(0);
    stream_.limit_unsent_bytes();
    source_id_ = answer.stream->id;
    if (const auto upgrade = std::move(upgrade_)) {
      events_ = start_websocket(*this, stream_, *upgrade, answer.stream->subprotocols);
    } else {
      events_ = start_event_source(*this, stream_, header_of(answer, cors_fields_));
    }
    // The random part keeps the clients of a restarted node from all returning at once.
    if (frontend_.options.authenticate)
      events_->expire_at(steady_now() +
                         std::min<duration>(frontend_.options.stream_lifetime, std::chrono::years{1}) / 1000 *
                             (500 + random_bits() % 500));
    frontend_.streams->add(*answer.stream, *events_);
  }

  /// Runs a step of a streamed body in the frontend's actor.
  template <class T, class Step, class Callback>
  void transfer(Step step, Callback callback) {
    frontend_.dispatch<T>(*this, sender_, std::move(step), std::move(callback));
  }

  void begin_download(const http_answer& answer) {
    const bool keeps_alive = wants_keep_alive_ && !frontend_.is_draining();
    auto header = header_of(answer, std::exchange(cors_fields_, {}));
    header.add("Content-Length", std::to_string(answer.source->size));
    header.add("Connection", keeps_alive ? "keep-alive" : "close");
    send_from(answer.source, 0, std::move(header).finish(), keeps_alive);
  }

  /// `bytes` end at this offset of the body. After a failure, the client sees a body that is too short.
  void send_from(const std::shared_ptr<const body_source>& source, std::uint64_t offset, std::string bytes,
                 bool keeps_alive) {
    if (offset >= source->size) return end_response(std::move(bytes), keeps_alive);
    continue_response(std::move(bytes), [=, this] {
      transfer<std::string>([=] { return source->read(offset); },
                            [=, this](caf::expected<std::string> piece) {
                              if (!piece) return close();
                              const auto end = offset + piece->size();
                              send_from(source, end, std::move(*piece), keeps_alive);
                            });
    });
  }

  void begin_upload(const http_answer& answer) {
    upload_ = answer.sink;
    read_piece();
  }

  void on_piece(std::string&& piece, bool is_last) override {
    auto bytes = std::make_shared<std::string>(std::move(piece));
    if (is_last)
      return transfer<http_answer>([sink = upload_, bytes] { return sink->finish(std::move(*bytes)); },
                                   [this](caf::expected<http_answer> result) {
                                     if (result) upload_.reset();
                                     send(result ? std::move(*result) : http_routes::failure(result.error()),
                                          wants_keep_alive_);
                                   });
    transfer<done>([sink = upload_, bytes] { return sink->write(std::move(*bytes)); },
                   [this](const caf::expected<done>& result) {
                     if (result) return read_piece();
                     send(http_routes::failure(result.error()), false);
                   });
  }

  /// A node that drains leaves the upload to expire.
  void abandon_upload() {
    if (const auto sink = std::exchange(upload_, nullptr); sink && !frontend_.is_draining())
      transfer<done>([sink] { return sink->abandon(); }, [](const caf::expected<done>&) {});
  }

  void on_close() override {
    abandon_upload();
    if (events_) frontend_.streams->remove(source_id_, *events_);
  }

  void on_bad_request(boost::system::error_code error) override {
    if (cors_fields_.empty())
      cors_fields_ = site_->cors.fields_for_unparsed(parsed_header(), unparsed_input());
    send(refusal_for(error), false);
  }

  void on_overload() override { send(http_routes::failure(shed_request("the frontend's memory")), false); }

  [[nodiscard]] http_answer refusal_for(boost::system::error_code error) const {
    if (error == boost::asio::error::timed_out)
      return http_routes::refusal(408, "the request did not arrive in time");
    if (error == net::http::error::body_limit) return body_too_large(body_.bytes_max);
    if (error == net::http::error::header_limit)
      return http_routes::refusal(431, too_large("the header", header_bytes_max));
    if (error == net::http::error::buffer_overflow)
      return http_routes::refusal(431, too_large("a chunk header or the trailer", unparsed_bytes_max));
    return http_routes::refusal(400, "the request is not valid HTTP: " + error.message());
  }

  void send(http_answer answer, bool wants_keep_alive) {
    if (std::exchange(is_event_source_, false) && (answer.status >= 500 || answer.status == 429)) {
      answer = reconnect_later(answer);
      wants_keep_alive = false;
    }
    abandon_upload();
    const bool keeps_alive =
        wants_keep_alive && !answer.stream && !has_unread_body() && !frontend_.is_draining();
    const bool is_json = answer.headers.value_of("Content-Type").empty();
    if (is_json) answer.body += '\n';
    auto header = header_of(answer, std::exchange(cors_fields_, {}));
    if (answer.status == 204 || answer.status == 304) {
      answer.body.clear();
      answer.shared_body.reset();
    } else if (!answer.stream) {
      header.add("Content-Length",
                 std::to_string(answer.source ? answer.source->size : answer.content().size()));
    }
    header.add("Connection", keeps_alive ? "keep-alive" : "close");
    if (answer.shared_body)
      return respond_shared(std::move(header), answer.content(), answer.shared_body, keeps_alive);
    respond(std::move(header), answer.body, keeps_alive);
  }

  fronts::server& frontend_;
  flood_filter::client sender_;
  const std::shared_ptr<const http_site> site_;
  http_site::body_rules body_;
  bool is_event_source_ = false, wants_keep_alive_ = false;
  std::shared_ptr<const body_sink> upload_;
  /// The headers are saved before the body is read, because Beast adds trailer fields to them.
  http_headers headers_;
  http_headers cors_fields_;
  std::optional<http_answer> preflight_;
  std::unique_ptr<net::http::request_header<>> upgrade_;
  std::unique_ptr<event_stream> events_;  ///< Once this is set, the connection serves no more requests.
  std::string source_id_;
};

}  // namespace

http_site::body_rules http_site::rules_for_body(std::string_view method, std::string_view target) const {
  const auto* route = has_route_limits ? routes.find(method, target) : nullptr;
  if (!route) return {default_body_limit};
  return {route->body_bytes_max != 0 ? route->body_bytes_max : default_body_limit, route->streams_body};
}

http_answer body_too_large(std::size_t limit) {
  return http_routes::refusal(413, too_large("the body", limit), "body");
}

std::shared_ptr<net::connection> make_routing_connection(const std::shared_ptr<const http_site>& site,
                                                         const std::shared_ptr<server>& owner,
                                                         net::tcp::socket socket) {
  return std::make_shared<routing_connection>(owner, std::move(socket), site);
}

}  // namespace bulwark::fronts

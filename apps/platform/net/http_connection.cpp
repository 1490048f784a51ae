// SPDX-License-Identifier: BSD-3-Clause
#include "http_connection.hpp"

#include <algorithm>
#include <boost/asio/write.hpp>
#include <boost/beast/http/read.hpp>

#include "bulwark/actors/core/ascii_case.hpp"

namespace bulwark::net {

using boost::system::error_code;

namespace {

/// Larger buffers are released between requests.
constexpr std::size_t idle_buffer_bytes_max = 4096;
constexpr std::size_t body_bytes_per_second_min = 4096;

}  // namespace

response_header::response_header(unsigned status) : text_{"HTTP/1.1 " + std::to_string(status) + ' '} {
  text_ += http::obsolete_reason(http::int_to_status(status));
  text_ += "\r\n";
}

void response_header::add(std::string_view name, std::string_view value) {
  text_.append(name).append(": ").append(value).append("\r\n");
}

http_connection::http_connection(std::shared_ptr<server> owner, tcp::socket socket,
                                 const http_settings& settings)
    : connection{std::move(owner), std::move(socket)},
      settings_{settings},
      input_{settings.unparsed_bytes_max} {}

template <class Callback>
void http_connection::write(Callback on_written) {
  const std::array<boost::asio::const_buffer, 2> buffers{boost::asio::buffer(output_),
                                                         boost::asio::buffer(shared_output_)};
  const auto note_progress = [this](error_code error, std::size_t written) {
    if (written > 0) waits_for_client_since = std::chrono::steady_clock::now();
    return boost::asio::transfer_all()(error, written);
  };
  boost::asio::async_write(
      stream_, buffers, note_progress,
      [this, self = shared_from_this(), on_written = std::move(on_written)](error_code error, std::size_t) {
        if (error) return close();
        shared_output_ = {};
        shared_output_owner_.reset();
        on_written();
      });
}

void http_connection::start() {
  restart_idle_timeout();
  idle_deadline_ = deadline;
  request_began_ = {};
  has_timed_out_ = false;
  parser_.emplace();
  parser_->header_limit(settings_.header_bytes_max);
  parser_->body_limit(UINT64_MAX);  // The limit depends on the header.
  has_header_ = is_streaming_ = false;
  await_request();
}

void http_connection::on_drain(bool is_grace_over) {
  error_code ignored;
  const bool is_between_requests = parser_ && !parser_->got_some() && input_.size() == 0;
  if (is_grace_over && is_between_requests && stream_.socket.available(ignored) == 0) close_gracefully();
}

/// Skips empty lines before a request, which Beast would reject (RFC 9112, section 2.2).
void http_connection::await_request() {
  const auto buffered = unparsed_input();
  input_.consume(std::min(buffered.find_first_not_of("\r\n"), buffered.size()));
  if (input_.size() > 0) return read();
  stream_.async_read_some(input_.prepare(std::max<std::size_t>(input_.capacity(), 512)),
                          [this, self = shared_from_this()](error_code error, std::size_t bytes) {
                            if (is_closing()) return;
                            if (error) return close();
                            input_.commit(bytes);
                            await_request();
                          });
}

void http_connection::on_deadline() {
  const bool is_reading =
      parser_ && request_began_ != instant{} && deadline < idle_deadline_ && !is_closing();
  if (!is_reading || std::exchange(has_timed_out_, true)) return close();
  // The pending read still refers to the parser, so its handler must send the response.
  error_code ignored;
  stream_.socket.cancel(ignored);
}

void http_connection::read() {
  if (request_began_ == instant{}) waits_for_client_since = request_began_ = std::chrono::steady_clock::now();
  if (settings_.read_timeout > duration::zero()) {
    const std::chrono::seconds extension{parser_->get().body().size() / body_bytes_per_second_min};
    deadline = std::min(idle_deadline_, request_began_ + settings_.read_timeout + extension);
  }
  // A client that keeps the least rate has not stalled.
  const auto body_steps = [this] { return parser_->get().body().size() / body_bytes_per_second_min; };
  http::async_read_some(
      stream_, input_, *parser_,
      [this, self = shared_from_this(), body_steps, steps = body_steps()](error_code error, std::size_t) {
        if (is_closing()) return;
        if (body_steps() > steps) waits_for_client_since = std::chrono::steady_clock::now();
        if (has_timed_out_) return on_bad_request(boost::asio::error::timed_out);
        if (error) return fail(error);
        if (parser_->is_header_done() && !has_header_) return accept_header();
        continue_parsing();
      });
}

void http_connection::accept_header() {
  auto& request = parser_->get();
  has_header_ = true;
  is_head_ = request.method() == http::verb::head;
  if (!on_header(request)) return;
  if (parser_->content_length().value_or(0) > body_bytes_max())
    return on_bad_request(http::error::body_limit);
  parser_->body_limit(body_bytes_max());
  owes_continue_ = settings_.sends_continue && request.version() > 10 && !parser_->is_done() &&
                   detail::equal_ignoring_case(request[http::field::expect], "100-continue");
  is_streaming_ = streams_body();
  if (!is_streaming_) return begin_body();
  begin_work();
  on_request(parsed_request{request.base()});
}

void http_connection::read_piece() {
  restart_idle_timeout();
  idle_deadline_ = deadline;
  request_began_ = {};
  input_.reserve(settings_.unparsed_bytes_max);  // Beast reads only as much as fits.
  begin_body();
}

void http_connection::begin_body() {
  if (!std::exchange(owes_continue_, false)) return continue_parsing();
  output_ = response_header{100}.finish();
  write([this] { continue_parsing(); });
}

void http_connection::continue_parsing() {
  // A body that arrived with the header is parsed without another turn of the event loop.
  error_code error;
  parser_->eager(has_header_);
  if (has_header_ && !parser_->is_done() && input_.size() > 0)
    input_.consume(parser_->put(input_.data(), error));
  if (error && error != http::error::need_more) return fail(error);
  // Beast reserves what the header announces, but only what has arrived may take memory from others.
  auto& body = parser_->get().body();
  if (body.capacity() > 2 * body.size()) body.shrink_to_fit();
  const auto handling_bytes = parser_->is_done() && !is_streaming_ ? bytes_to_handle(body) : 0;
  if (!set_buffered_bytes(std::max(body.capacity() + input_.capacity(), handling_bytes)))
    return on_overload();
  if (is_streaming_ && (parser_->is_done() || body.size() >= piece_bytes)) {
    begin_work();
    return on_piece(std::exchange(body, {}), parser_->is_done());
  }
  if (!parser_->is_done()) return read();
  auto request = parser_->release();
  parser_.reset();
  begin_work();
  on_request(std::move(request));
}

void http_connection::fail(error_code error) {
  if (error == http::error::end_of_stream || !parser_->got_some()) return close();
  on_bad_request(error);
}

void http_connection::respond_shared(response_header header, std::string_view body,
                                     std::shared_ptr<const void> owner, bool keeps_alive) {
  shared_output_owner_ = std::move(owner);
  if (!is_head_) shared_output_ = body;
  respond(std::move(header), {}, keeps_alive);
}

void http_connection::respond(response_header header, std::string_view body, bool keeps_alive) {
  auto bytes = std::move(header).finish();
  if (!std::exchange(is_head_, false)) bytes += body;
  end_response(std::move(bytes), keeps_alive);
}

void http_connection::continue_response(std::string bytes, std::function<void()> on_written) {
  parser_.reset();
  output_ = std::move(bytes);
  // The client may never read the response.
  restart_idle_timeout();
  set_buffered_bytes(output_.capacity());
  write(std::move(on_written));
}

void http_connection::end_response(std::string bytes, bool keeps_alive) {
  continue_response(std::move(bytes), [this, keeps_alive] {
    if (output_.capacity() > idle_buffer_bytes_max) std::string{}.swap(output_);
    if (input_.capacity() > idle_buffer_bytes_max) input_.shrink_to_fit();
    set_buffered_bytes(0);
    if (!keeps_alive) return close_gracefully();
    start();
  });
}

}  // namespace bulwark::net

// SPDX-License-Identifier: BSD-3-Clause
#include "event_stream.hpp"

#include <boost/asio/write.hpp>

namespace bulwark::fronts {

namespace {

constexpr std::size_t queued_event_bytes_max = 2u << 20;
constexpr std::size_t coalesced_bytes_max = 4096;
/// This is both the timeout of a write and the interval of keep-alives.
constexpr duration stream_timeout = std::chrono::seconds{15};
constexpr duration finish_timeout = std::chrono::seconds{1};

/// Writes server-sent events.
class event_source final : public event_stream {
 public:
  event_source(net::connection& client, net::client_stream& socket, net::response_header header)
      : event_stream{client}, socket_{socket} {
    header.add("Cache-Control", "no-store");
    header.add("X-Accel-Buffering", "no");
    header.add("Connection", "close");
    output_ = std::move(header).finish() + "retry: 500\n\n";
    write(output_);
    // The client has nothing more to say, so any input means that it has left.
    socket_.async_read_some(
        boost::asio::buffer(input_),
        [owner = client.shared_from_this()](boost::system::error_code, std::size_t) { owner->close(); });
  }

 private:
  void write(std::string_view text, const event_ptr& owner = {}) {
    boost::asio::async_write(socket_, boost::asio::buffer(text), begin_write(owner));
  }

  void write_events() override {
    const auto first = take_event();
    std::string{}.swap(output_);
    if (!has_events() || first->for_event_source.size() >= coalesced_bytes_max)
      return write(first->for_event_source, first);
    output_ = first->for_event_source;
    while (has_events() && output_.size() < coalesced_bytes_max) output_ += take_event()->for_event_source;
    write(output_);
  }

  void write_end() override { client_.close(); }

  net::client_stream& socket_;
  std::string output_;
  std::array<char, 1> input_{};
};

}  // namespace

event_ptr missed_event(const std::string& reason) {
  return std::make_shared<const stream_event>("missed", R"({"reason":")" + reason + R"("})");
}

void event_stream::push(const event_ptr& event) {
  if (finish_by_ != instant::max()) return;
  if (expires_at_ != instant::max() && std::chrono::steady_clock::now() >= expires_at_) return finish();
  if (queued_bytes_ + event->size() > queued_event_bytes_max) drop_backlog();
  queued_bytes_ += event->size();
  queue_.push_back(event);
  write_next();
}

void event_stream::expire_at(instant time) {
  expires_at_ = time;
  client_.deadline = std::min(client_.deadline, time);
}

void event_stream::drop_backlog() {
  if (queue_.empty()) return;
  queue_ = {missed_event("overflow")};
  queued_bytes_ = queue_.front()->size();
}

event_ptr event_stream::take_event() {
  auto event = std::move(queue_.front());
  queue_.pop_front();
  queued_bytes_ -= event->size();
  return event;
}

void event_stream::finish() {
  if (finish_by_ != instant::max()) return;
  client_.deadline = finish_by_ = std::chrono::steady_clock::now() + finish_timeout;
  write_next();
}

void event_stream::on_deadline() {
  if (finish_by_ == instant::max() && std::chrono::steady_clock::now() >= expires_at_) return finish();
  if (is_writing_ || finish_by_ != instant::max()) return client_.close();
  // A script cannot see comments or pings, so the keep-alive is an event.
  static const auto alive = std::make_shared<const stream_event>("alive", "{}");
  push(alive);
}

event_stream::write_handler event_stream::begin_write(event_ptr written) {
  is_writing_ = true;
  const auto end = finish_by_ == instant::max() ? expires_at_ : finish_by_;
  client_.deadline = std::min(end, std::chrono::steady_clock::now() + stream_timeout);
  return {this, client_.shared_from_this(), std::move(written)};
}

void event_stream::write_handler::operator()(boost::system::error_code error, std::size_t /*bytes*/) const {
  if (error || !owner->is_open()) return owner->close();
  stream->is_writing_ = false;
  stream->write_next();
}

void event_stream::write_next() {
  if (is_writing_) return;
  if (has_events()) return write_events();
  if (finish_by_ != instant::max()) write_end();
}

std::unique_ptr<event_stream> start_event_source(net::connection& client, net::client_stream& socket,
                                                 net::response_header header) {
  return std::make_unique<event_source>(client, socket, std::move(header));
}

}  // namespace bulwark::fronts

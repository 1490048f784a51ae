// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/line_front.hpp"

#include <algorithm>
#include <boost/asio/write.hpp>
#include <deque>
#include <optional>
#include <utility>

#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "client_errors.hpp"
#include "front_server.hpp"

namespace bulwark {

namespace {

using bound_line_handler = std::function<later<std::string>(const std::string& line)>;

std::string error_line(const caf::error& error) {
  return std::string{"ERROR "} + to_string(outcome_of(error)) + ' ' +
         one_line(fronts::describe_for_client(error).text);
}

std::string response_line(caf::expected<std::string> result) {
  if (!result) return error_line(result.error());
  if (result->find_first_of("\r\n") != std::string::npos) return one_line(*result);
  return std::move(*result);
}

/// A web page can make a browser send these requests without asking first.
bool is_browser_request(std::string_view line) {
  const bool has_method = line.starts_with("POST /") || line.starts_with("GET /") ||
                          line.starts_with("HEAD /") || line.starts_with("OPTIONS /");
  return has_method && (line.ends_with(" HTTP/1.1") || line.ends_with(" HTTP/1.0"));
}

/// Handles several lines concurrently, and responds in request order. Every dispatched line gets its response
/// before the server closes the connection.
class line_connection final : public fronts::connection {
 public:
  line_connection(const std::shared_ptr<fronts::server>& owner, net::tcp::socket socket,
                  std::shared_ptr<const bound_line_handler> handler)
      : connection{owner, std::move(socket)},
        handler_{std::move(handler)},
        is_authenticated_{!frontend_.has_token()} {}

  void start() override {
    restart_idle_timeout();
    advance();
  }

  void on_drain(bool) override {
    is_finishing_ = true;
    advance();
  }

 private:
  static constexpr std::size_t pending_max = 64;
  static constexpr std::size_t unwritten_max = 64u << 10;

  using read_buffer = std::array<char, 16'384>;

  struct pending_line {
    std::size_t bytes = 0;
    std::optional<std::string> answer{};
  };

  [[nodiscard]] bool has_room() const {
    return !is_finishing_ && pending_.size() < pending_max && unwritten_.size() < unwritten_max;
  }

  void advance() {
    if (is_closing()) return;
    for (; !pending_.empty() && pending_.front().answer; pending_.pop_front()) {
      (unwritten_ += *pending_.front().answer) += '\n';
      pending_bytes_ -= pending_.front().bytes;
      if (pending_.size() == 1) restart_idle_timeout();
    }
    const bool needs_input = dispatch_lines();
    if (!pending_.empty() && pending_.front().answer) return advance();
    write();
    if (is_finishing_ && pending_.empty() && output_.empty()) return close_gracefully();
    if (needs_input) read();
  }

  /// Dispatches the complete lines in the input. Returns true if there is room for more.
  bool dispatch_lines() {
    std::string_view remaining = input_;
    while (has_room()) {
      const auto end = remaining.find('\n', std::exchange(scanned_bytes_, 0));
      if (end == std::string_view::npos) scanned_bytes_ = remaining.size();
      if (std::min(end, remaining.size()) > frontend_.options.request_bytes_max)
        refuse(caf::sec::invalid_argument, "the line is too long; expected at most " +
                                               std::to_string(frontend_.options.request_bytes_max) +
                                               " bytes");
      if (is_finishing_ || end == std::string_view::npos) break;
      auto line = remaining.substr(0, end);
      remaining.remove_prefix(end + 1);
      if (line.ends_with('\r')) line.remove_suffix(1);
      dispatch_line(line);
    }
    input_.erase(0, input_.size() - remaining.size());
    if (input_.empty()) std::string{}.swap(input_);
    if (!set_buffered_bytes(input_.size() + pending_bytes_ + unwritten_.size() + output_.size()) &&
        !is_finishing_)
      refuse(service_error::overloaded, "the frontend's request buffers are full");
    is_finishing_ = is_finishing_ || (is_input_closed_ && has_room());
    return has_room();
  }

  void dispatch_line(std::string_view line) {
    if (std::exchange(is_first_line_, false) && is_browser_request(line))
      return refuse(caf::sec::invalid_argument, "this port uses a line protocol, not HTTP");
    if (!is_authenticated_) {
      is_authenticated_ = line.starts_with("TOKEN ") && frontend_.is_token(line.substr(6));
      if (!is_authenticated_)
        return refuse(caf::sec::invalid_argument,
                      "authentication failed; the first line must be TOKEN and a valid token");
      pending_.push_back({0, "OK"});
      return;
    }
    if (!admits_request()) {
      static const auto refusal = error_line(frontend_.refusal());
      pending_.push_back({0, refusal});
      return;
    }
    pending_bytes_ += line.size();
    work<std::string>([handler = handler_, text = std::string{line}] { return (*handler)(text); },
                      [this, pending = &pending_.emplace_back(pending_line{line.size()})](
                          caf::expected<std::string> result) {
                        pending->answer = response_line(std::move(result));
                        pending_bytes_ +=
                            pending->answer->size() - std::exchange(pending->bytes, pending->answer->size());
                        advance();
                      });
  }

  template <class Code>
  void refuse(Code code, const std::string& reason) {
    pending_.push_back({0, error_line(caf::make_error(code, reason))});
    is_finishing_ = true;
  }

  void read() {
    if (std::exchange(is_reading_, true)) return;
    if (stream_.has_tls()) {
      const auto chunk = std::make_shared<read_buffer>();
      return stream_.async_read_some(boost::asio::buffer(*chunk),
                                     [this, self = shared_from_this(), chunk](auto error, std::size_t bytes) {
                                       guarded([&] { on_read(error, {chunk->data(), bytes}); });
                                     });
    }
    // Most connections are idle, so a connection holds no buffer while it waits.
    stream_.socket.async_wait(net::tcp::socket::wait_read, [this, self = shared_from_this()](auto error) {
      read_buffer chunk;
      if (!error) stream_.socket.non_blocking(true, error);
      const auto bytes = error ? 0 : stream_.socket.read_some(boost::asio::buffer(chunk), error);
      guarded([&] { on_read(error, {chunk.data(), bytes}); });
    });
  }

  void on_read(boost::system::error_code error, std::string_view chunk) {
    is_reading_ = false;
    if (is_closing()) return;
    input_ += chunk;
    is_input_closed_ = error == boost::asio::error::eof;
    if (error && !is_input_closed_ && error != boost::asio::error::would_block) return close();
    advance();
  }

  void write() {
    if (!output_.empty() || unwritten_.empty()) return;
    output_ = std::exchange(unwritten_, {});
    boost::asio::async_write(stream_, boost::asio::buffer(output_),
                             [this, self = shared_from_this()](auto error, std::size_t) {
                               std::string{}.swap(output_);
                               if (error) return close();
                               guarded([&] { advance(); });
                             });
  }

  const std::shared_ptr<const bound_line_handler> handler_;
  std::string input_;
  std::size_t scanned_bytes_ = 0;  ///< This prefix of the input is known to contain no line break.
  std::deque<pending_line> pending_;
  std::size_t pending_bytes_ = 0;
  std::string unwritten_;
  std::string output_;  ///< Holds the data of the write in progress.
  bool is_authenticated_;
  bool is_first_line_ = true;
  bool is_reading_ = false;
  bool is_input_closed_ = false;
  bool is_finishing_ = false;  ///< No more lines are dispatched.
};

}  // namespace

application_part line_front(line_handler handler, front_options options) {
  const auto shared_options = std::make_shared<front_options>(std::move(options));
  const auto make_protocol = [handler = std::move(handler), shared_options](const services& names) {
    const auto bound = std::make_shared<const bound_line_handler>(std::bind_front(handler, names));
    const auto make_connection = [bound](const std::shared_ptr<fronts::server>& owner,
                                         net::tcp::socket socket) {
      return std::make_shared<line_connection>(owner, std::move(socket), bound);
    };
    const auto answer_simulated = [bound, shared_options](const http_request& request) {
      return fronts::guarded_answer<std::string>([&] { return (*bound)(request.body); }, *shared_options)
          .then([](const std::string& line) { return http_answer{.body = line}; });
    };
    return fronts::protocol{make_connection, answer_simulated};
  };
  return fronts::front_part("lines", shared_options, make_protocol);
}

}  // namespace bulwark

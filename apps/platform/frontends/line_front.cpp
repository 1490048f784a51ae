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
#include "front_server.hpp"

namespace bulwark {

namespace {

using bound_line_handler = std::function<later<std::string>(const std::string& line)>;

std::string error_line(const caf::error& why) {
  return std::string{"ERROR "} + to_string(outcome_of(why)) + ' ' + one_line(error_sentence(why));
}

/// A web page can make a browser send these requests without asking first.
bool is_browser_request(std::string_view line) {
  const bool has_method = line.starts_with("POST /") || line.starts_with("GET /") ||
                          line.starts_with("HEAD /") || line.starts_with("OPTIONS /");
  return has_method && (line.ends_with(" HTTP/1.1") || line.ends_with(" HTTP/1.0"));
}

/// Several lines are at work at a time, and answered in their order. Each that was begun is answered before
/// the connection is ended from this side.
class line_connection final : public fronts::connection {
 public:
  line_connection(std::shared_ptr<fronts::server> of, fronts::tcp::socket given,
                  std::shared_ptr<const bound_line_handler> obey)
      : connection{std::move(of), std::move(given)},
        obey_{std::move(obey)},
        is_admitted_{!home_->has_token()} {}

  void start() override {
    expect_request();
    go_on();
  }

  void on_drain(bool) override {
    ends_ = true;
    go_on();
  }

 private:
  static constexpr std::size_t open_max = 64;
  static constexpr std::size_t unwritten_max = 64u << 10;

  using input_piece = std::array<char, 16'384>;

  struct open_line {
    std::size_t bytes = 0;
    std::optional<std::string> answer{};
  };

  [[nodiscard]] bool has_room() const {
    return !ends_ && open_.size() < open_max && unwritten_.size() < unwritten_max;
  }

  void go_on() {
    if (is_parting() || !is_open()) return;
    for (; !open_.empty() && open_.front().answer; open_.pop_front()) {
      (unwritten_ += *open_.front().answer) += '\n';
      open_bytes_ -= open_.front().bytes;
      if (open_.size() == 1) expect_request();
    }
    const bool needs_more = take_lines();
    if (!open_.empty() && open_.front().answer) return go_on();
    write();
    if (ends_ && open_.empty() && output_.empty()) return part();
    if (needs_more) read();
  }

  /// True if there is room for a further one, and none is there.
  bool take_lines() {
    std::string_view left = input_;
    while (has_room()) {
      const auto end = left.find('\n', std::exchange(without_end_, 0));
      if (end == std::string_view::npos) without_end_ = left.size();
      if (std::min(end, left.size()) > home_->options.request_bytes_max)
        refuse(caf::sec::invalid_argument, "the line is too long; expected at most " +
                                               std::to_string(home_->options.request_bytes_max) + " bytes");
      if (ends_ || end == std::string_view::npos) break;
      auto line = left.substr(0, end);
      left.remove_prefix(end + 1);
      if (line.ends_with('\r')) line.remove_suffix(1);
      begin(line);
    }
    input_.erase(0, input_.size() - left.size());
    if (input_.empty()) std::string{}.swap(input_);
    if (!holds(input_.size() + open_bytes_) && !ends_) refuse(service_error::overloaded, "the front is full");
    ends_ = ends_ || (has_ended_input_ && has_room());
    return has_room();
  }

  void begin(std::string_view line) {
    if (std::exchange(is_first_line_, false) && is_browser_request(line))
      return refuse(caf::sec::invalid_argument, "this port takes lines, not HTTP");
    if (!is_admitted_) {
      is_admitted_ = line.starts_with("TOKEN ") && home_->is_token(line.substr(6));
      return is_admitted_ ? open_.push_back({0, "OK"})
                          : refuse(caf::sec::invalid_argument, "expected TOKEN and the token");
    }
    open_bytes_ += line.size();
    work<std::string>(
        [obey = obey_, text = std::string{line}] { return (*obey)(text); },
        [this, its = &open_.emplace_back(open_line{line.size()})](caf::expected<std::string> got) {
          const bool is_line = got && got->find_first_of("\r\n") == std::string::npos;
          its->answer = is_line ? std::move(*got) : got ? one_line(*got) : error_line(got.error());
          go_on();
        });
  }

  template <class Code>
  void refuse(Code code, const std::string& why) {
    open_.push_back({0, error_line(caf::make_error(code, why))});
    ends_ = true;
  }

  void read() {
    if (std::exchange(is_reading_, true)) return;
    if (stream_.has_tls()) {
      const auto piece = std::make_shared<input_piece>();
      return stream_.async_read_some(boost::asio::buffer(*piece), [this, self = shared_from_this(), piece](
                                                                      auto problem, std::size_t bytes) {
        guarded([&] { take(problem, {piece->data(), bytes}); });
      });
    }
    // Without a buffer of its own while it waits: most connections do.
    stream_.socket.async_wait(
        fronts::tcp::socket::wait_read, [this, self = shared_from_this()](auto problem) {
          input_piece piece;
          if (!problem) stream_.socket.non_blocking(true, problem);
          const auto bytes = problem ? 0 : stream_.socket.read_some(boost::asio::buffer(piece), problem);
          guarded([&] { take(problem, {piece.data(), bytes}); });
        });
  }

  void take(boost::system::error_code problem, std::string_view piece) {
    is_reading_ = false;
    if (is_parting() || !is_open()) return;
    input_ += piece;
    has_ended_input_ = problem == boost::asio::error::eof;
    problem && !has_ended_input_ && problem != boost::asio::error::would_block ? close() : go_on();
  }

  void write() {
    if (!output_.empty() || unwritten_.empty()) return;
    output_ = std::exchange(unwritten_, {});
    boost::asio::async_write(stream_, boost::asio::buffer(output_),
                             [this, self = shared_from_this()](auto problem, std::size_t) {
                               std::string{}.swap(output_);
                               if (problem) return close();
                               guarded([&] { go_on(); });
                             });
  }

  const std::shared_ptr<const bound_line_handler> obey_;
  std::string input_;
  std::size_t without_end_ = 0;  ///< so many of its first bytes are known to end no line
  std::deque<open_line> open_;
  std::size_t open_bytes_ = 0;
  std::string unwritten_;
  std::string output_;  ///< being written
  bool is_admitted_;
  bool is_first_line_ = true;
  bool is_reading_ = false;
  bool has_ended_input_ = false;
  bool ends_ = false;  ///< no further line is begun
};

}  // namespace

application_part line_front(line_handler obey, front_options options) {
  return fronts::front_part(
      "lines", std::make_shared<front_options>(std::move(options)),
      [obey = std::move(obey)](const services& names) {
        return [bound = std::make_shared<const bound_line_handler>(std::bind_front(obey, names))](
                   std::shared_ptr<fronts::server> of, fronts::tcp::socket socket) {
          return std::make_shared<line_connection>(std::move(of), std::move(socket), bound);
        };
      });
}

}  // namespace bulwark

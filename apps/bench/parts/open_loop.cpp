// SPDX-License-Identifier: BSD-3-Clause
// Offers requests at a fixed rate, whether or not earlier ones are answered, and prints what became of them
// as JSON. A request is one line, which suits both a line frontend and the store's inline commands.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <boost/asio.hpp>
#include <chrono>
#include <deque>
#include <iostream>
#include <nlohmann/json.hpp>
#include <random>
#include <set>

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;
using std::chrono::steady_clock;
using namespace std::chrono_literals;

struct settings {
  std::vector<std::uint16_t> ports;
  std::string line;
  std::uint64_t rate = 0;
  std::size_t connections = 16;
  std::size_t depth = 64;
  unsigned seconds = 5;
  unsigned warm_up = 0;
};

/// Counts only what happens between the warm-up and the end, except for the longest wait.
struct tally {
  void count(std::string_view reply, steady_clock::time_point sent_at) {
    const auto now = steady_clock::now();
    const bool is_completed = !reply.starts_with("ERROR") && !reply.starts_with('-');
    if (is_completed) longest_wait = std::max(longest_wait, now - sent_at);
    if (now < begin || now >= end) return;
    if (is_completed) return waits.push_back(now - sent_at);
    ++(reply.starts_with("ERROR not_done") || reply.starts_with("-BUSY") ? refused : failed);
    if (errors.size() < 8 && (errors.empty() || (refused + failed) % 16 == 0)) errors.emplace(reply);
  }

  [[nodiscard]] nlohmann::json report() {
    std::ranges::sort(waits);
    const auto per_second = [this](std::size_t count) {
      return static_cast<double>(count) / std::chrono::duration<double>{end - begin}.count();
    };
    const auto percentile = [this](std::size_t percent) {
      return waits.empty()
                 ? 0.0
                 : std::chrono::duration<double, std::milli>{waits[waits.size() * percent / 100]}.count();
    };
    return {{"completed", per_second(waits.size())},
            {"refused", per_second(refused)},
            {"failed", per_second(failed)},
            {"unsent", per_second(unsent)},
            {"p50_ms", percentile(50)},
            {"p99_ms", percentile(99)},
            {"longest_ms", longest_wait / 1ms},
            {"errors", errors}};
  }

  steady_clock::time_point begin, end;
  std::vector<steady_clock::duration> waits{};
  steady_clock::duration longest_wait{};
  std::size_t refused = 0, failed = 0;
  std::size_t unsent = 0;  ///< All connections had as many unanswered requests as they may have.
  std::set<std::string> errors{};
};

class client {
 public:
  client(asio::io_context& io, std::uint16_t port, tally& results) : socket_{io}, results_{results} {
    socket_.connect({asio::ip::address_v4::loopback(), port});
    socket_.set_option(tcp::no_delay{true});
    read();
  }

  [[nodiscard]] std::size_t unanswered() const { return sent_at_.size(); }

  void add(const std::string& line, steady_clock::time_point now) {
    (output_ += line) += "\r\n";
    sent_at_.push_back(now);
  }

  void flush() {
    if (!output_.empty()) asio::write(socket_, asio::buffer(std::exchange(output_, {})));
  }

  std::function<void(client&)> on_replies = [](client&) {};

 private:
  void read() {
    socket_.async_read_some(asio::buffer(chunk_), [this](boost::system::error_code error, std::size_t size) {
      if (error) throw std::runtime_error{"a node has closed a connection: " + error.message()};
      std::string_view rest = input_.append(chunk_.data(), size);
      for (auto end = rest.find('\n'); end != std::string_view::npos; end = rest.find('\n')) {
        results_.count(rest.substr(0, end), sent_at_.at(0));
        sent_at_.pop_front();
        rest.remove_prefix(end + 1);
      }
      input_.erase(0, input_.size() - rest.size());
      on_replies(*this);
      read();
    });
  }

  tcp::socket socket_;
  tally& results_;
  std::array<char, 16'384> chunk_{};
  std::string input_, output_;
  std::deque<steady_clock::time_point> sent_at_;
};

class generator {
 public:
  explicit generator(settings options) : options_{std::move(options)} {
    for (std::size_t index = 0; index < options_.connections; ++index)
      clients_.emplace_back(io_, options_.ports[index % options_.ports.size()], results_);
  }

  nlohmann::json run() {
    const auto began = steady_clock::now();
    results_.begin = began + 1s * options_.warm_up;
    results_.end = results_.begin + 1s * options_.seconds;
    if (options_.rate == 0) begin_closed_loop();
    for (std::uint64_t offered = 0; steady_clock::now() < results_.end; io_.run_for(1ms)) {
      const auto due =
          options_.rate * static_cast<std::uint64_t>((steady_clock::now() - began) / 1us) / 1'000'000;
      offer(due - std::exchange(offered, due));
    }
    return results_.report();
  }

 private:
  void begin_closed_loop() {
    for (auto& connection : clients_) {
      connection.on_replies = [this](client& answered) { send(answered, options_.depth); };
      connection.on_replies(connection);
    }
  }

  /// The requests go out in groups, which costs the generator fewer system calls.
  void offer(std::size_t count) {
    constexpr std::size_t group_max = 16;
    for (std::size_t full = 0; count > 0 && full < clients_.size();) {
      const auto sent = send(clients_[next_client_++ % clients_.size()], std::min(count, group_max));
      count -= sent;
      full = sent == 0 ? full + 1 : 0;
    }
    if (steady_clock::now() >= results_.begin) results_.unsent += count;
  }

  std::size_t send(client& connection, std::size_t wanted) {
    const auto count = std::min(wanted, options_.depth - connection.unanswered());
    if (count == 0) return 0;
    const auto now = steady_clock::now();
    for (std::size_t index = 0; index < count; ++index) connection.add(next_line(), now);
    connection.flush();
    return count;
  }

  std::string next_line() {
    std::string line;
    for (const char character : options_.line) {
      if (character == '%') {
        line += std::to_string(random_() % 10'000);
      } else if (character == '#') {
        line += std::to_string(random_());
      } else {
        line += character;
      }
    }
    return line;
  }

  const settings options_;
  asio::io_context io_{1};
  tally results_;
  std::deque<client> clients_;
  std::size_t next_client_ = 0;
  std::mt19937_64 random_{std::random_device{}()};
};

}  // namespace

int main(int argc, char** argv) try {
  settings options;
  CLI::App app{"Offers requests to ports on loopback at a fixed rate."};
  app.add_option("--ports", options.ports)->required();
  app.add_option("--line", options.line, "the request; % becomes one of 10 000 keys, and # a unique number")
      ->required();
  app.add_option("--rate", options.rate, "requests a second; with 0, each reply causes the next request");
  app.add_option("--connections", options.connections)->check(CLI::PositiveNumber);
  app.add_option("--depth", options.depth, "unanswered requests per connection");
  app.add_option("--seconds", options.seconds)->check(CLI::PositiveNumber);
  app.add_option("--warm-up", options.warm_up, "seconds before the measurement");
  CLI11_PARSE(app, argc, argv);
  std::cout << generator{options}.run() << '\n';
} catch (const std::exception& problem) {
  std::cerr << problem.what() << '\n';
  return 1;
}

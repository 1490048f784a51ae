// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_set>
#include <utility>
#include <vector>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/later.hpp"
#include "bulwark/consensus/application_part.hpp"
#include "bulwark/parts/front_options.hpp"
#include "net/client_stream.hpp"

namespace bulwark::fronts {

class server;

/// One client. All of it runs in the thread of its server.
class connection : public std::enable_shared_from_this<connection> {
 public:
  connection(std::shared_ptr<server> of, tcp::socket given)
      : home_{std::move(of)}, stream_{std::move(given)} {}
  connection(const connection&) = delete;
  connection& operator=(const connection&) = delete;
  virtual ~connection() = default;

  /// Starts it, behind the handshake if there is one.
  void open();
  /// Its server drains, and has done so for a while if `is_late`.
  virtual void on_drain(bool is_late) = 0;
  void close();

  /// An exception costs this connection only.
  template <class Action>
  void guarded(Action action) {
    if (!contain("a connection of a frontend", action).empty()) close();
  }

  instant closes_at = instant::max();

 protected:
  virtual void start() = 0;
  [[nodiscard]] bool is_open() const { return stream_.socket.is_open(); }
  /// Sends the end, and drops what still comes: to close at once could take unread answers from the client.
  void part();
  [[nodiscard]] bool is_parting() const noexcept { return is_parting_; }
  /// It holds so many bytes of requests now. False if it has grown beyond what all may hold.
  bool holds(std::size_t bytes);
  void expect_request();

  /// Makes and starts it in the actor of the front; `then` gets what comes of it, back in this thread.
  template <class T, class Make, class Then>
  void work(Make make, Then then);

  const std::shared_ptr<server> home_;
  client_stream stream_;

 private:
  void end_output();
  void drop_input();

  std::size_t held_ = 0;
  bool is_parting_ = false;
};

using connection_maker = std::function<std::shared_ptr<connection>(std::shared_ptr<server>, tcp::socket)>;

/// The sockets of a front, with a thread of their own. Its actor owns it.
class server : public std::enable_shared_from_this<server> {
 public:
  /// Listens. Throws std::runtime_error if it cannot, or cannot read the token.
  server(front_options given, const tcp::endpoint& at, services names, connection_maker make);

  void start(const caf::actor& actor);
  /// Closes all, and waits for the thread.
  void stop();

  /// Takes as long whatever is wrong with it.
  [[nodiscard]] bool is_token(std::string_view shown) const;
  [[nodiscard]] bool has_token() const noexcept { return !token_.empty(); }
  [[nodiscard]] bool drains() const noexcept { return drains_since_ != instant::max(); }

  const front_options options;
  const std::uint16_t port;

 private:
  friend class connection;

  void run();
  void accept();
  void take(tcp::socket socket);
  void tick();
  void begin_drain();
  /// Both gather what comes at about the same time, so that the other thread is woken once.
  void run_in_actor(std::function<void(service_actor*)> task);
  void run_in_thread(std::function<void()> task);

  boost::asio::io_context io_{1};
  tcp::acceptor acceptor_{io_};
  boost::asio::steady_timer timer_{io_};
  std::thread thread_;
  const std::string token_;
  std::optional<front_credentials> credentials_;
  const int descriptors_max_;  ///< the rest is kept for the log and the peers
  const services names_;
  connection_maker make_;
  caf::actor_addr actor_;
  std::unordered_set<std::shared_ptr<connection>> connections_;
  std::vector<std::function<void(service_actor*)>> for_actor_;
  std::mutex mutex_;  ///< of the next
  std::vector<std::function<void()>> for_thread_;
  std::size_t held_bytes_ = 0;
  std::array<char, 16'384> dropped_{};  ///< input of those that part
  std::shared_ptr<const void> drain_hold_;
  instant drains_since_ = instant::max();
  instant swept_at_{};
  bool is_accepting_ = false;
  bool stops_ = false;
};

template <class T, class Make, class Then>
void connection::work(Make make, Then then) {
  closes_at = instant::max();
  home_->run_in_actor(
      [self = shared_from_this(), make = std::move(make), then = std::move(then)](service_actor* actor) {
        const auto made = [&]() -> later<T> {
          try {
            return make();
          } catch (...) {
            return error_of_exception(std::current_exception());
          }
        }();
        made.within(self->home_->options.answer_limit).start(actor, [self, then](caf::expected<T> got) {
          self->home_->run_in_thread([self, then, got = std::move(got)]() mutable {
            if (self->is_open()) self->guarded([&] { then(std::move(got)); });
          });
        });
      });
}

/// The child "NAME-front" and the options `--NAME-port` … `connections` is called once the node runs.
[[nodiscard]] application_part front_part(const std::string& name,
                                          const std::shared_ptr<front_options>& options,
                                          std::function<connection_maker(const services&)> connections);

}  // namespace bulwark::fronts

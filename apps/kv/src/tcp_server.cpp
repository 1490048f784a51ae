// SPDX-License-Identifier: BSD-3-Clause
#include "tcp_server.hpp"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <future>
#include <optional>
#include <stdexcept>
#include <string>
#include <thread>
#include <unordered_map>
#include <utility>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/peer_address.hpp"
#include "bulwark/actors/listening.hpp"
#include "connection.hpp"

namespace bulwark::kv {

namespace {

constexpr auto pause_without_descriptors = std::chrono::milliseconds{50};

/// Then those who are connected get their turn.
constexpr int accepts_by_round = 64;

void set_option(int socket, int level, int name, int value) {
  ::setsockopt(socket, level, name, &value, sizeof(value));
}

/// A client whose machine or network went away says nothing: after 300 s of silence the kernel asks, and ends
/// the connection if three questions, 60 s apart, stay without an answer. What is accepted inherits this.
void find_vanished_clients(int listening) {
  set_option(listening, SOL_SOCKET, SO_KEEPALIVE, 1);
  set_option(listening, IPPROTO_TCP, TCP_KEEPIDLE, 300);
  set_option(listening, IPPROTO_TCP, TCP_KEEPINTVL, 60);
  set_option(listening, IPPROTO_TCP, TCP_KEEPCNT, 3);
}

/// `ask`: getpeername or getsockname. None if the connection is gone.
std::optional<std::string> address_by(int (*ask)(int, sockaddr*, socklen_t*), int socket) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  std::array<char, NI_MAXHOST> host{};
  std::array<char, NI_MAXSERV> port{};
  if (ask(socket, any, &size) != 0 || ::getnameinfo(any, size, host.data(), host.size(), port.data(),
                                                    port.size(), NI_NUMERICHOST | NI_NUMERICSERV) != 0)
    return std::nullopt;
  return to_string(peer_address{host.data(), static_cast<std::uint16_t>(std::stoi(port.data()))});
}

}  // namespace

struct tcp_server::state {
  /// At one address of the host.
  struct door final : io_loop::watcher {
    door(state& its_server, int its_socket) : server{its_server}, socket{its_socket} {}
    void on_ready(readiness) override { server.accept(socket, accepts_by_round); }

    state& server;
    const int socket;
  };

  explicit state(tcp_server_options with) : options{std::move(with)} {}

  void listen();
  void watch_doors();
  void pause_doors();
  void close_doors();
  void accept(int door_socket, int most);
  void serve(int socket);
  void run();

  tcp_server_options options;
  const std::shared_ptr<io_loop> loop = std::make_shared<io_loop>();
  std::vector<int> doors;
  std::uint16_t port = 0;
  bool closing = false;
  std::unordered_map<connection*, std::shared_ptr<connection>> live;
  std::thread thread;
};

void tcp_server::state::listen() try {
  const auto opened = options.sockets.empty() ? listen_at({options.host, options.port})
                                              : listening{options.sockets, options.port};
  port = opened.port;
  doors = opened.sockets;
  for (const int socket : doors) {
    ::fcntl(socket, F_SETFL, O_NONBLOCK);  // who has handed it over may not have seen to that
    find_vanished_clients(socket);
  }
} catch (const std::runtime_error& problem) {
  throw std::runtime_error{"cannot listen for clients at " +
                           to_string(peer_address{options.host, options.port}) + ": " + problem.what()};
}

void tcp_server::state::watch_doors() {
  for (const int socket : doors)
    if (!loop->watch(socket, {.to_read = true}, std::make_shared<door>(*this, socket))) return pause_doors();
}

void tcp_server::state::pause_doors() {
  for (const int socket : doors) loop->forget(socket);
  loop->after(pause_without_descriptors, [this] { watch_doors(); });
}

void tcp_server::state::close_doors() {
  for (const int socket : std::exchange(doors, {})) {
    loop->forget(socket);
    ::close(socket);
  }
}

void tcp_server::state::accept(int door_socket, int most) {
  for (; most > 0; --most) {
    const int socket = ::accept4(door_socket, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (socket >= 0)
      serve(socket);
    else if (errno == EAGAIN)
      return;
    else if (errno != ECONNABORTED && errno != EINTR)
      return pause_doors();
  }
}

void tcp_server::state::serve(int socket) {
  const auto peer = address_by(::getpeername, socket), local = address_by(::getsockname, socket);
  auto answer = peer && local ? options.admit(*peer, *local) : admission{};
  if (!answer.sink) {
    ::send(socket, answer.refusal.data(), answer.refusal.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    ::close(socket);
    return;
  }
  set_option(socket, IPPROTO_TCP, TCP_NODELAY, 1);
  const auto made =
      std::make_shared<connection>(loop, socket, options.limits, options.budget, std::move(answer.sink),
                                   [this](connection* it) { live.erase(it); });
  live.emplace(made.get(), made);
  if (!contain("a client connection", [&] { made->start(); }).empty()) made->drop();
}

/// A round takes all that is ready, so that what it sets in motion is done for all of it at once.
void tcp_server::state::run() {
  watch_doors();
  const std::function<void()> one_round = [this] { loop->run_round(); };
  while (!closing) options.around(one_round);
  close_doors();
  for (const auto& [key, one] : std::exchange(live, {})) one->drop();
  loop->end();
}

tcp_server::tcp_server(tcp_server_options options) : state_{std::make_unique<state>(std::move(options))} {
  state_->listen();
  state_->thread = std::thread{[it = state_.get()] { it->run(); }};
}

tcp_server::~tcp_server() {
  state_->loop->post([it = state_.get()] { it->closing = true; });
  state_->thread.join();
}

void tcp_server::close_port(std::function<void(const std::vector<int>&)> heir) {
  const auto work = std::make_shared<std::packaged_task<void()>>([it = state_.get(), &heir] {
    if (heir)
      heir(it->doors);
    else  // those whom the kernel has let in already would be reset as the port closes
      for (const int socket : it->doors) it->accept(socket, SOMAXCONN);
    it->close_doors();
  });
  auto done = work->get_future();
  state_->loop->post([work] { (*work)(); });
  done.get();
}

std::uint16_t tcp_server::port() const { return state_->port; }

}  // namespace bulwark::kv

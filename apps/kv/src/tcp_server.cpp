// SPDX-License-Identifier: BSD-3-Clause
#include "tcp_server.hpp"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/packaged_task.hpp>
#include <boost/asio/post.hpp>
#include <future>
#include <list>
#include <stdexcept>
#include <string>
#include <thread>
#include <unordered_map>

#include "bulwark/actors/core/peer_address.hpp"
#include "bulwark/actors/listening.hpp"
#include "connection.hpp"

namespace bulwark::kv {

namespace {

namespace asio = boost::asio;
using asio::ip::tcp;

constexpr auto pause_without_descriptors = std::chrono::milliseconds{50};

bool out_of_resources(const boost::system::error_code& failed) {
  return failed == asio::error::no_descriptors ||
         failed == boost::system::errc::too_many_files_open_in_system ||
         failed == asio::error::no_buffer_space || failed == asio::error::no_memory;
}

/// A client whose machine or network went away says nothing: after 300 s of silence the kernel asks, and ends
/// the connection if three questions, 60 s apart, stay without an answer. What is accepted inherits this.
void find_vanished_clients(int listening) {
  const auto set = [listening](int level, int name, int value) {
    ::setsockopt(listening, level, name, &value, sizeof(value));
  };
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, 300);
  set(IPPROTO_TCP, TCP_KEEPINTVL, 60);
  set(IPPROTO_TCP, TCP_KEEPCNT, 3);
}

tcp protocol_of(int socket) {
  int family = AF_INET;
  socklen_t size = sizeof family;
  ::getsockopt(socket, SOL_SOCKET, SO_DOMAIN, &family, &size);
  return family == AF_INET6 ? tcp::v6() : tcp::v4();
}

std::string describe(const tcp::endpoint& end) {
  return to_string(peer_address{end.address().to_string(), end.port()});
}

}  // namespace

struct tcp_server::state {
  /// At one address of the host.
  struct door {
    tcp::acceptor acceptor;
    asio::steady_timer timer;  ///< set while there are no descriptors
  };

  explicit state(tcp_server_options with) : options{std::move(with)}, loop{std::make_shared<io_loop>()} {}

  void listen();
  void accept(door& by);
  void serve(tcp::socket stream);
  void serve_waiting(door& by);
  void close_all();
  void run();

  tcp_server_options options;
  std::shared_ptr<io_loop> loop;
  /// With the port closed, connections that wait for their replies are no work that Asio knows of.
  asio::executor_work_guard<asio::io_context::executor_type> in_service{loop->context.get_executor()};
  std::list<door> doors;
  std::uint16_t port = 0;
  bool closing = false;
  std::unordered_map<connection*, std::weak_ptr<connection>> live;
  std::thread thread;
};

void tcp_server::state::listen() try {
  const auto opened = options.sockets.empty() ? listen_at({options.host, options.port})
                                              : listening{options.sockets, options.port};
  port = opened.port;
  for (const int socket : opened.sockets) {
    find_vanished_clients(socket);
    auto& made = doors.emplace_back(door{tcp::acceptor{loop->context}, asio::steady_timer{loop->context}});
    made.acceptor.assign(protocol_of(socket), socket);
  }
} catch (const std::runtime_error& problem) {
  throw std::runtime_error{"cannot listen for clients at " +
                           to_string(peer_address{options.host, options.port}) + ": " + problem.what()};
}

void tcp_server::state::accept(door& by) {
  by.acceptor.async_accept([this, &by](const boost::system::error_code& failed, tcp::socket stream) {
    if (closing) return;
    if (!failed) serve(std::move(stream));
    if (!by.acceptor.is_open()) return;
    if (!out_of_resources(failed)) return accept(by);
    by.timer.expires_after(pause_without_descriptors);
    by.timer.async_wait([this, &by](const boost::system::error_code&) {
      if (!closing && by.acceptor.is_open()) accept(by);
    });
  });
}

void tcp_server::state::serve(tcp::socket stream) {
  boost::system::error_code failed;
  const auto peer = stream.remote_endpoint(failed);
  if (failed) return;  // gone already
  const auto local = stream.local_endpoint(failed);
  stream.set_option(tcp::no_delay{true}, failed);
  stream.non_blocking(true, failed);
  auto answer = options.admit(describe(peer), describe(local));
  if (!answer.sink) {
    ::send(stream.native_handle(), answer.refusal.data(), answer.refusal.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
    return;
  }
  const auto made =
      std::make_shared<connection>(loop, std::move(stream), options.limits, options.budget,
                                   std::move(answer.sink), [this](connection* it) { live.erase(it); });
  live.emplace(made.get(), made);
  made->start();
}

/// Those whom the kernel has let in already would be reset as the port closes.
void tcp_server::state::serve_waiting(door& by) {
  boost::system::error_code failed;
  by.acceptor.non_blocking(true, failed);
  for (int left = SOMAXCONN; left > 0 && !failed; --left)
    if (auto stream = by.acceptor.accept(failed); !failed) serve(std::move(stream));
}

void tcp_server::state::close_all() {
  closing = true;
  in_service.reset();
  boost::system::error_code ignored;
  for (auto& one : doors) {
    one.acceptor.close(ignored);
    one.timer.cancel();
  }
  const auto all = std::move(live);
  live = {};
  for (const auto& [key, each] : all)
    if (const auto it = each.lock()) it->drop();
}

/// A round takes all that is ready, so that what it sets in motion is done for all of it at once.
void tcp_server::state::run() {
  auto& context = loop->context;
  const std::function<void()> one_round = [&context] {
    context.run_one();
    context.poll();
  };
  while (!context.stopped()) options.around(one_round);
}

tcp_server::tcp_server(tcp_server_options options) : state_{std::make_unique<state>(std::move(options))} {
  state_->listen();
  for (auto& one : state_->doors) state_->accept(one);
  // The thread ends by itself after close_all(): then no handler is left that
  // would keep a connection alive.
  state_->thread = std::thread{[it = state_.get()] { it->run(); }};
}

tcp_server::~tcp_server() {
  asio::post(state_->loop->context, [it = state_.get()] { it->close_all(); });
  state_->thread.join();
}

void tcp_server::close_port(std::function<void(const std::vector<int>&)> heir) {
  const auto in_loop = [this](auto work) {
    asio::post(state_->loop->context, std::packaged_task<void()>{work}).get();
  };
  in_loop([it = state_.get(), &heir] {
    std::vector<int> sockets;
    for (auto& one : it->doors) sockets.push_back(one.acceptor.native_handle());
    if (heir) heir(sockets);
    boost::system::error_code ignored;
    for (auto& one : it->doors) {
      if (!heir) it->serve_waiting(one);
      one.acceptor.close(ignored);
    }
  });
  in_loop([] {});  // behind a connection that was accepted and not yet admitted
}

std::uint16_t tcp_server::port() const { return state_->port; }

}  // namespace bulwark::kv

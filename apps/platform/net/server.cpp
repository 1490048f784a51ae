// SPDX-License-Identifier: BSD-3-Clause
#include "server.hpp"

#include <fcntl.h>
#include <sys/socket.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/listening.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::net {

using boost::system::error_code;

namespace {

constexpr duration tick_interval = std::chrono::milliseconds{100};
constexpr std::size_t buffered_bytes_near_memory_limit = 8u << 20;
/// An active client has this long to get a response that tells it to reconnect elsewhere.
constexpr duration drain_grace = std::chrono::seconds{1};

tcp protocol_of(const cluster::unique_fd& socket) {
  int family = AF_INET;
  socklen_t size = sizeof family;
  ::getsockopt(socket.get(), SOL_SOCKET, SO_DOMAIN, &family, &size);
  return family == AF_INET6 ? tcp::v6() : tcp::v4();
}

void take_lowest_descriptor(tcp::socket& socket) {
  cluster::unique_fd copy{::fcntl(socket.native_handle(), F_DUPFD_CLOEXEC, 0)};
  if (!copy) return;
  socket = tcp::socket{socket.get_executor(), protocol_of(copy), copy.get()};
  static_cast<void>(copy.release());
}

}  // namespace

server::server(server_settings settings) : settings_{std::move(settings)} {
  if (settings_.tls.certificate.empty()) return;
  const auto peer_check = settings_.tls.authority.empty() ? tls_peer_check::none : tls_peer_check::required;
  tls_.emplace(settings_.tls, tls_settings{.version_min = TLS1_2_VERSION, .peer_check = peer_check},
               reloading_tls_context::retry::on_next_change);
}

std::uint16_t server::listen(const peer_address& address) try {
  const auto opened = listen_at(address);
  std::vector<cluster::unique_fd> sockets(opened.sockets.begin(), opened.sockets.end());
  for (auto& socket : sockets) {
    tcp::acceptor acceptor{io_, protocol_of(socket), socket.get()};
    static_cast<void>(socket.release());
    acceptor.non_blocking(true);
    listeners_.push_back({std::move(acceptor)});
  }
  return opened.port;
} catch (const std::runtime_error& error) {
  throw std::runtime_error{"cannot listen on " + to_string(address) + ": " + error.what()};
}

void server::start() {
  tick();
  thread_ = std::thread{[this] { run(); }};
}

void server::start_detached() {
  tick();
  std::thread{[self = shared_from_this()] { self->run(); }}.detach();
}

/// An exception destroys the handler that threw it. A connection that no handler refers to would hang, so it
/// is closed.
void server::run() {
  while (!contain("a client connection", [this] { io_.run(); }).empty()) {
    std::vector<std::shared_ptr<connection>> abandoned;
    for (const auto& client : connections_)
      if (client.use_count() == 1) abandoned.push_back(client);
    for (const auto& client : abandoned) client->close();
  }
}

void server::stop() {
  if (!thread_.joinable()) return;
  boost::asio::post(io_, [this] {
    is_stopping_ = true;
    error_code ignored;
    for (auto& listener : listeners_) listener.acceptor.close(ignored);
    timer_.cancel();
    for (const auto& client : std::exchange(connections_, {})) client->close();
  });
  thread_.join();
  const std::lock_guard lock{tasks_mutex_};
  tasks_.clear();
}

void server::post(std::function<void()> task) {
  {
    const std::lock_guard lock{tasks_mutex_};
    tasks_.push_back(std::move(task));
    if (tasks_.size() > 1) return;
  }
  boost::asio::post(io_, [this] {
    std::unique_lock lock{tasks_mutex_};
    const auto batch = std::exchange(tasks_, {});
    lock.unlock();
    for (const auto& queued_task : batch) queued_task();
  });
}

/// Accepting pauses after an error, and while clients have to wait in the backlog. tick() resumes it.
void server::accept(listening_socket& listener) {
  listener.is_accepting = listener.acceptor.is_open() &&
                          (settings_.closes_excess_connections || !is_full() || idlest_connection());
  if (!listener.is_accepting) return;
  listener.acceptor.async_accept([this, &listener](error_code error, tcp::socket socket) {
    listener.is_accepting = false;
    if (is_stopping_ || error == boost::asio::error::operation_aborted) return;
    schedule_tick();
    if (error)
      return complain(settings_.name, settings_.name + " cannot accept a connection: " + error.message());
    add_connection(std::move(socket));
    accept(listener);
  });
}

void server::add_connection(tcp::socket socket) {
  const auto lacks_descriptor = [&] { return socket.native_handle() >= settings_.descriptors_max; };
  if (const auto idlest = is_full() || lacks_descriptor() ? idlest_connection() : nullptr) {
    idlest->close();
    if (lacks_descriptor()) take_lowest_descriptor(socket);
  }
  if (settings_.closes_excess_connections && is_full()) return;
  if (lacks_descriptor())
    return complain(settings_.name, settings_.name +
                                        " is closing new connections because the process is short of file "
                                        "descriptors; raise the open file limit");
  ::fcntl(socket.native_handle(), F_SETFD, FD_CLOEXEC);
  error_code ignored;
  socket.set_option(tcp::no_delay{true}, ignored);
  const auto client = make_connection(std::move(socket));
  connections_.insert(client);
  client->open();
}

std::shared_ptr<connection> server::idlest_connection() {
  const auto idle_before = std::chrono::steady_clock::now() - settings_.eviction_age;
  const auto is_idle = [idle_before](const std::shared_ptr<connection>& client) {
    return client && client->is_open() && client->waits_for_client_since <= idle_before;
  };
  while (!idlest_.empty() && !is_idle(idlest_.back().lock())) idlest_.pop_back();
  if (idlest_.empty()) {
    std::vector<std::shared_ptr<connection>> idle;
    std::ranges::copy_if(connections_, std::back_inserter(idle), is_idle);
    std::ranges::sort(idle, std::greater{}, &connection::waits_for_client_since);
    idlest_.assign(idle.begin(), idle.end());
  }
  return idlest_.empty() ? nullptr : idlest_.back().lock();
}

bool server::make_room_for(const connection& growing) {
  const auto limit = buffered_bytes_ > buffered_bytes_near_memory_limit && is_memory_short()
                         ? std::min(buffered_bytes_near_memory_limit, settings_.buffered_bytes_max)
                         : settings_.buffered_bytes_max;
  const auto has_room = [&] { return buffered_bytes_ <= limit; };
  if (has_room()) return true;
  const auto now = std::chrono::steady_clock::now();
  if (now < searched_buffers_at_ + tick_interval || growing.buffered_bytes_ > limit) return false;
  searched_buffers_at_ = now;
  std::vector<std::shared_ptr<connection>> stalled;
  std::ranges::copy_if(connections_, std::back_inserter(stalled), [&](const auto& client) {
    return client.get() != &growing && client->buffered_bytes_ > 0 &&
           client->waits_for_client_since <= now - settings_.eviction_age;
  });
  std::ranges::sort(stalled, {}, &connection::waits_for_client_since);
  // Some spare room saves the next requests from waiting for another search.
  const auto wanted = limit - limit / 8;
  for (auto next = stalled.begin(); next != stalled.end() && buffered_bytes_ > wanted; ++next)
    (*next)->close();
  return has_room();
}

/// Closing a listener would reset the connections in its backlog, so they are accepted first.
void server::begin_drain() {
  drain_started_at_ = std::chrono::steady_clock::now();
  for (auto& listener : listeners_) {
    for (error_code error; !error;)
      if (auto socket = listener.acceptor.accept(error); !error) add_connection(std::move(socket));
    error_code ignored;
    listener.acceptor.close(ignored);
  }
}

void server::schedule_tick() {
  if (std::exchange(is_tick_scheduled_, true)) return;
  timer_.expires_after(tick_interval);
  timer_.async_wait([this](error_code) {
    is_tick_scheduled_ = false;
    if (!is_stopping_) tick();
  });
}

void server::tick() {
  const bool is_idle =
      connections_.empty() && std::ranges::all_of(listeners_, &listening_socket::is_accepting);
  if (is_idle && settings_.sleeps_when_idle) return;
  schedule_tick();
  const auto now = std::chrono::steady_clock::now();
  if (!is_draining() && should_drain()) begin_drain();
  for (auto& listener : listeners_)
    if (!listener.is_accepting) accept(listener);
  if (is_draining() || now >= swept_at_ + settings_.sweep_interval) {
    swept_at_ = now;
    reload_tls();
    sweep_connections(now);
  }
  if (is_draining() && connections_.empty()) on_drained();
}

void server::reload_tls() try {
  if (tls_) tls_->reload_if_changed();
} catch (const std::runtime_error& error) {
  complain(settings_.name + " tls", settings_.name + " keeps its previous certificate: " + error.what());
}

void server::sweep_connections(instant now) {
  for (const auto& client : std::vector(connections_.begin(), connections_.end())) {
    if (now >= client->deadline) {
      client->guarded([&] { client->on_deadline(); });
    } else if (is_draining()) {
      client->guarded([&] { client->on_drain(now >= drain_started_at_ + drain_grace); });
    }
  }
}

}  // namespace bulwark::net

// SPDX-License-Identifier: BSD-3-Clause
#include "io_loop.hpp"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "bulwark/actors/complaints.hpp"

namespace bulwark::kv {

namespace {

/// Further ready sockets are served first in the next round.
constexpr int sockets_by_round = 1024;

bool set_events(int poll, int operation, int socket, readiness wanted) {
  epoll_event event{.events = (wanted.to_read ? EPOLLIN : 0u) | (wanted.to_write ? EPOLLOUT : 0u),
                    .data = {.fd = socket}};
  return ::epoll_ctl(poll, operation, socket, &event) == 0;
}

}  // namespace

io_loop::io_loop()
    : poll_{::epoll_create1(EPOLL_CLOEXEC)},
      wakeup_{poll_ < 0 ? -1 : ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)} {
  if (wakeup_ >= 0 && set_events(poll_, EPOLL_CTL_ADD, wakeup_, {.to_read = true})) return;
  const int error = errno;
  for (const int descriptor : {poll_, wakeup_})
    if (descriptor >= 0) ::close(descriptor);
  throw std::system_error{error, std::generic_category(), "cannot wait for clients"};
}

io_loop::~io_loop() {
  ::close(wakeup_);
  ::close(poll_);
}

bool io_loop::watch(int socket, readiness wanted, std::shared_ptr<watcher> handler) {
  // The socket is removed, because the kernel would otherwise keep reporting its errors.
  if (wanted == readiness{}) {
    forget(socket);
    return true;
  }
  const auto index = static_cast<std::size_t>(socket);
  if (index >= sockets_.size()) sockets_.resize(index + 1);
  auto& entry = sockets_[index];
  if (entry.wanted != wanted &&
      !set_events(poll_, entry.handler ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, socket, wanted))
    return false;
  entry = {std::move(handler), wanted};
  return true;
}

void io_loop::forget(int socket) {
  const auto index = static_cast<std::size_t>(socket);
  if (index >= sockets_.size() || !sockets_[index].handler) return;
  set_events(poll_, EPOLL_CTL_DEL, socket, {});
  sockets_[index] = {};
}

void io_loop::post(std::function<void()> action) {
  const std::lock_guard lock{mutex_};
  if (posted_.empty()) ::eventfd_write(wakeup_, 1);
  posted_.push_back(std::move(action));
}

void io_loop::after(duration wait, std::function<void()> action) {
  timers_.emplace(std::chrono::steady_clock::now() + wait, std::move(action));
}

void io_loop::run_round() {
  std::array<epoll_event, sockets_by_round> ready;
  const int count = ::epoll_wait(poll_, ready.data(), sockets_by_round, ms_until_timer());
  for (int i = 0; i < count; ++i) {
    const auto event = ready[static_cast<std::size_t>(i)];
    if (event.data.fd == wakeup_) {
      run_posted();
    } else {
      dispatch(event.data.fd, event.events);
    }
  }
  if (timers_.empty()) return;
  for (const auto now = std::chrono::steady_clock::now(); !timers_.empty() && timers_.begin()->first < now;)
    contain("the client port", timers_.extract(timers_.begin()).mapped());
}

void io_loop::end() {
  run_posted();
  timers_.clear();
}

void io_loop::dispatch(int socket, std::uint32_t events) {
  // The entry is copied, because the handler may call forget().
  const auto [handler, wanted] = sockets_[static_cast<std::size_t>(socket)];
  const auto has = [events](std::uint32_t mask) { return (events & (mask | EPOLLERR | EPOLLHUP)) != 0; };
  const readiness ready{wanted.to_read && has(EPOLLIN), wanted.to_write && has(EPOLLOUT)};
  if (ready == readiness{}) return;
  try {
    handler->on_ready(ready);
  } catch (...) {
    complain_of_throw("a client connection", std::current_exception());
    handler->on_failure();
  }
}

void io_loop::run_posted() {
  std::unique_lock lock{mutex_};
  eventfd_t wakeups = 0;
  ::eventfd_read(wakeup_, &wakeups);
  const auto actions = std::exchange(posted_, {});
  lock.unlock();
  for (const auto& action : actions) contain("the client port", action);
}

int io_loop::ms_until_timer() const {
  if (timers_.empty()) return -1;
  const auto left = std::max(duration::zero(), timers_.begin()->first - std::chrono::steady_clock::now());
  return static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(left).count());
}

}  // namespace bulwark::kv

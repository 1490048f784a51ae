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

/// Who is ready beyond that is first in the next round.
constexpr int sockets_by_round = 1024;

bool set_events(int poll, int operation, int socket, readiness wanted) {
  epoll_event event{.events = (wanted.to_read ? EPOLLIN : 0u) | (wanted.to_write ? EPOLLOUT : 0u),
                    .data = {.fd = socket}};
  return ::epoll_ctl(poll, operation, socket, &event) == 0;
}

}  // namespace

io_loop::io_loop()
    : poll_{::epoll_create1(EPOLL_CLOEXEC)},
      bell_{poll_ < 0 ? -1 : ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)} {
  if (bell_ >= 0 && set_events(poll_, EPOLL_CTL_ADD, bell_, {.to_read = true})) return;
  const int why = errno;
  for (const int one : {poll_, bell_})
    if (one >= 0) ::close(one);
  throw std::system_error{why, std::generic_category(), "cannot wait for clients"};
}

io_loop::~io_loop() {
  ::close(bell_);
  ::close(poll_);
}

bool io_loop::watch(int socket, readiness wanted, std::shared_ptr<watcher> by) {
  // Otherwise the kernel would tell of an error again and again.
  if (wanted == readiness{}) return forget(socket), true;
  const auto place = static_cast<std::size_t>(socket);
  if (place >= sockets_.size()) sockets_.resize(place + 1);
  auto& one = sockets_[place];
  if (one.wanted != wanted && !set_events(poll_, one.by ? EPOLL_CTL_MOD : EPOLL_CTL_ADD, socket, wanted))
    return false;
  one = {std::move(by), wanted};
  return true;
}

void io_loop::forget(int socket) {
  const auto place = static_cast<std::size_t>(socket);
  if (place >= sockets_.size() || !sockets_[place].by) return;
  set_events(poll_, EPOLL_CTL_DEL, socket, {});
  sockets_[place] = {};
}

void io_loop::post(std::function<void()> action) {
  const std::lock_guard lock{mutex_};
  if (posted_.empty()) ::eventfd_write(bell_, 1);
  posted_.push_back(std::move(action));
}

void io_loop::after(duration wait, std::function<void()> action) {
  timers_.emplace(std::chrono::steady_clock::now() + wait, std::move(action));
}

void io_loop::run_round() {
  std::array<epoll_event, sockets_by_round> ready;
  const int count = ::epoll_wait(poll_, ready.data(), sockets_by_round, ms_until_timer());
  for (int i = 0; i < count; ++i) {
    const auto one = ready[static_cast<std::size_t>(i)];
    one.data.fd == bell_ ? run_posted() : tell(one.data.fd, one.events);
  }
  if (timers_.empty()) return;
  for (const auto now = std::chrono::steady_clock::now(); !timers_.empty() && timers_.begin()->first < now;)
    contain("the client port", timers_.extract(timers_.begin()).mapped());
}

void io_loop::end() {
  run_posted();
  timers_.clear();
}

void io_loop::tell(int socket, std::uint32_t events) {
  const auto [by, wanted] =
      sockets_[static_cast<std::size_t>(socket)];  // a copy: it may be forgotten meanwhile
  const auto has = [events](std::uint32_t what) { return (events & (what | EPOLLERR | EPOLLHUP)) != 0; };
  const readiness what{wanted.to_read && has(EPOLLIN), wanted.to_write && has(EPOLLOUT)};
  if (what == readiness{}) return;
  try {
    by->on_ready(what);
  } catch (...) {
    complain_of_throw("a client connection", std::current_exception());
    by->on_failure();
  }
}

void io_loop::run_posted() {
  std::unique_lock lock{mutex_};
  eventfd_t rung = 0;
  ::eventfd_read(bell_, &rung);
  const auto all = std::exchange(posted_, {});
  lock.unlock();
  for (const auto& action : all) contain("the client port", action);
}

int io_loop::ms_until_timer() const {
  if (timers_.empty()) return -1;
  const auto left = std::max(duration::zero(), timers_.begin()->first - std::chrono::steady_clock::now());
  return static_cast<int>(std::chrono::ceil<std::chrono::milliseconds>(left).count());
}

}  // namespace bulwark::kv

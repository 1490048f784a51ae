// SPDX-License-Identifier: BSD-3-Clause
#include "descriptor_watch.hpp"

#include <pthread.h>
#include <sys/epoll.h>

#include <map>
#include <mutex>
#include <thread>

#include "bulwark/actors/errno_error.hpp"
#include "bulwark/actors/unique_fd.hpp"

namespace bulwark::child_processes {

namespace {

struct watch_thread {
  /// It is never destroyed, because actors may still run while the process exits.
  static watch_thread& instance() {
    static auto& shared = *new watch_thread;
    return shared;
  }

  watch_thread() {
    if (!events) throw_errno("cannot watch processes");
    std::thread{[this] { run(); }}.detach();
  }

  [[noreturn]] void run() {
    ::pthread_setname_np(::pthread_self(), "processes");
    for (epoll_event event{};;) {
      if (::epoll_wait(events.get(), &event, 1, -1) != 1) continue;
      const int descriptor = event.data.fd;
      const std::lock_guard guard{mutex};
      if (const auto found = callbacks.find(descriptor); found != callbacks.end()) {
        const auto callback = found->second;
        callback();
      }
    }
  }

  const unique_fd events{::epoll_create1(EPOLL_CLOEXEC)};
  std::recursive_mutex mutex;  ///< A callback may release the last reference to the owner of its watch.
  std::map<int, std::function<void()>> callbacks;
};

}  // namespace

descriptor_watch::descriptor_watch(int descriptor, std::function<void()> on_readable)
    : descriptor_{descriptor} {
  auto& thread = watch_thread::instance();
  epoll_event event{.events = EPOLLONESHOT, .data = {.fd = descriptor}};
  if (::epoll_ctl(thread.events.get(), EPOLL_CTL_ADD, descriptor, &event) != 0)
    throw_errno("cannot watch a process");
  const std::lock_guard guard{thread.mutex};
  thread.callbacks[descriptor] = std::move(on_readable);
}

descriptor_watch::~descriptor_watch() {
  auto& thread = watch_thread::instance();
  ::epoll_ctl(thread.events.get(), EPOLL_CTL_DEL, descriptor_, nullptr);
  const std::lock_guard guard{thread.mutex};
  thread.callbacks.erase(descriptor_);
}

void descriptor_watch::set_armed(bool is_armed) const {
  epoll_event event{.events = is_armed ? EPOLLIN | EPOLLONESHOT : EPOLLONESHOT, .data = {.fd = descriptor_}};
  ::epoll_ctl(watch_thread::instance().events.get(), EPOLL_CTL_MOD, descriptor_, &event);
}

}  // namespace bulwark::child_processes

// SPDX-License-Identifier: BSD-3-Clause
// Preloaded into a node: its threads pause at random around their system calls for clients, as they do on a
// busy machine.
#include <dlfcn.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <random>
#include <thread>

namespace {

void pause_sometimes(int longest_us) {
  thread_local std::minstd_rand random{std::random_device{}()};
  const int error = errno;
  const int drawn_us = std::uniform_int_distribution{-longest_us, longest_us}(random);
  if (drawn_us > 0) std::this_thread::sleep_for(std::chrono::microseconds{drawn_us});
  errno = error;
}

template <class Function>
Function* original(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" {

ssize_t recv(int socket, void* buffer, size_t size, int flags) {
  static auto* const real = original<decltype(recv)>("recv");
  if (flags == MSG_DONTWAIT) pause_sometimes(2000);
  return real(socket, buffer, size, flags);
}

ssize_t send(int socket, const void* buffer, size_t size, int flags) {
  static auto* const real = original<decltype(send)>("send");
  const auto sent = real(socket, buffer, size, flags);
  const bool is_integer_reply = size > 0 && *static_cast<const char*>(buffer) == ':';
  if (is_integer_reply) pause_sometimes(16'000);
  return sent;
}

int epoll_wait(int poll, epoll_event* events, int capacity, int timeout) {
  static auto* const real = original<decltype(epoll_wait)>("epoll_wait");
  constexpr int capacity_for_clients = 1024;  // The links between nodes ask for fewer events.
  if (capacity >= capacity_for_clients) pause_sometimes(8000);
  return real(poll, events, capacity, timeout);
}

}  // extern "C"

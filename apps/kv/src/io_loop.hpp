// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::kv {

struct readiness {
  bool to_read = false;
  bool to_write = false;

  friend bool operator==(readiness, readiness) = default;
};

/// The event loop of a frontend's single I/O thread. It is level-triggered, so a command costs one `recv`.
/// Asio would follow each `recv` with a second one that finds nothing.
///
/// Threads: any thread may call post(). All other calls come from the thread that runs the rounds, or precede
/// the first round.
class io_loop {
 public:
  static constexpr std::size_t read_bytes = 64u << 10;

  class watcher {
   public:
    virtual ~watcher() = default;

    /// Called when the socket is ready for an awaited operation. Errors and hangups count as readiness, and
    /// spurious calls are possible.
    virtual void on_ready(readiness ready) = 0;
    /// Called when on_ready() has thrown.
    virtual void on_failure() {}
  };

  /// Throws std::system_error.
  io_loop();
  ~io_loop();
  io_loop(const io_loop&) = delete;
  io_loop& operator=(const io_loop&) = delete;

  /// Replaces the awaited events of the socket. Returns false if the system lacks the resources.
  [[nodiscard]] bool watch(int socket, readiness wanted, std::shared_ptr<watcher> handler);
  /// Call it before the socket is closed.
  void forget(int socket);

  void post(std::function<void()> action);
  void after(duration wait, std::function<void()> action);

  /// Waits for events, and handles all that are pending.
  void run_round();
  /// Runs the posted actions and drops the timers.
  /// @pre Nothing is watched, and nothing more will be posted.
  void end();

  std::array<char, read_bytes> scratch{};  ///< The read buffer of the I/O thread.

 private:
  struct watched {
    std::shared_ptr<watcher> handler;
    readiness wanted;
  };

  void dispatch(int socket, std::uint32_t events);
  void run_posted();
  [[nodiscard]] int ms_until_timer() const;

  const int poll_;
  const int wakeup_;              ///< This eventfd is readable while actions are posted.
  std::vector<watched> sockets_;  ///< The index is the descriptor.
  std::multimap<instant, std::function<void()>> timers_;

  std::mutex mutex_;
  std::vector<std::function<void()>> posted_;
};

}  // namespace bulwark::kv

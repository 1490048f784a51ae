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

/// The loop of a front's one I/O thread. It tells that a socket is ready for as long as that is so, and so a
/// command costs one `recv`. Asio would try another behind each, which finds nothing.
///
/// Threads: post() from any; all else in the thread that runs the rounds, or before the first
class io_loop {
 public:
  static constexpr std::size_t read_bytes = 64u << 10;

  class watcher {
   public:
    virtual ~watcher() = default;

    /// For some of what it waits for. An error, or the end, is readiness; and it may be told in vain.
    virtual void on_ready(readiness what) = 0;
    /// on_ready() has thrown.
    virtual void on_failure() {}
  };

  /// Throws std::system_error.
  io_loop();
  ~io_loop();
  io_loop(const io_loop&) = delete;
  io_loop& operator=(const io_loop&) = delete;

  /// In the place of what was waited for at that socket. False if the system has no room for that.
  [[nodiscard]] bool watch(int socket, readiness wanted, std::shared_ptr<watcher> by);
  /// Due before the socket is closed.
  void forget(int socket);

  void post(std::function<void()> action);
  void after(duration wait, std::function<void()> action);

  /// Waits until there is something to do, and does all that there is.
  void run_round();
  /// Does what is posted, and lets go of the timers. @pre nothing is watched, and no more will be posted
  void end();

  std::array<char, read_bytes> scratch{};  ///< what the thread reads into

 private:
  struct watched {
    std::shared_ptr<watcher> by;
    readiness wanted;
  };

  void tell(int socket, std::uint32_t events);
  void run_posted();
  [[nodiscard]] int ms_until_timer() const;

  const int poll_;
  const int bell_;                ///< rings while something is posted
  std::vector<watched> sockets_;  ///< by descriptor
  std::multimap<instant, std::function<void()>> timers_;

  std::mutex mutex_;
  std::vector<std::function<void()>> posted_;
};

}  // namespace bulwark::kv

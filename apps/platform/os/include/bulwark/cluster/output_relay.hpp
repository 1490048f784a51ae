// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <sys/types.h>

#include <array>
#include <chrono>

#include "bulwark/cluster/line_queue.hpp"
#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::cluster {

/// Keeps whoever reads the output of this process from holding it up.
///
/// Standard output and standard error that are a pipe, a socket or a terminal are read by a small process of
/// their own, which passes them on as fast as they are taken, and leaves out the oldest lines if that is too
/// slow. So nothing that this process writes ever waits, whoever writes it and by whatever function, and what
/// it said last gets out even if it is killed. Descriptors that others share are left as they are. Files are
/// written to directly.
///
/// Bounds: bytes_max for each of the two. When this process has ended, the other one ends as soon as all is
/// written, or nothing was taken for `patience`.
/// Errors: if no process can be started, all stays as it was.
class output_relay {
 public:
  static constexpr std::size_t bytes_max = 1 << 20;
  static constexpr std::chrono::milliseconds patience{3000};

  enum class which { both, errors };

  /// Call it while the process has one thread. `tell` is called in the other process.
  explicit output_relay(const line_queue::loss_line& tell, which streams = which::both);

  /// Gives the streams back, once what was written has got out or the patience is over.
  ~output_relay();
  output_relay(const output_relay&) = delete;
  output_relay& operator=(const output_relay&) = delete;

  /// Waits until all that was written so far has got out, at most so long. Thread-safe.
  void flush(std::chrono::milliseconds limit) const;

 private:
  struct shared_state;

  /// Returns whether there is anything to relay, and somebody who does.
  bool start(const line_queue::loss_line& tell, which streams);

  std::array<unique_fd, 2> originals_;  ///< of standard output and standard error; empty if not relayed
  shared_state* shared_ = nullptr;
  pid_t pid_ = 0;
};

}  // namespace bulwark::cluster

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <sys/types.h>

#include <array>
#include <chrono>

#include "bulwark/cluster/line_queue.hpp"
#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::cluster {

/// Prevents a slow reader of this process's output from blocking the process.
///
/// If standard output or standard error is a pipe, a socket or a terminal, a small relay process reads it and
/// forwards it as fast as the reader accepts it. The relay drops the oldest lines if the reader is too slow.
/// As a result no write blocks, whichever thread or function makes it, and the last lines are delivered even
/// if this process is killed. The flags of descriptors shared with other processes are not changed. Files are
/// written directly.
///
/// Bounds: bytes_max for each stream. After this process has exited, the relay exits once it has written
/// everything, or when the reader has accepted nothing for `patience`.
/// Errors: if the relay cannot be started, the streams stay unchanged.
class output_relay {
 public:
  static constexpr std::size_t bytes_max = 1 << 20;
  static constexpr std::chrono::milliseconds patience{3000};

  enum class which { both, errors };

  /// Must be called while the process is single-threaded. `describe_loss` runs in the relay process.
  explicit output_relay(const line_queue::loss_line& describe_loss, which streams = which::both);

  /// Restores the streams, and waits until the pending output is delivered or the relay times out.
  ~output_relay();
  output_relay(const output_relay&) = delete;
  output_relay& operator=(const output_relay&) = delete;

  /// Waits at most `timeout` for all output so far to be delivered. Thread-safe.
  void flush(std::chrono::milliseconds timeout) const;

 private:
  struct shared_state;

  /// Returns false if no stream needs a relay, or if the relay could not be started.
  bool start(const line_queue::loss_line& describe_loss, which streams);

  std::array<unique_fd, 2> originals_;  ///< Holds the original stdout and stderr, if they are relayed.
  shared_state* shared_ = nullptr;
  pid_t pid_ = 0;
};

}  // namespace bulwark::cluster

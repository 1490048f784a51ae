// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <climits>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/cluster/port_locker.hpp"

namespace bulwark::cluster {

/// The exit reason that a process reports to its launcher.
struct last_words {
  std::string reason;       ///< This is a clause without a full stop.
  bool is_lasting = false;  ///< A restart cannot succeed until the cause is fixed.
};

std::string to_json_text(const last_words& words);
/// Parses the result of to_json_text(). Any other text is taken as the reason itself.
last_words parse_last_words(std::string_view text);

/// Connects a node to the launcher that started it, through two pipes. The node writes its exit reason to the
/// first. The second is a lifeline: when the launcher exits for any reason, the pipe closes and the kernel
/// kills the node, whichever user it runs as. An environment variable names the descriptors of both pipes and
/// of a port_locker.
///
/// Each process has one instance. It is thread-safe, provided that of_process() is first called while the
/// process is still single-threaded.
class launcher_link {
 public:
  static constexpr std::string_view name{"BULWARK_LAUNCHER="};
  /// A node that cannot become ready yet prints this prefix and the reason on its standard output.
  static constexpr std::string_view waits{"waits: "};
  /// This line starts the launcher's start deadline again, for a part that has a time limit of its own.
  static constexpr std::string_view needs_time{"needs more time to start"};
  static constexpr std::size_t words_bytes_max = PIPE_BUF;  ///< A write of this size is atomic.

  /// Returns the environment entry for a child. `descriptors` lists the exit reason pipe, the lifeline and
  /// optionally the descriptors of a port_locker.
  static std::string variable(const std::vector<int>& descriptors);

  /// Returns the instance. The first call takes over the descriptors, so that child processes do not inherit
  /// them, and kills this process if its launcher has already exited.
  static launcher_link& of_process();

  [[nodiscard]] bool exists() const { return reason_fd_ >= 0; }

  [[nodiscard]] const std::optional<port_locker>& locker() const { return locker_; }

  /// Reports the exit reason without blocking. Only the first call counts, because later errors are
  /// consequences of the first.
  void leave(const last_words& words);

 private:
  launcher_link();

  std::atomic<int> reason_fd_ = -1;
  std::optional<port_locker> locker_;
};

}  // namespace bulwark::cluster

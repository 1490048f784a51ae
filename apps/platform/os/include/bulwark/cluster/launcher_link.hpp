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

/// Why a process ends, for whoever started it.
struct last_words {
  std::string reason;       ///< a clause without a full stop
  bool is_lasting = false;  ///< starting it again cannot help until somebody has changed something
};

std::string to_json_text(const last_words& words);
/// Reads what to_json_text() made. Text of another kind is the reason itself.
last_words parse_last_words(std::string_view text);

/// What a node that was started by a launcher has of it: a pipe for its last words, and another one by whose
/// end the kernel kills it when the launcher is gone, however that came about and whoever the node runs as.
/// The launcher passes both on, and a port_locker, by an environment variable.
///
/// There is one in each process. For any thread, once of_process() was called while there was one.
class launcher_link {
 public:
  static constexpr std::string_view name{"BULWARK_LAUNCHER="};
  /// Begins a line on the standard output of a node that cannot get ready yet; the reason follows.
  static constexpr std::string_view waits{"waits: "};
  static constexpr std::size_t words_bytes_max = PIPE_BUF;  ///< are written as one

  /// The variable with its value, for a child that inherits these: words, life, and those of a locker.
  static std::string variable(const std::vector<int>& descriptors);

  /// Takes it over at the first call: children of this process do not inherit it. Ends the process if its
  /// launcher is gone already.
  static launcher_link& of_process();

  [[nodiscard]] bool exists() const { return words_ >= 0; }

  [[nodiscard]] const std::optional<port_locker>& locker() const { return locker_; }

  /// Never waits. Only the first ones count, as what follows is their consequence.
  void leave(const last_words& words);

 private:
  launcher_link();

  std::atomic<int> words_ = -1;
  std::optional<port_locker> locker_;
};

}  // namespace bulwark::cluster

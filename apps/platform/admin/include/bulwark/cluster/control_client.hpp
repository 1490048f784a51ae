// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <filesystem>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::cluster {

class cluster_contact;

/// A request for the control socket (`control.sock`) in a directory: one JSON object, without the line's end.
struct control_question {
  std::filesystem::path directory;
  std::string request;
  std::shared_ptr<cluster_contact> contact{};  ///< if set it goes there instead, for this node
  std::string node{};
};

/// The answer's line, or why there is none.
struct control_answer {
  enum class outcome {
    answered,
    absent,  ///< nobody listens there
    silent,  ///< somebody is there, and did not answer in time
    broken,  ///< the connection ended early, or the answer was too long
  };
  outcome how = outcome::absent;
  std::string line;
  std::string error;  ///< text for the user, unless answered

  bool ok() const noexcept { return how == outcome::answered; }
};

/// Asks all at once and returns the answers in the order of the questions, after at most `timeout`.
/// Opens the sockets through /proc/self/fd, so paths may be longer than a socket address. Thread-safe.
std::vector<control_answer> ask_all(std::span<const control_question> questions,
                                    std::chrono::milliseconds timeout);

control_answer ask(const control_question& question, std::chrono::milliseconds timeout);

/// The process that listens on the control socket in the directory, as a pidfd; empty if there is none, or if
/// it does not take a connection at once.
unique_fd listener_in(const std::filesystem::path& directory);
/// Waits for the end of a process that listener_in() gave; true at once if that is empty.
bool await_end(const unique_fd& process, std::chrono::milliseconds limit);

}  // namespace bulwark::cluster

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/disk_history.hpp"

namespace bulwark::consensus {

/// The reason for rejecting a process as a peer.
enum class identity_fault : std::uint8_t { none, malformed, other_architecture, outdated_disk, duplicate };

struct identity_verdict {
  identity_fault fault = identity_fault::none;
  /// This node must give its disk a new ID before it exchanges any packet with the peer.
  bool is_own_disk_outdated = false;
  /// Two processes have just been found to run as that peer.
  bool has_found_duplicate = false;
  bool has_memory_changed = false;
  std::string peer_architecture{};
};

/// Detects outdated copies of disks, and two processes with one identity, from the statements that the ends
/// of a link exchange. See docs/protocol.md#copied-disks. It is not thread-safe.
class identity_check {
 public:
  /// `process` differs for each process and is not 0. An empty `architecture` fits any other.
  identity_check(std::uint64_t process, std::string architecture, disk_memory memory, instant now)
      : process_{process},
        architecture_{std::move(architecture)},
        started_{now},
        memory_{std::move(memory)} {}

  [[nodiscard]] std::string statement_for(node_id peer, disk_id own_disk, instant now) const;
  /// `is_alive`: the peer made the statement in the current session, so it was running after that began.
  identity_verdict check(node_id peer, std::string_view statement, bool is_alive, disk_id own_disk,
                         instant now);

  [[nodiscard]] const disk_memory& memory() const { return memory_; }
  /// The history must be durable already. Otherwise a crash would look like a rollback to the peers.
  void set_history(disk_history history) { memory_.own = std::move(history); }

  /// A peer has seen another process with this identity, which continues. This one is refused from now on.
  [[nodiscard]] bool is_duplicate() const { return is_duplicate_; }

 private:
  struct seen_process {
    std::uint64_t process = 0;
    instant started{};
    bool is_duplicate = false;
  };

  /// Records that the process is running, and returns whether this reveals a duplicate.
  bool note_alive(node_id peer, seen_process current);
  [[nodiscard]] std::vector<std::uint64_t> duplicates_of(node_id peer) const;

  std::uint64_t process_;
  std::string architecture_;
  instant started_;
  disk_memory memory_;
  std::map<node_id, std::vector<seen_process>> processes_;  ///< The most recently seen is last.
  bool is_duplicate_ = false;
};

}  // namespace bulwark::consensus

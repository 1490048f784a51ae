// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "bulwark/supervision/core/service_fences.hpp"

namespace bulwark {

/// Tracks the services that a node exports to other nodes. Each is wrapped in a fence, which closes when
/// service_fences decides so. A closed fence is kept for a while, so that late senders get an error. The
/// table outlives the services actor and is thread-safe.
class export_table {
 public:
  /// At most `fenced_max` closed fences are kept. Beyond that, the oldest is terminated.
  export_table(caf::actor_system& system, duration serve_on, std::size_t fenced_max)
      : system_{system}, fenced_max_{fenced_max}, core_{serve_on} {}

  /// Returns the fence through which other nodes reach the service. Returns null if this incarnation is over,
  /// or after close(). The caller must report the fence's exit to ended().
  caf::actor show(const std::string& name, const caf::actor& service, const node_life& self,
                  const membership_group* group, instant now);
  /// Records which actor now serves the name. A null handle means that none does.
  void serves(const std::string& name, const caf::actor& service, instant now);
  /// Re-evaluates the fences after the group has changed or time has passed.
  void look(const node_life& self, const membership_group* group, instant now);
  /// Reports that a monitored actor has exited.
  void ended(const caf::actor_addr& actor);
  /// Closes all fences of the service with this name.
  void fence_off_all(const std::string& name);
  /// Terminates all fences.
  void close();

  /// Returns the open fences.
  [[nodiscard]] std::vector<caf::actor> all() const;
  /// Returns the number of messages that closed fences have rejected.
  [[nodiscard]] std::uint64_t refused() const;

 private:
  struct exported {
    std::string name;
    caf::actor fence;
    node_life life;
  };
  using by_number = std::map<std::uint64_t, exported>;

  // These two functions require the lock.
  exported take(by_number::iterator position);
  std::vector<fencing::effect> step(const fencing::event& event, instant now, const node_life& self = {},
                                    const membership_group* group = nullptr);
  /// Closes a fence and returns its entry. The entry is empty if no open fence has this number.
  exported fence_off(std::uint64_t number);

  caf::actor_system& system_;
  const std::size_t fenced_max_;
  /// Fences are closed, terminated and released outside this lock, because that may run arbitrary code.
  mutable std::mutex mutex_;
  service_fences core_;
  bool closed_ = false;
  by_number open_;                    ///< This includes every fence that the core knows.
  std::deque<caf::actor> fenced_;     ///< The oldest closed fence comes first.
  std::uint64_t refused_before_ = 0;  ///< This counts the rejections of fences that were removed.
};

}  // namespace bulwark

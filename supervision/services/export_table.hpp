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

/// What a node has shown to others: a fence before each service, which goes up when service_fences says so.
/// Such a fence stays for a while, so that who comes late is told. Outlives the services actor. Thread-safe.
class export_table {
 public:
  /// `fenced_max`: fences that stay when they are up; beyond, the oldest ends.
  export_table(caf::actor_system& system, duration serve_on, std::size_t fenced_max)
      : system_{system}, fenced_max_{fenced_max}, core_{serve_on} {}

  /// What another node gets to see of the service; null if this life is over, or after close(). Its end is to
  /// be told.
  caf::actor show(const std::string& name, const caf::actor& service, const node_life& self,
                  const membership_group* group, instant now);
  /// This one serves under the name from now on; null: none.
  void serves(const std::string& name, const caf::actor& service, instant now);
  /// The group, or time, may have moved on.
  void look(const node_life& self, const membership_group* group, instant now);
  /// An actor that is monitored has ended.
  void ended(const caf::actor_addr& who);
  /// Nothing passes any more to what serves under the name.
  void fence_off_all(const std::string& name);
  /// Ends all fences.
  void close();

  /// The fences that let pass.
  [[nodiscard]] std::vector<caf::actor> all() const;
  /// Messages that came for what was fenced off.
  [[nodiscard]] std::uint64_t refused() const;

 private:
  struct exported {
    std::string name;
    caf::actor fence;
    node_life life;
  };
  using by_number = std::map<std::uint64_t, exported>;

  // These two under the lock.
  exported take(by_number::iterator which);
  std::vector<fencing::effect> step(const fencing::event& what, instant now, const node_life& self = {},
                                    const membership_group* group = nullptr);
  /// What it stood before; empty if no such fence lets pass.
  exported fence_off(std::uint64_t number);

  caf::actor_system& system_;
  const std::size_t fenced_max_;
  mutable std::mutex mutex_;  ///< fences go up, end and are released without it: that may run anybody's code
  service_fences core_;
  bool closed_ = false;
  by_number open_;                    ///< all that the core knows are among them
  std::deque<caf::actor> fenced_;     ///< the oldest first
  std::uint64_t refused_before_ = 0;  ///< by those that are gone
};

}  // namespace bulwark

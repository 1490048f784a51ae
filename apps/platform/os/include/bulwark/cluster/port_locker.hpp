// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <vector>

#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::cluster {

/// Keeps the client port of a node open from one of its processes to the next, so that clients who connect
/// during a planned restart wait and are not refused. It is a pair of Unix sockets that the launcher and each
/// of these processes have: a listening socket that is on its way between the two stays open.
///
/// Nothing waits. Thread-safe.
class port_locker {
 public:
  /// A new one. Throws std::system_error.
  port_locker();
  /// Takes over the descriptors() that the launcher has passed on.
  explicit port_locker(std::array<int, 2> inherited);

  [[nodiscard]] std::array<int, 2> descriptors() const { return {in_.get(), out_.get()}; }
  /// Gets readable when sockets are deposited.
  [[nodiscard]] int filled() const { return out_.get(); }

  // By the launcher:
  /// A successor will come.
  void ask_for_port() const;
  /// Takes that back, and closes what was deposited. False if there was nothing.
  bool clear() const;

  // By a node:
  /// Does nothing unless the launcher has asked. The caller still closes its descriptors.
  void deposit(const std::vector<int>& sockets) const;
  /// What was deposited, if anything; the caller closes it.
  [[nodiscard]] std::vector<int> take() const;

 private:
  [[nodiscard]] bool take_requests() const;

  unique_fd in_;   ///< sockets go in here, and requests come out
  unique_fd out_;  ///< the other way round
};

}  // namespace bulwark::cluster

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <vector>

#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::cluster {

/// Keeps a node's client port open across a planned restart, so that connecting clients wait instead of being
/// refused. The launcher and the node's processes share a pair of Unix sockets. A listening socket that has
/// been sent through the pair stays open until it is received.
///
/// No function blocks. Thread-safe.
class port_locker {
 public:
  /// Creates the socket pair. Throws std::system_error.
  port_locker();
  /// Takes over the descriptors() that the launcher has passed on.
  explicit port_locker(std::array<int, 2> inherited);

  [[nodiscard]] std::array<int, 2> descriptors() const { return {in_.get(), out_.get()}; }
  /// Returns a descriptor that becomes readable when sockets are deposited.
  [[nodiscard]] int filled() const { return out_.get(); }

  // The launcher calls these functions.
  /// Asks the node to deposit its sockets, because another process will succeed it.
  void ask_for_port() const;
  /// Withdraws the request and closes the deposited sockets. Returns false if there were none.
  bool clear() const;

  // A node calls these functions.
  /// Does nothing unless the launcher has asked. The caller still closes its descriptors.
  void deposit(const std::vector<int>& sockets) const;
  /// Returns the deposited sockets, if any. The caller must close them.
  [[nodiscard]] std::vector<int> take() const;

 private:
  [[nodiscard]] bool take_requests() const;

  unique_fd in_;   ///< This end sends sockets and receives requests.
  unique_fd out_;  ///< This end receives sockets and sends requests.
};

}  // namespace bulwark::cluster

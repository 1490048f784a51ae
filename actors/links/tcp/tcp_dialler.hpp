// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <thread>

#include "bulwark/actors/core/time.hpp"
#include "tcp_dial.hpp"
#include "tcp_lookups.hpp"

namespace bulwark {

struct tcp_dialler_options {
  duration connect_timeout = std::chrono::milliseconds{500};  ///< for each address of a host
  /// For a name. The look-up goes on, and its result is there for the next dial.
  duration lookup_timeout = std::chrono::seconds{3};
  tcp_lookups* lookups = &process_lookups();  ///< outlives the dialler
};

/// Opens TCP connections, all that are asked for at the same time, in a thread of its own: neither a peer nor
/// a name server that does not answer keeps the other dials waiting. Names are looked up for each dial.
///
/// Bounds: those of its user; a connector has one dial under way for each peer
/// Thread-safe. Callbacks run in the thread of this object and must be quick.
class tcp_dialler {
 public:
  using taker = std::function<void(dialled)>;

  /// Throws std::system_error.
  explicit tcp_dialler(tcp_dialler_options options);
  /// Ends all dials that are under way; their callbacks are dropped.
  ~tcp_dialler();
  tcp_dialler(const tcp_dialler&) = delete;
  tcp_dialler& operator=(const tcp_dialler&) = delete;

  /// Begins with the address of the host that has the number `first`, modulo their count. The callback is
  /// called once.
  void dial(peer_address where, std::size_t first, taker done);

 private:
  struct state;

  std::shared_ptr<state> state_;
  std::thread thread_;
};

}  // namespace bulwark

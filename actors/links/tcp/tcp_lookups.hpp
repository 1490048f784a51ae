// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "tcp_addresses.hpp"

namespace bulwark {

/// Looks names up beside each other. The system's own function blocks until the name servers have answered or
/// been given up, and cannot be told to end: each look-up has a thread of its own, which nobody waits for.
///
/// Bounds: `threads_max` at a time, those included that nobody waits for any more; one for each name, which
/// all
///         share who ask for it meanwhile. Further names wait for a thread.
/// Thread-safe. Callbacks run in the threads of the look-ups and must be quick.
class tcp_lookups {
 public:
  using answer = std::function<void(const host_addresses&)>;
  using asker = std::function<host_addresses(const std::string& host)>;

  explicit tcp_lookups(std::size_t threads_max = 64, asker ask = look_up);

  /// The callback is called once, unless `wanted` has ended by then.
  void find(const std::string& host, std::weak_ptr<void> wanted, answer done);

 private:
  struct state;

  std::shared_ptr<state> state_;
};

/// Those of this process: its name servers are the same for all that runs in it.
tcp_lookups& process_lookups();

}  // namespace bulwark

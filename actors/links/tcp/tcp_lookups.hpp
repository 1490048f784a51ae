// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "tcp_addresses.hpp"

namespace bulwark {

/// Resolves host names concurrently. The system resolver blocks until the name servers respond or time out,
/// and cannot be cancelled, so each lookup runs in a detached thread.
///
/// At most `threads_max` lookups run at a time, including abandoned ones, and further names are queued.
/// Concurrent requests for the same name share one lookup. The class is thread-safe. Callbacks run in the
/// lookup threads and must return quickly.
class tcp_lookups {
 public:
  using callback = std::function<void(const host_addresses&)>;
  using resolver = std::function<host_addresses(const std::string& host)>;

  explicit tcp_lookups(std::size_t threads_max = 64, resolver resolve = look_up);

  /// The callback is called once, unless `requester` has expired by then.
  void find(const std::string& host, std::weak_ptr<void> requester, callback on_resolved);

 private:
  struct state;

  std::shared_ptr<state> state_;
};

/// Returns the process-wide instance. All nodes in a process use the same name servers.
tcp_lookups& process_lookups();

}  // namespace bulwark

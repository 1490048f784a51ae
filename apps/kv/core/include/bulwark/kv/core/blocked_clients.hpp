// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace bulwark::kv {

/// A database and a key in it.
using database_key = std::pair<std::uint8_t, std::string>;

/// The changes of one log entry that may end the wait of a blocking command.
struct ready_keys {
  std::vector<database_key> keys{};
  bool includes_all = false;
};

/// Decides which blocked clients of one node repeat their command when a key changes. It is neither
/// replicated nor thread-safe.
///
/// Clients that compete for the same elements form a queue. Only its first client is woken. That client
/// either finds nothing, or wakes the next when it leaves. A client is added before its first attempt, so it
/// cannot miss a change.
class blocked_clients {
 public:
  /// A later enumerator takes precedence.
  enum class signal : std::uint8_t { none, retry, time_out, fail };

  void add(std::uint64_t client, std::vector<database_key> keys, std::string queue);
  void remove(std::uint64_t client);
  /// Records that an attempt of the client has found nothing.
  void park(std::uint64_t client);
  [[nodiscard]] signal take_signal(std::uint64_t client);

  void wake(const ready_keys& changed);
  /// Implements CLIENT UNBLOCK. Returns false if the client is not blocked.
  bool interrupt(std::uint64_t client, signal reason);
  /// Returns the clients that have received a signal since the last call.
  [[nodiscard]] std::vector<std::uint64_t> take_signalled() { return std::exchange(signalled_, {}); }

  /// These two include only clients that have been parked.
  [[nodiscard]] std::size_t count() const;
  [[nodiscard]] bool contains(std::uint64_t client) const;

 private:
  struct waiter {
    std::vector<database_key> keys;
    std::string queue;
    std::uint64_t arrival = 0;
    signal pending = signal::none;
    bool was_parked = false;
    bool was_woken = false;  ///< No attempt since then has shown that nothing is left for the others.
  };
  using clients_by_arrival = std::map<std::uint64_t, std::uint64_t>;

  void wake_first(const clients_by_arrival& queue);

  std::unordered_map<std::uint64_t, waiter> waiters_;
  std::map<database_key, std::map<std::string, clients_by_arrival>> queues_;
  std::uint64_t arrivals_ = 0;
  std::vector<std::uint64_t> signalled_;
};

}  // namespace bulwark::kv

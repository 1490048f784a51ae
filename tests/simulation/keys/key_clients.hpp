// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "key_world.hpp"

namespace bulwark::consensus::keys::simulation {

/// Sends a random mix of reads, writes, idempotent calls and transactions, and tells the model what to
/// expect.
class key_clients {
 public:
  key_clients(key_world& world, std::vector<std::string> keys) : world_{world}, keys_{std::move(keys)} {}

  void start_operation();

 private:
  struct participant {
    std::string key;
    handler_script script;
    key_log shown{};
  };
  struct running_attempt {
    attempt_id id;
    std::vector<participant> keys;
    std::size_t steps_done = 0;
    std::vector<commit_offer> offers{};
  };

  [[nodiscard]] const std::string& any_key() { return keys_[world_.random.below(keys_.size())]; }
  [[nodiscard]] handler_script new_write(const std::string& key);
  void call_until_answered(const std::string& key, const handler_script& script);
  /// Locks all keys, calls them, and prepares them.
  void take_step(const running_attempt& attempt);
  /// Collects the offers of the keys from `index` on, and commits them in one phase.
  void collect_offers(const running_attempt& attempt, std::size_t index);
  void commit(const running_attempt& attempt);
  void finish(const running_attempt& attempt, bool is_prepared);

  key_world& world_;
  const std::vector<std::string> keys_;
  std::uint64_t last_number_ = 0;
};

}  // namespace bulwark::consensus::keys::simulation

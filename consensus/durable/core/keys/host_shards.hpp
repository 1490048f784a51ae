// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <optional>
#include <unordered_map>
#include <vector>

#include "key_activation.hpp"

namespace bulwark::consensus::keys {

/// Knows who has each shard, and owns the active keys of those that this host has.
///
///     served --begin_release()--> releasing --its last key is removed--> vacant --fill(), settle()--> gone
///
/// Invariant: A shard is given up only while none of its keys is active.
class host_shards {
 public:
  /// Forgets all grants. The host now has this ID in the table. @pre No key is active.
  void reset(std::uint64_t host);

  [[nodiscard]] std::uint64_t host() const { return host_; }
  [[nodiscard]] const std::vector<grant>& grants() const { return grants_; }
  /// Returns the version of the grants, or 0 before the first view.
  [[nodiscard]] std::uint64_t version() const { return version_; }
  [[nodiscard]] bool owns(std::uint32_t shard) const { return grants_[shard].host == host_; }
  [[nodiscard]] bool serves(std::uint32_t shard) const { return owns(shard) && !releasing_since(shard); }
  [[nodiscard]] std::size_t owned_count() const;

  [[nodiscard]] key_activation* find(const std::string& key);
  /// Returns the key's activation, and whether it is new. Its address does not change.
  std::pair<key_activation&, bool> activate(const std::string& key);
  void remove(const key_activation& activation);
  [[nodiscard]] std::vector<key_activation*> keys_in(std::uint32_t shard);

  void begin_release(std::uint32_t shard, instant now) { shards_[shard].releasing_since = now; }
  /// Some keys of the shard may have been removed already, so it counts as newly served.
  void end_release(std::uint32_t shard);
  /// From now on, a shard stays closed after it is given up.
  void leave() { is_leaving_ = true; }
  [[nodiscard]] const std::optional<instant>& releasing_since(std::uint32_t shard) const {
    return shards_[shard].releasing_since;
  }
  [[nodiscard]] std::vector<std::uint32_t> ready_to_give_up() const;
  [[nodiscard]] bool is_ready_to_leave() const;
  /// Returns whether the exchange in flight gives up all that the host has.
  [[nodiscard]] bool is_giving_up_all() const { return given_up_.size() == owned_count(); }

  void fill(exchange& command);
  void settle(view& reply);

  /// Returns the shards that the host has begun to serve since the last call.
  [[nodiscard]] migration::shard_mask take_newly_served();
  void count_all_as_newly_served();

 private:
  struct local_shard {
    [[nodiscard]] bool is_vacant() const { return releasing_since && keys.empty(); }

    std::unordered_map<std::string, key_activation> keys;
    std::optional<instant> releasing_since;
    std::uint64_t served_token = 0;
  };

  std::uint64_t host_ = 0;
  std::uint64_t version_ = 0;
  std::vector<grant> grants_;
  std::array<local_shard, shard_count> shards_;
  std::vector<std::uint32_t> given_up_;
  bool is_leaving_ = false;
};

}  // namespace bulwark::consensus::keys

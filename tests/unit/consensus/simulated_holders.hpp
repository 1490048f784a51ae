// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/consensus/core/lease_table.hpp"

/// The simulations of the job table and of the key table share these helpers.
namespace bulwark::consensus::simulated {

/// The reference model of the lease table.
struct lease_model {
  exchange_is admit(const holder& sender) {
    if (sender.id == 0) return exchange_is::outdated;
    const auto known = std::ranges::find(holders, sender.id, &holder::id);
    if (known == holders.end()) {
      if (sender.turn != 1) return exchange_is::outdated;
      holders.push_back(sender);
      std::ranges::sort(holders, {}, &holder::id);
      return exchange_is::fresh;
    }
    if (sender.turn == known->turn) return exchange_is::repeated;
    if (sender.turn != known->turn + 1) return exchange_is::outdated;
    *known = sender;
    return exchange_is::fresh;
  }

  bool evict(const holder& suspect) { return std::erase(holders, suspect) > 0; }

  std::vector<holder> holders;  ///< sorted by id
};

/// The lease holders of three nodes. They restart at random, and suspect each other rightly and wrongly.
class random_holders {
 public:
  explicit random_holders(random_stream& random) : random_{random} {}

  /// Returns the sender of a new exchange. Now and then its id or sequence number is invalid.
  holder next_sender() {
    auto& sender = current_[random_.below(current_.size())];
    if (random_.below(40) == 0) restart(sender.id);
    switch (random_.below(90)) {
      case 0: return {0, sender.node, 1};
      case 1: return {sender.id, sender.node, 0};
      case 2: return {sender.id, sender.node, sender.turn + 2};
      default: ++sender.turn; return sender;
    }
  }

  void restart(std::uint64_t id) {
    for (auto& candidate : current_)
      if (candidate.id == id) candidate = {++last_id_, candidate.node, 0};
  }

  /// Returns holders whose lease seems to have expired. Some of them have renewed it since.
  std::vector<holder> suspects(const lease_model& leases) {
    std::vector<holder> found;
    for (auto suspect : leases.holders) {
      const bool is_alive = std::ranges::count(current_, suspect.id, &holder::id) > 0;
      if (random_.below(is_alive ? 90 : 4) != 0) continue;
      suspect.turn -= random_.below(2);
      found.push_back(suspect);
    }
    return found;
  }

 private:
  random_stream& random_;
  std::vector<holder> current_{{1, 1}, {2, 2}, {3, 3}};
  std::uint64_t last_id_ = 3;
};

/// Keeps a reader of a large_map open across commands, and checks that it sees the map as it was at its
/// start.
template <class Map>
class snapshot_check {
 public:
  /// `describe` turns a value into something that can be compared.
  template <class Describe>
  void step(Map& map, Describe describe) {
    if (!reader_) {
      reader_ = map.begin_read();
      expected_ = map;
      return;
    }
    const bool has_more = reader_->step([&](const auto& key, const auto& value) {
      ASSERT_FALSE(expected_.empty());
      EXPECT_EQ(key, expected_.begin()->first);
      EXPECT_EQ(describe(value), describe(expected_.begin()->second));
      expected_.erase(expected_.begin());
    });
    if (has_more) return;
    EXPECT_TRUE(expected_.empty());
    reader_.reset();
  }

 private:
  std::shared_ptr<typename Map::reader> reader_;
  Map expected_;
};

/// Picks one of the last eight elements, as a network that duplicates and reorders messages would.
template <class T>
T pick_recent(const std::vector<T>& elements, random_stream& random) {
  return elements[elements.size() - 1 - random.below(std::min<std::size_t>(elements.size(), 8))];
}

}  // namespace bulwark::consensus::simulated

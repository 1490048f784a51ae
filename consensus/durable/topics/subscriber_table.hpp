// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/fwd.hpp>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "bulwark/consensus/core/topic_receiver.hpp"

namespace bulwark::consensus::topics {

/// Holds the subscriptions of one node, which outlive restarts of its broker. Any thread may call add() and
/// remove(), even from within a subscriber. All else is for the broker.
class subscriber_table {
 public:
  struct subscriber {
    std::function<bool(const caf::message&)> offer;  ///< See topic::listen().
    std::function<bool()> is_gone;
  };

  /// Does nothing if `owner` has already subscribed. Throws std::length_error if the table is full.
  void add(const std::string& topic_name, const void* owner, const subscriber& added);
  /// Waits if the subscriber is being called in another thread. It is never called again.
  void remove(const std::string& topic_name, const void* owner);

  /// Calls `decode` only if the topic has subscribers.
  void deliver(const std::string& topic_name, const std::function<caf::message()>& decode);
  /// Tells all subscribers that they may have missed messages.
  void report_gap();
  /// Repeats the notices that found no room, and removes some subscribers that are gone.
  void tick();

  topic_receiver receiver;  ///< It knows what these subscribers have already received.

 private:
  using subscription = std::pair<std::string, std::uint64_t>;  ///< The number makes the order deterministic.
  struct entry;
  using entry_ptr = std::shared_ptr<entry>;

  /// Copies entries from `first` on, so that they can be called without the table's lock.
  [[nodiscard]] std::vector<entry_ptr> select(const subscription& first, bool is_one_topic,
                                              std::size_t count_max = SIZE_MAX);

  std::mutex mutex_;
  std::map<subscription, entry_ptr> entries_;
  std::map<std::pair<std::string, const void*>, std::uint64_t> numbers_;
  std::uint64_t last_number_ = 0;
  std::map<subscription, entry_ptr> owed_notices_;
  subscription swept_until_;
};

}  // namespace bulwark::consensus::topics

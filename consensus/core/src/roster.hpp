// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "bulwark/consensus/core/configuration.hpp"
#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/replica_options.hpp"

namespace bulwark::consensus {

/// Some of the nodes that a replica knows, by their index in `roster`.
class node_set {
 public:
  static constexpr std::size_t capacity = 64;

  void add(std::size_t index) { bits_ |= std::uint64_t{1} << index; }
  void remove(std::size_t index) { bits_ &= ~(std::uint64_t{1} << index); }
  void clear() { bits_ = 0; }
  [[nodiscard]] bool has(std::size_t index) const { return (bits_ >> index & 1) != 0; }
  [[nodiscard]] std::size_t size() const { return static_cast<std::size_t>(std::popcount(bits_)); }
  /// How many are in both.
  [[nodiscard]] std::size_t common(const node_set& other) const {
    return static_cast<std::size_t>(std::popcount(bits_ & other.bits_));
  }

 private:
  std::uint64_t bits_ = 0;
};

/// Every node that a replica knows, itself included: the voters and learners of its group, by the
/// configuration in force as far as it knows, and outsiders that spoke to it, which may know more of the
/// group than it does. Each has an index, which stays the same until forgotten.
class roster {
 public:
  /// By configurations older than `no_vote_up_to`, self has no vote: see lost_word.
  roster(configuration first, node_id self, slot no_vote_up_to = {}, const own_disk& disk = {});

  /// Of all that are known; indices are below it.
  [[nodiscard]] std::size_t size() const { return nodes_.size(); }
  [[nodiscard]] std::size_t self() const { return self_; }
  [[nodiscard]] node_id at(std::size_t index) const { return nodes_[index]; }
  [[nodiscard]] std::optional<std::size_t> index_of(node_id node) const;

  [[nodiscard]] const configuration& current() const { return current_; }
  [[nodiscard]] bool is_voter(std::size_t index) const { return voting_.has(index); }
  /// What it knows of the group may be from before self lost its word, or the group votes with another disk
  /// of self.
  [[nodiscard]] bool withholds_vote() const { return current_.at < no_vote_up_to_ || is_mute(); }
  /// Self has a vote by the configuration in force, and may not give it with this disk.
  [[nodiscard]] bool is_mute() const;
  /// The own disk is sound from now on.
  void trust_disk();
  /// The own disk counts as another one from now on.
  void renumber_disk(disk_id disk);
  [[nodiscard]] bool trusts_disk() const { return disk_is_sound_; }
  /// A message that asks for the word of self with this disk (none: that with which the group began) asks the
  /// own one.
  [[nodiscard]] bool is_own_disk(disk_id asked) const {
    return asked == disk_id::none ? disk_is_sound_ : asked == disk_;
  }
  /// The disk that a node has to vote with; none: that with which the group began.
  [[nodiscard]] disk_id disk_of(std::size_t index) const {
    const auto* found = current_.find(nodes_[index]);
    return found ? found->disk : disk_id::none;
  }
  /// It votes or learns.
  [[nodiscard]] bool is_member(std::size_t index) const { return members_.has(index); }
  [[nodiscard]] bool is_peer(std::size_t index) const { return index != self_ && is_member(index); }
  [[nodiscard]] std::size_t voters() const { return voting_.size(); }
  /// Who accepted: they choose. Who confirmed: no election happened without them. Only voters count, as
  /// below.
  [[nodiscard]] bool may_choose(const node_set& some) const {
    return some.common(voting_) >= current_.accept_votes();
  }
  /// Who promised: a leader knows all that was chosen.
  [[nodiscard]] bool may_elect(const node_set& some) const {
    return some.common(voting_) >= current_.prepare_votes();
  }
  /// With these a group can go on, whatever is to be done.
  [[nodiscard]] bool is_quorum(const node_set& some) const { return may_choose(some) && may_elect(some); }

  /// Takes an outsider in. None if there is no room for one more.
  std::optional<std::size_t> admit(node_id node);
  /// Takes an outsider in, for whom another is forgotten: what is known about that index must be forgotten
  /// too.
  /// @pre admit(node) found no room
  std::size_t admit_instead(node_id node);
  /// Another configuration is in force. Where there is no room for all its nodes, outsiders are forgotten:
  /// what is known about those indices must be forgotten too, before they mean somebody else.
  std::vector<std::size_t> adopt(configuration next);

 private:
  [[nodiscard]] std::size_t make_room(std::vector<std::size_t>& forgotten, const configuration& next);
  void count_votes();

  configuration current_;
  std::vector<node_id> nodes_;  ///< by index
  std::size_t self_ = 0;
  std::size_t last_replaced_ = 0;  ///< by an outsider: the next is another, so that several may be heard
  slot no_vote_up_to_;
  disk_id disk_;
  bool disk_is_sound_;
  node_set voting_;
  node_set members_;
};

}  // namespace bulwark::consensus

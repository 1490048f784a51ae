// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/messages.hpp"
#include "bulwark/consensus/core/replica.hpp"
#include "output.hpp"
#include "roster.hpp"

namespace bulwark::consensus {

/// Determines whether a node with an empty disk is new or has lost its promises and votes, and answers the
/// same question for its peers. See docs/protocol.md#disks.
///
/// Rule:   A group starts with one disk for each voter. A fresh disk is admitted (disk_standing::sound) once
///         every other voter has durably recorded it and this node has recorded the disks of all others. A
///         node records one disk for each peer, permanently, and only while it has none of the group's
///         history. A node's second disk is therefore distinguished from its first as long as one of the
///         other initial disks survives. A node that is not approved as new announces its disk to the leader,
///         which replaces the previous disk with it; see reconfiguration.
/// Bounds: It keeps one disk for each configured node, and the last announcement of each known node.
///
///   fresh --all others approved--> admitted
///     '--another disk is recorded, or others lead without it--> waits for a configuration with its disk
class disks {
 public:
  disks(const replica_options& options, roster& group, output& out);

  /// Called once per interval. `leader` owns the ballot that this node follows, if there is one. The log is
  /// chosen up to `chosen`.
  void on_interval(node_id leader, slot chosen, instant now);
  /// Each beat states whether its sender supports the disk messages.
  void on_beat(std::size_t from, bool supports_disks, slot chosen);
  /// `has_no_history` means that this node has not promised, accepted or learned anything.
  void on_shown(std::size_t from, const disk_shown& content, bool has_no_history, instant now);
  void on_known(std::size_t from, const disk_known& content, bool has_no_history);
  void on_noted(const disk_noted& content);
  void on_sound_noted() { is_noted_ = true; }

  /// Returns whether the approval of all voters is durable, but the roster does not trust the disk yet.
  [[nodiscard]] bool is_to_be_trusted() const { return is_noted_ && !roster_.trusts_disk(); }
  /// Returns whether this may still be a new node of a new group. Until that is settled it must not learn
  /// chosen values, because a node with history can no longer approve the disks of its peers.
  [[nodiscard]] bool holds_back(instant now) const { return is_founding() && !has_given_up(now); }
  [[nodiscard]] disk_vote vote(instant now) const;
  [[nodiscard]] std::vector<node_id> awaited() const;

  /// Returns the node's announcement from the last two intervals, or null.
  [[nodiscard]] const disk_shown* shown_by(std::size_t index, instant now) const;
  /// Returns true once a beat has shown whether the node supports the disk messages, and always if this node
  /// has no disk ID.
  [[nodiscard]] bool is_support_known(std::size_t index) const;
  /// Returns whether the node supports the disk messages.
  [[nodiscard]] bool understands(std::size_t index) const { return supporting_.has(index); }
  /// Returns whether this repeats the peer's last announcement.
  [[nodiscard]] bool is_known(std::size_t index, const disk_shown& content) const;
  void forget(std::size_t index);

 private:
  struct announcement {
    disk_shown content;
    instant received_at;
  };

  /// Returns whether this node is a configured voter whose fresh disk cannot vote yet.
  [[nodiscard]] bool is_founding() const;
  [[nodiscard]] bool has_given_up(instant now) const;
  void announce(std::size_t to, disk_standing standing, slot chosen);
  void admit_if_approved();

  const replica_options& options_;
  roster& roster_;
  output& out_;
  std::map<node_id, disk_id> initial_disks_;  ///< These disks of peers are durably recorded.
  std::set<node_id> approved_by_;             ///< These peers have approved this node's disk.
  /// These peers have recorded another disk, or know that the group has already started.
  std::set<node_id> refused_by_;
  bool is_noted_ = false;
  std::optional<instant> led_since_;  ///< Other nodes have led the group since then.
  node_set supporting_;
  node_set legacy_;                                 ///< These peers do not support the disk messages.
  node_set pending_approvals_;                      ///< These peers get a reply once their disk is recorded.
  std::vector<std::optional<announcement>> shown_;  ///< It is indexed like the roster.
};

}  // namespace bulwark::consensus

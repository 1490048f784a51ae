// SPDX-License-Identifier: BSD-3-Clause
#include "disks.hpp"

#include <algorithm>

namespace bulwark::consensus {

disks::disks(const replica_options& options, roster& group, output& out)
    : options_{options},
      roster_{group},
      out_{out},
      initial_disks_{options.disk.others},
      shown_(node_set::capacity) {}

bool disks::is_founding() const {
  return options_.disk.standing == disk_standing::fresh && !options_.joins && roster_.is_mute();
}

/// The node gives up founding if a peer has rejected its disk, or if others have led the group for so long
/// that they would have approved the disk by now.
bool disks::has_given_up(instant now) const {
  return !refused_by_.empty() || (led_since_ && now - *led_since_ > options_.interval + options_.timeout);
}

void disks::announce(std::size_t to, disk_standing standing, slot chosen) {
  out_.post(roster_.at(to), disk_shown{options_.disk.id, standing, chosen});
}

void disks::on_interval(node_id leader, slot chosen, instant now) {
  if (options_.disk.id == disk_id::none) return;
  const bool is_led = leader != node_id::none && leader != options_.self;
  if (!is_led) led_since_.reset();
  if (is_led && !led_since_) led_since_ = now;
  if (is_founding()) {
    for (std::size_t i = 0; i < roster_.size(); ++i) {
      const bool asks_for_replacement = has_given_up(now) && roster_.at(i) == leader;
      if (supporting_.has(i) && approved_by_.count(roster_.at(i)) == 0 && !asks_for_replacement)
        announce(i, disk_standing::fresh, chosen);
    }
    admit_if_approved();
    if (!has_given_up(now)) return;
  }
  // A voter need not announce its disk. Other nodes do, because the leader may make them voters.
  const auto index = roster_.index_of(leader);
  if (!is_led || !index || !supporting_.has(*index) || roster_.is_voter(roster_.self())) return;
  const bool is_admitted = roster_.trusts_disk() && !roster_.is_mute();
  announce(*index, is_admitted ? disk_standing::sound : disk_standing::forgot, chosen);
}

void disks::on_beat(std::size_t from, bool supports_disks, slot chosen) {
  if (options_.disk.id == disk_id::none || supporting_.has(from)) return;
  if (!supports_disks) return legacy_.add(from);
  legacy_.remove(from);
  supporting_.add(from);
  if (is_founding() && approved_by_.count(roster_.at(from)) == 0)
    announce(from, disk_standing::fresh, chosen);
}

void disks::on_shown(std::size_t from, const disk_shown& content, bool has_no_history, instant now) {
  if (content.disk == disk_id::none) return;
  shown_[from] = announcement{content, now};
  if (content.standing != disk_standing::fresh) return;
  const auto node = roster_.at(from);
  const auto recorded = initial_disks_.find(node);
  // A node that has yet to join takes no part in approving the initial disks.
  if (options_.joins && has_no_history) return;
  if (recorded == initial_disks_.end() && options_.disk.standing == disk_standing::fresh && has_no_history) {
    pending_approvals_.add(from);
    return out_.emit(note_disk{node, content.disk});
  }
  out_.post(node,
            disk_known{content.disk, recorded != initial_disks_.end() && recorded->second == content.disk,
                       options_.disk.id});
}

void disks::on_noted(const disk_noted& content) {
  initial_disks_.emplace(content.node, content.disk);
  if (const auto index = roster_.index_of(content.node); index && pending_approvals_.has(*index)) {
    pending_approvals_.remove(*index);
    out_.post(content.node, disk_known{content.disk, true, options_.disk.id});
  }
  admit_if_approved();
}

void disks::on_known(std::size_t from, const disk_known& content, bool has_no_history) {
  if (content.disk != options_.disk.id) return;
  const auto node = roster_.at(from);
  if (!content.begins) {
    refused_by_.insert(node);
    return;
  }
  refused_by_.erase(node);
  approved_by_.insert(node);
  // An admitted peer no longer announces its disk, so the disk is recorded from this reply. A node that
  // already has some of the group's history must not do so: it cannot know whether this is the peer's first
  // disk.
  if (is_founding() && has_no_history && initial_disks_.count(node) == 0 && content.own != disk_id::none)
    return out_.emit(note_disk{node, content.own});
  admit_if_approved();
}

void disks::admit_if_approved() {
  if (is_founding() && !is_noted_ && refused_by_.empty() && awaited().empty()) out_.emit(note_sound{});
}

std::vector<node_id> disks::awaited() const {
  std::vector<node_id> missing;
  for (const auto member : options_.members)
    if (member != options_.self && (approved_by_.count(member) == 0 || initial_disks_.count(member) == 0))
      missing.push_back(member);
  return missing;
}

disk_vote disks::vote(instant now) const {
  if (!roster_.is_mute()) return disk_vote::given;
  return holds_back(now) ? disk_vote::founding : disk_vote::lost;
}

const disk_shown* disks::shown_by(std::size_t index, instant now) const {
  const auto& seen = shown_[index];
  return seen && now - seen->received_at <= 2 * options_.interval ? &seen->content : nullptr;
}

bool disks::is_support_known(std::size_t index) const {
  return options_.disk.id == disk_id::none || supporting_.has(index) || legacy_.has(index);
}

bool disks::is_known(std::size_t index, const disk_shown& content) const {
  return shown_[index] && shown_[index]->content == content;
}

void disks::forget(std::size_t index) {
  supporting_.remove(index);
  legacy_.remove(index);
  pending_approvals_.remove(index);
  shown_[index].reset();
}

}  // namespace bulwark::consensus

// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/disk_history.hpp"

#include <algorithm>

namespace bulwark::consensus {
namespace {

constexpr std::uint8_t disk_memory_version = 1;
constexpr std::size_t disks_per_peer_max = 4;
constexpr std::size_t remembered_peers_max = 64;

}  // namespace

void disk_history::advance(std::uint64_t start) {
  const disk_position next{start, position().count + 1};
  if (!starts_.empty() && starts_.back().start == start) starts_.pop_back();
  starts_.push_back(next);
  if (starts_.size() <= starts_max) return;
  forgotten_count_ = starts_.front().count;
  starts_.erase(starts_.begin());
}

disk_position disk_history::position() const { return starts_.empty() ? disk_position{} : starts_.back(); }

bool disk_history::has_passed(const disk_position& position) const {
  const auto found = std::ranges::find(starts_, position.start, &disk_position::start);
  return position.count <= (found == starts_.end() ? forgotten_count_ : found->count);
}

void disk_history::write(wire_writer& out) const {
  out.write(forgotten_count_, static_cast<std::uint32_t>(starts_.size()));
  for (const auto& position : starts_) out.write(position.start, position.count);
}

void disk_history::read(wire_reader& in) {
  in.read(forgotten_count_);
  starts_.resize(in.take_count(2 * sizeof(std::uint64_t)));
  for (auto& position : starts_) in.read(position.start, position.count);
}

void write_sightings(wire_writer& out, const disk_sightings& sightings) {
  out.write(static_cast<std::uint32_t>(sightings.size()));
  for (const auto& [disk, position] : sightings) out.write(disk, position.start, position.count);
}

disk_sightings read_sightings(wire_reader& in) {
  disk_sightings sightings(in.take_count(3 * sizeof(std::uint64_t)));
  for (auto& [disk, position] : sightings) in.read(disk, position.start, position.count);
  return sightings;
}

bool is_outdated(disk_id disk, const disk_history& history, const disk_sightings& sightings) {
  const auto found = std::ranges::find(sightings, disk, &disk_sighting::disk);
  return found != sightings.end() && !history.has_passed(found->position);
}

bool disk_memory::remember(node_id peer, const disk_sighting& sighting) {
  // Node numbers only grow, so the lowest is the most likely to have been retired.
  if (!peers.contains(peer) && peers.size() >= remembered_peers_max) peers.erase(peers.begin());
  auto& sightings = peers[peer];
  if (!sightings.empty() && sightings.back() == sighting) return false;
  std::erase_if(sightings, [&](const disk_sighting& earlier) { return earlier.disk == sighting.disk; });
  if (sightings.size() >= disks_per_peer_max) sightings.erase(sightings.begin());
  sightings.push_back(sighting);
  return true;
}

std::string disk_memory::encode() const {
  std::string encoded;
  wire_writer out{encoded};
  out.write(disk_memory_version);
  own.write(out);
  out.write(static_cast<std::uint32_t>(peers.size()));
  for (const auto& [peer, sightings] : peers) {
    out.write(peer);
    write_sightings(out, sightings);
  }
  return encoded;
}

std::optional<disk_memory> disk_memory::decode(std::string_view encoded) {
  wire_reader in{encoded};
  in.require(in.take<std::uint8_t>() == disk_memory_version);
  disk_memory memory;
  memory.own.read(in);
  for (auto left = in.take_count(2 * sizeof(std::uint32_t)); left > 0; --left) {
    const auto peer = in.take<node_id>();
    memory.peers[peer] = read_sightings(in);
  }
  if (!in.good()) return std::nullopt;
  return memory;
}

}  // namespace bulwark::consensus

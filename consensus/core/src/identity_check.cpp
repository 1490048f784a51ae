// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/identity_check.hpp"

#include <algorithm>
#include <chrono>

namespace bulwark::consensus {
namespace {

constexpr std::size_t seen_processes_max = 16;
/// Start times are estimated from delayed messages. A smaller difference than this is ignored, because all
/// peers must reach the same decision.
constexpr auto start_time_tolerance = std::chrono::seconds{3};

/// Later releases may append fields.
struct identity_statement {
  std::uint64_t process = 0;
  std::uint64_t uptime_ms = 0;
  std::uint8_t is_duplicate = 0;
  std::string architecture{};
  disk_id disk{};
  disk_history history{};
  disk_sightings receiver_disks{};
  std::vector<std::uint64_t> receiver_duplicates{};

  [[nodiscard]] std::string encode() const {
    std::string encoded;
    wire_writer out{encoded};
    out.write(process, uptime_ms, is_duplicate, architecture, disk);
    history.write(out);
    write_sightings(out, receiver_disks);
    out.write(static_cast<std::uint32_t>(receiver_duplicates.size()));
    for (const auto duplicate : receiver_duplicates) out.write(duplicate);
    return encoded;
  }

  bool decode(std::string_view encoded) {
    constexpr std::uint64_t uptime_ms_max = std::uint64_t{1} << 42;
    wire_reader in{encoded};
    in.read(process, uptime_ms, is_duplicate, architecture, disk);
    history.read(in);
    receiver_disks = read_sightings(in);
    receiver_duplicates.resize(in.take_count(sizeof(std::uint64_t)));
    for (auto& duplicate : receiver_duplicates) in.read(duplicate);
    return in.require(uptime_ms < uptime_ms_max);
  }
};

disk_sightings sightings_of(const disk_memory& memory, node_id peer) {
  const auto found = memory.peers.find(peer);
  return found == memory.peers.end() ? disk_sightings{} : found->second;
}

}  // namespace

std::string identity_check::statement_for(node_id peer, disk_id own_disk, instant now) const {
  const auto uptime_ms = static_cast<std::uint64_t>((now - started_) / std::chrono::milliseconds{1});
  const identity_statement statement{process_,
                                     uptime_ms,
                                     static_cast<std::uint8_t>(is_duplicate_),
                                     architecture_,
                                     own_disk,
                                     memory_.own,
                                     sightings_of(memory_, peer),
                                     duplicates_of(peer)};
  return statement.encode();
}

identity_verdict identity_check::check(node_id peer, std::string_view statement, bool is_alive,
                                       disk_id own_disk, instant now) {
  identity_statement stated;
  if (!stated.decode(statement)) return {identity_fault::malformed};
  if (!architecture_.empty() && !stated.architecture.empty() && stated.architecture != architecture_)
    return {.fault = identity_fault::other_architecture, .peer_architecture = stated.architecture};

  identity_verdict verdict;
  const auto is_refused = [&] {
    return stated.is_duplicate != 0 || std::ranges::contains(duplicates_of(peer), stated.process);
  };
  if (is_alive && !is_refused())
    verdict.has_found_duplicate =
        note_alive(peer, {stated.process, now - std::chrono::milliseconds{stated.uptime_ms}});
  if (std::ranges::contains(stated.receiver_duplicates, process_)) is_duplicate_ = true;
  if (is_duplicate_ || is_refused()) {
    verdict.fault = identity_fault::duplicate;
    return verdict;
  }

  verdict.is_own_disk_outdated = is_outdated(own_disk, memory_.own, stated.receiver_disks);
  if (is_outdated(stated.disk, stated.history, sightings_of(memory_, peer)))
    verdict.fault = identity_fault::outdated_disk;
  else
    verdict.has_memory_changed = memory_.remember(peer, {stated.disk, stated.history.position()});
  return verdict;
}

/// A process that is alive both before and after another has run at the same time as that one.
bool identity_check::note_alive(node_id peer, seen_process current) {
  auto& seen = processes_[peer];
  bool has_found_duplicate = false;
  if (const auto earlier = std::ranges::find(seen, current.process, &seen_process::process);
      earlier != seen.end()) {
    current.started = std::min(current.started, earlier->started);
    for (auto other = seen.erase(earlier); other != seen.end(); ++other) {
      if (other->is_duplicate) continue;
      bool is_current_older = current.process < other->process;
      if (std::chrono::abs(current.started - other->started) > start_time_tolerance)
        is_current_older = current.started < other->started;
      auto& younger = is_current_older ? *other : current;
      younger.is_duplicate = true;
      has_found_duplicate = true;
    }
  }
  if (seen.size() >= seen_processes_max) seen.erase(seen.begin());
  seen.push_back(current);
  return has_found_duplicate;
}

std::vector<std::uint64_t> identity_check::duplicates_of(node_id peer) const {
  std::vector<std::uint64_t> duplicates;
  if (const auto found = processes_.find(peer); found != processes_.end())
    for (const auto& seen : found->second)
      if (seen.is_duplicate) duplicates.push_back(seen.process);
  return duplicates;
}

}  // namespace bulwark::consensus

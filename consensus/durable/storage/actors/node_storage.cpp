// SPDX-License-Identifier: BSD-3-Clause
#include "node_storage.hpp"
#include "bulwark/actors/simulated_process.hpp"

namespace bulwark::consensus::rows {

bool is_too_full_for_backups(const std::filesystem::path& directory, const storage_status& status,
                             std::uint64_t size) {
  if (status.is_disk_short || is_simulated()) return status.is_disk_short;
  // Nothing else measures the disk of a node that keeps no rows.
  std::error_code unknown;
  const auto space = std::filesystem::space(directory, unknown);
  return !unknown && lacks_disk_reserve(space.available, status.file_bytes + size);
}

std::unique_ptr<state_machine> node_storage::make_machine(const replica_place& place,
                                                          const row_service_factory& make_service) {
  row_settings settings{
      .location = location_of(place), .budget = changes_, .simulated_delay = options_.simulated_delay};
  settings.retained_log_bytes = [status = status_](std::uint64_t row_bytes) {
    // A longer log would take a peer more time than the rows, and would delay this node's own restart.
    return status->is_disk_short ? 0 : std::min(row_bytes / 2, std::uint64_t{1} << 30);
  };
  settings.hold_for_archive = [archived = archived_, status = status_, ticket = replica_ticket_, place] {
    const auto hold = archived->hold_of(place.group, std::max<long>(ticket.use_count() - 1, 1));
    if (hold.bytes_max > 0 && is_too_full_for_backups(place.path.parent_path(), *status, hold.bytes_max))
      return archive_hold{};
    return hold;
  };
  settings.find_peers = find_peers_;
  settings.on_repaired = [status = status_] { ++status->repairs; };
  std::unique_lock guard{mutex_};
  auto& known = replicas_.try_emplace(place.group, known_replica{place.owner}).first->second;
  settings.pace = known.pace;
  guard.unlock();
  return make_row_machine(std::move(settings), [&](row_access& rows) {
    auto service = make_service(rows);
    const std::lock_guard port_guard{mutex_};
    known.port = rows.port();
    return service;
  });
}

row_location node_storage::location_of(const replica_place& place) const {
  return {options_.engine, &system_files(), place.path, place.owner};
}

std::shared_ptr<const row_port> node_storage::port_of_group(const std::string& group) const {
  const std::lock_guard guard{mutex_};
  return replicas_.contains(group) ? replicas_.at(group).port : nullptr;
}

std::shared_ptr<const row_port> node_storage::port_of_owner(const std::string& owner) const {
  const std::lock_guard guard{mutex_};
  for (const auto& [group, known] : replicas_)
    if (known.owner == owner) return known.port;
  return nullptr;
}

void node_storage::remove_rows(const std::filesystem::path& path) const {
  row_directory{{options_.engine, &system_files(), path, {}}}.remove_files();
}

std::map<std::string, database_usage> node_storage::usage() const {
  std::unique_lock guard{mutex_};
  const auto replicas = replicas_;
  guard.unlock();
  std::map<std::string, database_usage> measured;
  for (const auto& [group, known] : replicas)
    if (const auto used = known.port->usage()) measured.emplace(group, *used);
  return measured;
}

}  // namespace bulwark::consensus::rows

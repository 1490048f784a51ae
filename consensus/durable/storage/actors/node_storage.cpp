// SPDX-License-Identifier: BSD-3-Clause
#include "node_storage.hpp"

namespace bulwark::consensus::rows {

node_storage::node_storage(storage_options options) : options_{std::move(options)} {
  if (options_.moves_keys) status_->note_used();
}

std::unique_ptr<state_machine> node_storage::make_machine(const replica_place& place,
                                                          const row_service_factory& make_service) {
  row_settings settings{.location = {options_.engine, &system_files(), place.path, place.owner},
                        .budget = changes_,
                        .simulated_delay = options_.simulated_delay};
  return make_row_machine(std::move(settings), [&](row_access& rows) {
    auto service = make_service(rows);
    const std::lock_guard guard{mutex_};
    ports_[place.group] = rows.port();
    return service;
  });
}

void node_storage::remove_rows(const std::filesystem::path& path) const {
  row_directory{{options_.engine, &system_files(), path, {}}}.remove_files();
}

std::map<std::string, database_usage> node_storage::usage() const {
  std::unique_lock guard{mutex_};
  const auto ports = ports_;
  guard.unlock();
  std::map<std::string, database_usage> measured;
  for (const auto& [group, port] : ports)
    if (const auto used = port->usage()) measured.emplace(group, *used);
  return measured;
}

}  // namespace bulwark::consensus::rows

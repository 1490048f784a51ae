// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/key_messages.hpp"
#include "bulwark/consensus/partitioned_backup.hpp"
#include "core/data/data_messages.hpp"

namespace bulwark::consensus {

/// Shows one key of a backup. If a transaction has prepared the key, it shows that transaction's outcome.
struct saved_key {
  using element_visitor = std::function<void(const key_data::found_element&)>;

  std::string name{};
  packed state{};  ///< Its form is empty if the key has the default state.
  std::vector<keys::alarm> alarms{};
  std::vector<keys::collection> collections{};
  /// Visits the items or chunks of one of those in ascending order. It is valid only during the visit.
  std::function<void(const keys::collection&, const element_visitor&)> visit_elements{};
};

/// Reads the keys and the jobs in a backup.
///
/// Bounds: Their rows pass through a new database at `scratch`, which the caller removes.
/// Errors: It throws log_failure.
class saved_keys {
 public:
  enum class content : std::uint8_t { states, everything };

  saved_keys(const backup_reader& read, const rows::row_location& scratch, content wanted);
  ~saved_keys();
  saved_keys(const saved_keys&) = delete;
  saved_keys& operator=(const saved_keys&) = delete;

  [[nodiscard]] std::vector<std::string> services() const;
  /// Returns the number of jobs in each queue.
  [[nodiscard]] std::map<std::string, std::uint64_t> job_counts() const;
  /// Lists the replicated states that have neither keys nor jobs.
  [[nodiscard]] const std::vector<std::string>& other_states() const;
  /// Visits the keys with this prefix in their order. Returns false if the backup has no such service.
  [[nodiscard]] bool visit(const std::string& service, const std::string& prefix,
                           const std::function<void(const saved_key&)>& visit_key) const;

 private:
  struct tables;
  std::unique_ptr<tables> tables_;
};

/// Visits the states of one keyed service in a backup, as saved_keys does.
[[nodiscard]] bool export_keys(const backup_reader& read, const rows::row_location& scratch,
                               const std::string& service,
                               const std::function<void(const std::string& key, const packed& state)>& visit);

}  // namespace bulwark::consensus

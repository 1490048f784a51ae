// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "archive_format.hpp"
#include "blocking_source.hpp"

namespace bulwark::backups {

/// Copies the log of one group into an archive, without a gap.
///
/// Errors: It throws archive_error and source_error, and may then be used again.
class log_shipper {
 public:
  /// Begins a new run after the position's slot. Unless `mark` is empty, that slot must have this command.
  /// This shows that the log is the one that the archive has, and not that of a cluster which was copied or
  /// rolled back.
  log_shipper(std::uint32_t group, const group_position& position, std::string mark = {});

  /// Ships the slots up to the one with this command. Returns false if the cluster no longer has them all.
  [[nodiscard]] bool ship_through(const std::string& mark, const blocking_source& source, sealed_store& store,
                                  const std::string& owner);

  [[nodiscard]] std::uint64_t shipped() const { return shipped_; }
  /// Returns the runs that cover the log after this slot, and forgets the others.
  [[nodiscard]] const std::vector<log_run>& runs_after(std::uint64_t slot);
  /// These two return what has been shipped since they were last called, before and after its compression.
  [[nodiscard]] std::uint64_t take_log_bytes() { return std::exchange(log_bytes_, 0); }
  [[nodiscard]] std::uint64_t take_stored_bytes() { return std::exchange(stored_bytes_, 0); }

 private:
  /// Returns at least one slot, or nullopt if the first is gone.
  [[nodiscard]] std::optional<std::string> read_from(std::uint64_t first,
                                                     const blocking_source& source) const;
  [[nodiscard]] bool confirm_history(const blocking_source& source);

  std::uint32_t group_;
  std::uint64_t shipped_;
  std::vector<log_run> runs_;  ///< The last is its own.
  std::string expected_mark_;
  std::uint64_t log_bytes_ = 0, stored_bytes_ = 0;
};

}  // namespace bulwark::backups

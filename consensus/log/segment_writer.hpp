// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "bulwark/consensus/file_log_store.hpp"
#include "segment_format.hpp"
#include "segment_preparer.hpp"

namespace bulwark::consensus {

/// Appends batches to the last segment of a log, and switches to a new segment when that one is full.
///
/// Errors: It throws log_failure. After `no_space` and `read_only`, the log is unchanged and the same call
///         may succeed later. After `failed`, nothing more may be written.
///
/// A batch that ran out of space may be in the segment partly or completely. After a failed sync, the state
/// of everything written since the previous sync is unknown. Such a file is therefore never written again: it
/// is first replaced with a copy of its durable prefix.
class segment_writer {
 public:
  /// `on_replaced` is called with the number of a segment whose file has been replaced.
  segment_writer(file_layer& files, const file_log_options& options,
                 std::function<void(std::uint64_t)> on_replaced);

  /// begin() creates the first segment of a log. resume() copies the valid prefix of the last segment and
  /// continues after it. Both throw std::system_error.
  void begin();
  void resume(const segment_header& header, std::string_view valid_prefix, std::uint64_t next_sequence);
  /// Starts preparing the next segment in advance.
  void prepare();

  /// Removes a segment other than the last. Throws std::system_error. @pre prepare() has been called
  void discard(std::uint64_t number);

  /// Switches to a segment that has no old bytes. The files of all earlier segments are never reused.
  void start_clean_segment();
  /// Returns the number of the last such segment, or 0.
  [[nodiscard]] std::uint64_t first_clean() const { return first_clean_; }

  /// Seals the batch (see seal_batch) and returns once it is durable.
  void write(std::string& batch);

  /// Returns the number of the active segment.
  [[nodiscard]] std::uint64_t number() const { return segment_.number; }
  /// Returns the offset of the next batch in the active segment, which is the end of the last one written.
  [[nodiscard]] std::uint64_t end() const { return end_; }

 private:
  [[nodiscard]] segment_header new_header(std::uint64_t number, std::uint64_t capacity) const;
  void activate(spare_file& spare, segment_header header);
  void replace_with_copy(segment_header header, std::string_view valid_prefix);
  void recover_segment();
  void wipe_old_bytes();
  void start_next(std::uint64_t needed);
  void sync_log_directory();
  [[noreturn]] void abandon_segment(const std::system_error& error);
  [[nodiscard]] log_failure retryable_failure(const std::system_error& error) const;

  file_layer& files_;
  const file_log_options& options_;
  const std::function<void(std::uint64_t)> on_replaced_;

  segment_header segment_;
  std::unique_ptr<file> file_;
  std::uint64_t end_ = 0;
  std::uint64_t next_sequence_ = 1;
  std::uint64_t first_clean_ = 0;
  /// The file may have data after `end_`, or its name may not be durable; see abandon_segment().
  bool needs_recovery_ = false;
  sector_checksums checksums_;
  bool holds_old_bytes_ = false;  ///< A reused segment has old data after `end_`.
  std::map<std::uint64_t, sector_checksums> earlier_checksums_;  ///< The key is the segment number.
  std::optional<segment_preparer> preparer_;
};

}  // namespace bulwark::consensus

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

/// The end of a log: the last segment, to which batches are written, and the way to the next.
///
/// Errors: log_failure. After `no_space` and `read_only` all is as it was, and the same call may succeed
/// later; after `failed` nothing more may be written.
///
/// A batch that found no room may stand in the segment in part, or as a whole; and once a sync failed,
/// nothing is known of what was written since the one before. So nothing more is written to that file: a copy
/// of what is durable takes its place first.
class segment_writer {
 public:
  /// `on_replaced` is called with the number of a segment that is another file from now on.
  segment_writer(file_layer& files, const file_log_options& options,
                 std::function<void(std::uint64_t)> on_replaced);

  /// Begins a log with its first segment, or goes on behind the good part of its last one, which it copies.
  /// Throws std::system_error.
  void begin();
  void go_on(const segment_header& header, std::string_view good, std::uint64_t next);
  /// Begins to make the next segment ahead of its use.
  void prepare();

  /// Takes a segment before the last out of the directory. Throws std::system_error. @pre behind prepare()
  void discard(std::uint64_t number);

  /// Seals the batch (see seal_batch) and returns once it is durable.
  void write(std::string& batch);

  /// The segment that is written to.
  [[nodiscard]] std::uint64_t number() const { return segment_.number; }
  /// Where in it the next batch goes: behind write(), where that one ends.
  [[nodiscard]] std::uint64_t end() const { return end_; }

 private:
  [[nodiscard]] segment_header new_header(std::uint64_t number, std::uint64_t capacity) const;
  void place(spare_file& spare, segment_header header);
  void copy(segment_header header, std::string_view good);
  void renew();
  void wipe_old_bytes();
  void start_next(std::uint64_t needed);
  void sync_names();
  [[noreturn]] void leave(const std::system_error& error);
  [[nodiscard]] log_failure refused(const std::system_error& error) const;

  file_layer& files_;
  const file_log_options& options_;
  const std::function<void(std::uint64_t)> on_replaced_;

  segment_header segment_;
  std::unique_ptr<file> file_;
  std::uint64_t end_ = 0;
  std::uint64_t next_ = 1;  ///< sequence number of the next batch
  bool unsure_ = false;     ///< more may stand behind its end, or its name may not be durable: see leave()
  sector_checksums prints_;
  bool holds_old_bytes_ = false;                              ///< behind its end
  std::map<std::uint64_t, sector_checksums> earlier_prints_;  ///< of some segments before it, by number
  std::optional<segment_preparer> preparer_;
};

}  // namespace bulwark::consensus

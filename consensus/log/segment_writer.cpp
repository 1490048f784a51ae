// SPDX-License-Identifier: BSD-3-Clause
#include "segment_writer.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/sync_times.hpp"
#include "log_files.hpp"

namespace bulwark::consensus {
namespace {

/// Sector checksums are kept for this many earlier segments. Other segments are zeroed before they are
/// reused.
constexpr std::size_t earlier_checksums_max = 24;

[[noreturn]] void fail(const std::string& reason) {
  throw log_failure{log_error::failed, reason + " (the log rejects all writes until it is reopened)"};
}

}  // namespace

segment_writer::segment_writer(file_layer& files, const file_log_options& options,
                               std::function<void(std::uint64_t)> on_replaced)
    : files_{files}, options_{options}, on_replaced_{std::move(on_replaced)} {}

void segment_writer::begin() {
  auto spare = make_spare(files_, options_.directory / "first.tmp", options_.segment_bytes);
  activate(spare, new_header(1, options_.segment_bytes));
  files_.sync_directory(options_.directory);
}

void segment_writer::resume(const segment_header& header, std::string_view valid_prefix,
                            std::uint64_t next_sequence) {
  next_sequence_ = next_sequence;
  replace_with_copy(header, valid_prefix);
  files_.sync_directory(options_.directory);
}

void segment_writer::prepare() {
  if (!preparer_) preparer_.emplace(files_, options_.directory, options_.segment_bytes, options_.background);
  preparer_->prefetch();
}

void segment_writer::discard(std::uint64_t number) {
  auto known = earlier_checksums_.extract(number);
  if (number < first_clean_) return files_.remove(segment_path(options_.directory, number));
  preparer_->discard(segment_path(options_.directory, number),
                     known ? std::optional{std::move(known.mapped())} : std::nullopt);
}

void segment_writer::start_clean_segment() {
  if (needs_recovery_) recover_segment();
  // A new preparer knows none of the spent files.
  preparer_.emplace(files_, options_.directory, options_.segment_bytes, options_.background);
  try {
    for (const auto& name : files_.list(options_.directory))
      if (name.ends_with(".log.tmp") || name == "copy.tmp") files_.remove(options_.directory / name);
  } catch (const std::system_error& error) {
    throw retryable_failure(error);
  }
  start_next(0);
  first_clean_ = segment_.number;
}

void segment_writer::write(std::string& batch) {
  if (needs_recovery_) recover_segment();
  const auto sealed_bytes = batch_bytes(batch.size() - batch_header_bytes);
  if (end_ + sealed_bytes > room_of(segment_)) start_next(sealed_bytes);
  seal_batch(batch, next_sequence_, segment_.salt, end_, checksums_);
  if (segment_.reused) {
    batch.resize(zeros_end(segment_, end_ + sealed_bytes) - end_);
    checksums_.clear(end_ + sealed_bytes, end_ + batch.size());
  }
  try {
    const auto began = std::chrono::steady_clock::now();
    write_all_at(*file_, batch, end_);
    file_->sync();
    process_sync_times.nanoseconds +=
        (std::chrono::steady_clock::now() - began) / std::chrono::nanoseconds{1};
    ++process_sync_times.count;
  } catch (const std::system_error& error) {
    abandon_segment(error);
  }
  batch.resize(sealed_bytes);
  end_ += sealed_bytes;
  ++next_sequence_;
}

segment_header segment_writer::new_header(std::uint64_t number, std::uint64_t capacity) const {
  return {consensus::number(options_.node),
          cluster_hash(options_.cluster),
          number,
          next_sequence_,
          capacity,
          static_cast<std::uint32_t>(random_bits())};
}

/// Makes the spare file the active segment. Its new name is not durable yet.
void segment_writer::activate(spare_file& spare, segment_header header) {
  header.reused = spare.old.has_value();
  auto front = encode_segment_header(header);
  if (header.reused) front.resize(zeros_end(header, front.size()));
  write_all_at(*spare.handle, front, 0);
  spare.handle->sync();
  files_.rename(spare.path, segment_path(options_.directory, header.number));
  if (file_ && file_->tears_between_sectors() && header.number != segment_.number &&
      segment_.capacity == options_.segment_bytes && earlier_checksums_.size() < earlier_checksums_max)
    earlier_checksums_.emplace(segment_.number, std::move(checksums_));
  checksums_ = header.reused ? *std::move(spare.old) : sector_checksums{header.capacity};
  checksums_.write(front, 0);
  holds_old_bytes_ = header.reused;
  segment_ = header;
  file_ = std::move(spare.handle);
  end_ = segment_header_bytes;
}

/// Replaces the last segment with a synced copy of its valid prefix. The copy keeps the salt, so that the
/// batches stay valid.
void segment_writer::replace_with_copy(segment_header header, std::string_view valid_prefix) {
  header.capacity = std::max<std::uint64_t>(options_.segment_bytes, valid_prefix.size());
  auto spare = make_spare(files_, options_.directory / "copy.tmp", header.capacity, {}, valid_prefix);
  activate(spare, header);
  checksums_.write(valid_prefix.substr(end_), end_);
  end_ = valid_prefix.size();
  on_replaced_(header.number);
}

void segment_writer::recover_segment() {
  std::string valid_prefix(end_, '\0');
  try {
    valid_prefix.resize(file_->read_at(valid_prefix, 0));
  } catch (const std::system_error& error) {
    fail(error.what());
  }
  const auto scan = scan_segment(valid_prefix, segment_, [](std::string_view, std::uint64_t) {});
  if (valid_prefix.size() != end_ || scan.end != end_ || scan.next != next_sequence_)
    fail(segment_path(options_.directory, segment_.number).string() + ": the segment is damaged");
  try {
    replace_with_copy(segment_, valid_prefix);
  } catch (const std::system_error& error) {
    throw retryable_failure(error);
  }
  sync_log_directory();
  needs_recovery_ = false;
}

/// Zeroes the unused rest of a reused segment. This also zeroes its stored sector checksums, which therefore
/// still match, so the segment remains writable.
void segment_writer::wipe_old_bytes() {
  try {
    write_zeros(*file_, zeros_end(segment_, end_), segment_.capacity);
    file_->sync();
  } catch (const std::system_error& error) {
    abandon_segment(error);
  }
  checksums_.clear(end_, segment_.capacity);
  holds_old_bytes_ = false;
}

/// Switches to a new segment that has space for a batch of `needed` bytes.
void segment_writer::start_next(std::uint64_t needed) {
  const auto required_capacity = segment_header_bytes + needed;
  const bool oversized = required_capacity > options_.segment_bytes;
  if (holds_old_bytes_) wipe_old_bytes();
  spare_file spare;
  try {
    spare = oversized ? make_spare(files_, options_.directory / "large.tmp", required_capacity)
                      : preparer_->take();
    if (spare.old && required_capacity > checksums_offset(options_.segment_bytes))
      spare = make_spare(files_, std::exchange(spare, {}).path, options_.segment_bytes);
    activate(spare, new_header(segment_.number + 1, std::max(options_.segment_bytes, required_capacity)));
  } catch (const std::system_error& error) {
    // The spare file is already durable. Rewriting it for each attempt would keep a full disk busy.
    if (spare.handle && !oversized) preparer_->give_back(std::move(spare));
    throw retryable_failure(error);
  }
  sync_log_directory();
  preparer_->prefetch();
}

void segment_writer::sync_log_directory() {
  try {
    files_.sync_directory(options_.directory);
  } catch (const std::system_error& error) {
    abandon_segment(error);
  }
}

void segment_writer::abandon_segment(const std::system_error& error) {
  if (!is_for_want_of_room(error)) fail(error.what());
  needs_recovery_ = true;
  throw to_log_failure(error, options_.directory);
}

/// Whatever the cause, the log is unchanged, and the next batch retries.
log_failure segment_writer::retryable_failure(const std::system_error& error) const {
  const auto failure = to_log_failure(error, options_.directory);
  return {failure.code() == log_error::read_only ? log_error::read_only : log_error::no_space,
          std::string{"cannot create a segment: "} + failure.what(), failure.cause(), failure.directory()};
}

}  // namespace bulwark::consensus

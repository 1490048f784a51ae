// SPDX-License-Identifier: BSD-3-Clause
#include "segment_writer.hpp"

#include <algorithm>
#include <chrono>
#include <random>
#include <utility>

#include "bulwark/consensus/sync_times.hpp"
#include "log_files.hpp"

namespace bulwark::consensus {
namespace {

/// The prints of so many are kept for their reuse; others get zeros then.
constexpr std::size_t earlier_prints_max = 24;

[[noreturn]] void fail(const std::string& what) {
  throw log_failure{log_error::failed, what + " (the log takes nothing more until it is opened anew)"};
}

}  // namespace

segment_writer::segment_writer(file_layer& files, const file_log_options& options,
                               std::function<void(std::uint64_t)> on_replaced)
    : files_{files}, options_{options}, on_replaced_{std::move(on_replaced)} {}

void segment_writer::begin() {
  auto spare = make_spare(files_, options_.directory / "first.tmp", options_.segment_bytes);
  place(spare, new_header(1, options_.segment_bytes));
  files_.sync_directory(options_.directory);
}

void segment_writer::go_on(const segment_header& header, std::string_view good, std::uint64_t next) {
  next_ = next;
  copy(header, good);
  files_.sync_directory(options_.directory);
}

void segment_writer::prepare() {
  if (!preparer_) preparer_.emplace(files_, options_.directory, options_.segment_bytes, options_.background);
  preparer_->prefetch();
}

void segment_writer::discard(std::uint64_t number) {
  auto known = earlier_prints_.extract(number);
  preparer_->discard(segment_path(options_.directory, number),
                     known ? std::optional{std::move(known.mapped())} : std::nullopt);
}

void segment_writer::write(std::string& batch) {
  if (unsure_) renew();
  const auto whole = batch_bytes(batch.size() - batch_header_bytes);
  if (end_ + whole > room_of(segment_)) start_next(whole);
  seal_batch(batch, next_, segment_.salt, end_, prints_);
  if (segment_.reused) {
    batch.resize(zeros_end(segment_, end_ + whole) - end_);
    prints_.clear(end_ + whole, end_ + batch.size());
  }
  try {
    const auto began = std::chrono::steady_clock::now();
    write_all_at(*file_, batch, end_);
    file_->sync();
    process_sync_times.nanoseconds +=
        (std::chrono::steady_clock::now() - began) / std::chrono::nanoseconds{1};
    ++process_sync_times.count;
  } catch (const std::system_error& error) {
    leave(error);
  }
  batch.resize(whole);
  end_ += whole;
  ++next_;
}

segment_header segment_writer::new_header(std::uint64_t number, std::uint64_t capacity) const {
  return {consensus::number(options_.node),
          cluster_hash(options_.cluster),
          number,
          next_,
          capacity,
          std::random_device{}()};
}

/// Makes the spare file the segment that is written to; its name is not durable yet.
void segment_writer::place(spare_file& spare, segment_header header) {
  header.reused = spare.old.has_value();
  auto front = encode_segment_header(header);
  if (header.reused) front.resize(zeros_end(header, front.size()));
  write_all_at(*spare.handle, front, 0);
  spare.handle->sync();
  files_.rename(spare.path, segment_path(options_.directory, header.number));
  if (file_ && file_->tears_between_sectors() && header.number != segment_.number &&
      segment_.capacity == options_.segment_bytes && earlier_prints_.size() < earlier_prints_max)
    earlier_prints_.emplace(segment_.number, std::move(prints_));
  prints_ = header.reused ? *std::move(spare.old) : sector_checksums{header.capacity};
  prints_.write(front, 0);
  holds_old_bytes_ = header.reused;
  segment_ = header;
  file_ = std::move(spare.handle);
  end_ = segment_header_bytes;
}

/// Puts a synced copy of its good part in the place of the last segment. It keeps its salt, so that the
/// batches stay valid.
void segment_writer::copy(segment_header header, std::string_view good) {
  header.capacity = std::max<std::uint64_t>(options_.segment_bytes, good.size());
  auto spare = make_spare(files_, options_.directory / "copy.tmp", header.capacity, {}, good);
  place(spare, header);
  prints_.write(good.substr(end_), end_);
  end_ = good.size();
  on_replaced_(header.number);
}

void segment_writer::renew() {
  std::string good(end_, '\0');
  try {
    good.resize(file_->read_at(good, 0));
  } catch (const std::system_error& error) {
    fail(error.what());
  }
  const auto found = scan_segment(good, segment_, [](std::string_view, std::uint64_t) {});
  if (good.size() != end_ || found.end != end_ || found.next != next_)
    fail(segment_path(options_.directory, segment_.number).string() + ": not as it was written");
  try {
    copy(segment_, good);
  } catch (const std::system_error& error) {
    throw refused(error);
  }
  sync_names();
  unsure_ = false;
}

/// Leaves a reused segment as if it had been zeros. Zeros are also its prints then, so it can still be
/// written.
void segment_writer::wipe_old_bytes() {
  try {
    write_zeros(*file_, zeros_end(segment_, end_), segment_.capacity);
    file_->sync();
  } catch (const std::system_error& error) {
    leave(error);
  }
  prints_.clear(end_, segment_.capacity);
  holds_old_bytes_ = false;
}

/// Goes on in a new segment with room for a batch of that size.
void segment_writer::start_next(std::uint64_t needed) {
  const auto large = segment_header_bytes + needed;
  const bool oversized = large > options_.segment_bytes;
  if (holds_old_bytes_) wipe_old_bytes();
  spare_file spare;
  try {
    spare = oversized ? make_spare(files_, options_.directory / "large.tmp", large) : preparer_->take();
    if (spare.old && large > prints_offset(options_.segment_bytes))
      spare = make_spare(files_, std::exchange(spare, {}).path, options_.segment_bytes);
    place(spare, new_header(segment_.number + 1, std::max(options_.segment_bytes, large)));
  } catch (const std::system_error& error) {
    // It is durable. To write it again each time would keep a full disk busy.
    if (spare.handle && !oversized) preparer_->give_back(std::move(spare));
    throw refused(error);
  }
  sync_names();
  preparer_->prefetch();
}

void segment_writer::sync_names() {
  try {
    files_.sync_directory(options_.directory);
  } catch (const std::system_error& error) {
    leave(error);
  }
}

void segment_writer::leave(const std::system_error& error) {
  if (!is_for_want_of_room(error)) fail(error.what());
  unsure_ = true;
  throw to_log_failure(error, options_.directory);
}

/// Whatever the reason, the log is as it was, and the next batch tries again.
log_failure segment_writer::refused(const std::system_error& error) const {
  const auto why = to_log_failure(error, options_.directory);
  return {why.code() == log_error::read_only ? log_error::read_only : log_error::no_space,
          std::string{"no new segment: "} + why.what(), why.cause(), why.directory()};
}

}  // namespace bulwark::consensus

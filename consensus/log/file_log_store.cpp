// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/file_log_store.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/consensus/record_codec.hpp"
#include "log/snapshots/snapshot_files.hpp"
#include "log_files.hpp"
#include "segment_cleaning.hpp"
#include "segment_writer.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::size_t read_ahead_bytes = 256u << 10;
/// Appends wait for one step of a purge at most.
constexpr std::uint64_t purge_step_bytes = 2u << 20;

}  // namespace

class file_log_store::impl {
 public:
  explicit impl(file_log_options options)
      : options_{std::move(options)},
        files_{options_.files != nullptr ? *options_.files : system_files()},
        reader_{files_, options_.directory},
        snapshots_{files_, options_},
        tail_{files_, options_,
              [this](std::uint64_t replaced) { reader_.forget(static_cast<std::uint32_t>(replaced)); }} {
    BULWARK_INVARIANT(options_.batch_bytes_max <= 1u << 31);
    BULWARK_INVARIANT(options_.segment_bytes >= 4096 && options_.segment_bytes <= 1u << 31);
    try {
      open();
    } catch (const std::system_error& error) {
      throw to_log_failure(error, options_.directory);
    }
    first_file_ = beginning_.first_segment;
    tail_.prepare();
    for (const auto& [group, known] : index_) begin_where_it_is_sure(group);
  }

  void append(std::span<const group_record> records) {
    write(records);
    if (tail_.number() != moved_at_) move_oldest();
  }

  recovered_state recover(group_id group) {
    begin_where_it_is_sure(group);
    const auto& known = index_[group];
    const auto newest = snapshots_.newest(group);
    recovered_state state{known.promised, std::max(known.chosen, newest), {}, newest, known.kept()};
    known.for_each_behind(state.chosen, [&](slot at, record_location where) {
      state.entries.push_back(reader_.read(group, at, where));
    });
    return state;
  }

  std::vector<chosen_entry> read(group_id group, slot first, slot last, std::size_t bytes_max) {
    std::vector<chosen_entry> out;
    const auto found = index_.find(group);
    if (found == index_.end()) return out;
    record_reader::run run{reader_, std::min(bytes_max, read_ahead_bytes)};
    std::size_t bytes_read = 0;
    for (auto at = first; at <= last; at = next(at)) {
      const auto where = found->second.find(at);
      // The record is a little larger than its payload: never reads what could only be thrown away.
      if (!where || (!out.empty() && bytes_read + where->size > bytes_max)) break;
      bytes_read += where->size;
      out.push_back({at, run.read(group, at, *where).what});
    }
    return out;
  }

  std::unique_ptr<snapshot_writer> begin_snapshot(group_id group, slot at) {
    if (!broken_.empty()) throw log_failure{log_error::failed, broken_};
    try {
      return snapshots_.begin(group, at);
    } catch (const std::system_error& error) {
      throw to_log_failure(error, options_.directory);
    }
  }

  void finish_snapshot(group_id group, snapshot_writer& written, bool installed) {
    if (!broken_.empty()) throw log_failure{log_error::failed, broken_};
    const auto which = written.id();
    if (which.at < snapshots_.newest(group)) return;
    if (which.at > snapshots_.newest(group)) {
      publish(written);
      snapshots_.add(group, which);
    }
    try {
      if (installed)
        begin_behind(group, which.at);
      else if (snapshots_.count(group) > 1 && !index_[group].is_retained())
        begin_behind(group, index_[group].truncation_limit(snapshots_.newest_but_one(group)));
    } catch (const log_failure& failure) {
      // The next snapshot frees what this one could not; but a gap in the log must be known as such.
      if (failure.code() == log_error::failed) broken_ = failure.what();
      if (installed || !may_pass(failure.code())) throw;
      return;
    }
    try {
      snapshots_.keep(group, installed ? 1 : 2);
    } catch (const std::system_error& error) {
      // Even a removal may need room; the next snapshot tries again.
      if (!is_for_want_of_room(error)) latch(error);
    }
  }

  snapshot_part read_snapshot(group_id group, slot at, std::uint64_t offset, std::size_t bytes_max) const {
    try {
      return snapshots_.read(group, at, offset, bytes_max);
    } catch (const std::system_error& error) {
      throw log_failure{log_error::failed, error.what()};
    }
  }

  slot kept(group_id group) { return index_[group].kept(); }
  void retain(group_id group, std::uint64_t bytes_max) { index_[group].retained_bytes = bytes_max; }
  void hold_for_archive(group_id group, archive_hold hold) { index_[group].hold = hold; }

  void begin_purge() {
    change([this] { tail_.start_clean_segment(); });
  }

  bool continue_purge() {
    const auto needed = records_before(index_, static_cast<std::uint32_t>(tail_.first_clean()),
                                       std::min(purge_step_bytes, move_bytes_max()));
    change([&] { return needed.empty() ? finish_purge() : write_again(needed); });
    return needed.empty();
  }

  void erase(group_id group) {
    try {
      remove_group(group);
    } catch (const std::system_error& error) {
      throw to_log_failure(error, options_.directory);
    }
  }
  [[nodiscard]] std::string directory() const { return options_.directory.string(); }

 private:
  /// Latches the log if the action fails for another reason than a lack of space.
  void change(const std::function<void()>& action) {
    if (!broken_.empty()) throw log_failure{log_error::failed, broken_};
    try {
      action();
    } catch (const log_failure& failure) {
      if (!may_pass(failure.code())) broken_ = failure.what();
      throw;
    }
  }

  /// This also removes what a full disk has left behind earlier.
  void finish_purge() try {
    auto beginning = beginning_;
    for (const auto& [group, known] : index_)
      if (known.kept() != slot::none) beginning.kept[group] = known.kept();
    remove_segments(std::move(beginning));
    for (; first_file_ < tail_.first_clean(); ++first_file_) tail_.discard(first_file_);
    for (const auto group : snapshots_.groups()) snapshots_.keep(group, 2);
    for (const auto& [group, kept] : beginning_.kept)
      if (snapshots_.oldest(group) < kept) snapshots_.keep(group, 1);
    files_.sync_directory(options_.directory);
  } catch (const std::system_error& error) {
    throw to_log_failure(error, options_.directory);
  }

  /// A log that begins behind a missing snapshot counts as damaged, so the beginning is removed first.
  void remove_group(group_id group) {
    index_.erase(group);
    if (beginning_.kept.erase(group) > 0) save_beginning(files_, options_.directory, beginning_);
    snapshots_.keep(group, 0);
  }

  void publish(snapshot_writer& written) {
    try {
      written.publish();
    } catch (const log_failure& failure) {
      if (failure.code() == log_error::failed) broken_ = failure.what();
      throw;
    }
  }

  void write(std::span<const group_record> records) {
    if (!broken_.empty()) throw log_failure{log_error::failed, broken_};
    if (records.empty()) return;
    encode(records);
    if (batch_bytes(buffer_.size() - batch_header_bytes) > options_.batch_bytes_max)
      throw std::length_error{"the records exceed batch_bytes_max"};
    change([this] { tail_.write(buffer_); });
    index_appended(records);
  }

  /// The log of the group is not needed up to this slot. What else stands in segments that are removed is
  /// written again first, then where the log begins; only then are they removed.
  void begin_behind(group_id group, slot kept) {
    if (kept <= beginning_.kept[group]) return;
    index_[group].forget_up_to(kept);
    auto beginning = beginning_;
    beginning.kept[group] = kept;
    remove_segments(std::move(beginning));
  }

  void remove_segments(log_beginning beginning) {
    auto first = static_cast<std::uint32_t>(tail_.number());
    for (const auto& [id, known] : index_)
      if (!known.bytes_in().empty()) first = std::min(first, known.bytes_in().begin()->first);
    if (first > beginning.first_segment) {
      std::vector<group_record> again;
      for (const auto& [id, known] : index_) {
        again.push_back({id, promise_record{known.promised}});
        again.push_back({id, chosen_record{known.chosen}});
      }
      append(again);
      beginning.first_segment = first;
    }
    try {
      save_beginning(files_, options_.directory, beginning);
    } catch (const std::system_error& error) {
      // The note is still the old one, or the new one: both are right.
      throw to_log_failure(error, options_.directory);
    }
    beginning_ = std::move(beginning);
    try {
      reader_.forget_before(first);
      for (; first_file_ < first; ++first_file_) tail_.discard(first_file_);
    } catch (const std::system_error& error) {
      if (!is_for_want_of_room(error)) latch(error);
    }
  }

  /// Empties the oldest segments if only groups at rest keep them, a little for each segment that is begun,
  /// so that appends hardly wait. The next snapshot removes them.
  void move_oldest() {
    const auto tail = static_cast<std::uint32_t>(tail_.number());
    try {
      write_again(records_to_move(index_, tail, options_.segment_bytes, move_bytes_max()));
    } catch (const log_failure& failure) {
      // What was appended before is durable: who comes next is told. Without room, everything is as it was.
      if (!may_pass(failure.code())) broken_ = failure.what();
    }
    moved_at_ = tail_.number();
  }

  [[nodiscard]] std::uint64_t move_bytes_max() const {
    return std::min(options_.segment_bytes, options_.batch_bytes_max) / 2;
  }

  void write_again(const std::vector<needed_record>& records) {
    record_reader::run run{reader_, read_ahead_bytes};
    std::vector<group_record> again;
    for (const auto& needed : records)
      again.push_back({needed.group, run.read(needed.group, needed.at, needed.where)});
    write(again);
  }

  /// A log whose watermark is lower than the newest snapshot begins behind that: between them, slots may be
  /// missing, or hold what was accepted and never chosen. So it is if a power cut or the end of a replica
  /// came between another member's snapshot and the note that the log begins behind it, or before the votes
  /// that an own snapshot stands for were written.
  void begin_where_it_is_sure(group_id group) {
    const auto newest = snapshots_.newest(group);
    if (newest <= index_[group].chosen) return;
    begin_behind(group, newest);
    try {
      snapshots_.keep(group, 1);
    } catch (const std::system_error& error) {
      throw to_log_failure(error, options_.directory);
    }
  }

  void open() {
    files_.create_directories(options_.directory);
    files_.sync_directory(options_.directory.has_parent_path() ? options_.directory.parent_path() : ".");
    beginning_ = load_beginning(files_, options_.directory);
    snapshots_.load(beginning_);
    auto log = load_log(files_, options_, beginning_);
    index_ = std::move(log.index);
    for (const auto group : snapshots_.groups()) index_.try_emplace(group);
    for (auto entry = index_.begin(); options_.is_erased && entry != index_.end();)
      if (const auto group = entry++->first; options_.is_erased(group)) remove_group(group);
    if (log.tail)
      tail_.resume(log.tail->header, log.tail->contents, log.next);
    else
      tail_.begin();
  }

  void encode(std::span<const group_record> records) {
    constexpr std::size_t kept_bytes = 4u << 20;
    buffer_.clear();
    if (buffer_.capacity() > kept_bytes) buffer_.shrink_to_fit();
    buffer_.append(batch_header_bytes, '\0');
    record_ends_.clear();
    for (const auto& one : records) {
      encode_record(one, buffer_);
      record_ends_.push_back(buffer_.size());
    }
  }

  void index_appended(std::span<const group_record> records) {
    const auto batch_begin = tail_.end() - buffer_.size();
    std::size_t begin = batch_header_bytes;
    for (std::size_t i = 0; i < records.size(); begin = record_ends_[i++]) {
      const record_location where{static_cast<std::uint32_t>(tail_.number()),
                                  static_cast<std::uint32_t>(batch_begin + begin),
                                  static_cast<std::uint32_t>(record_ends_[i] - begin)};
      index_record(records[i], where, index_);
    }
  }

  [[noreturn]] void latch(const std::system_error& error) {
    broken_ = std::string{error.what()} + " (the log rejects all writes until it is reopened)";
    throw log_failure{log_error::failed, broken_};
  }

  const file_log_options options_;
  file_layer& files_;
  record_reader reader_;
  log_index index_;
  snapshot_files snapshots_;
  log_beginning beginning_;

  segment_writer tail_;
  std::uint64_t first_file_ = 1;          ///< the segments before it are removed
  std::uint64_t moved_at_ = 0;            ///< the tail when the oldest records were looked at last
  std::string buffer_;                    ///< the batch that is being written
  std::vector<std::size_t> record_ends_;  ///< where in it each record ends
  std::string broken_;                    ///< not empty once a write or sync failed
};

file_log_store::file_log_store(file_log_options options)
    : impl_{std::make_unique<impl>(std::move(options))} {}
file_log_store::~file_log_store() = default;

void file_log_store::append(std::span<const group_record> records) { impl_->append(records); }
recovered_state file_log_store::recover(group_id group) { return impl_->recover(group); }

std::unique_ptr<snapshot_writer> file_log_store::begin_snapshot(group_id group, slot at) {
  return impl_->begin_snapshot(group, at);
}
void file_log_store::finish_snapshot(group_id group, snapshot_writer& written, bool installed) {
  impl_->finish_snapshot(group, written, installed);
}
snapshot_part file_log_store::read_snapshot(group_id group, slot at, std::uint64_t offset,
                                            std::size_t bytes_max) {
  return impl_->read_snapshot(group, at, offset, bytes_max);
}
void file_log_store::erase(group_id group) { impl_->erase(group); }
void file_log_store::retain(group_id group, std::uint64_t bytes_max) { impl_->retain(group, bytes_max); }
void file_log_store::hold_for_archive(group_id group, archive_hold hold) {
  impl_->hold_for_archive(group, hold);
}
void file_log_store::begin_purge() { impl_->begin_purge(); }
bool file_log_store::continue_purge() { return impl_->continue_purge(); }

slot file_log_store::kept(group_id group) { return impl_->kept(group); }
std::string file_log_store::directory() const { return impl_->directory(); }

std::vector<chosen_entry> file_log_store::read(group_id group, slot first, slot last, std::size_t bytes_max) {
  return impl_->read(group, first, last, bytes_max);
}

}  // namespace bulwark::consensus

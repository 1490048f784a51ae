// SPDX-License-Identifier: BSD-3-Clause
#include "rocks_engine.hpp"

#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/utilities/checkpoint.h>
#include <algorithm>
#include <atomic>
#include <limits>
#include <utility>

#include "log/log_files.hpp"
#include "rocks_options.hpp"

namespace bulwark::consensus::rows {

namespace {

/// RocksDB keeps only the text of most system errors.
bool is_caused_by(const rocksdb::Status& status, int error) {
  return status.ToString().ends_with(std::generic_category().message(error));
}

log_error kind_of(const rocksdb::Status& status) {
  if (status.IsNoSpace() || is_caused_by(status, EDQUOT)) return log_error::no_space;
  if (is_caused_by(status, EROFS)) return log_error::read_only;
  if (status.IsCorruption() || status.IsPathNotFound()) return log_error::damaged;
  return log_error::failed;
}

/// A database and its views share this.
class rocks_handle {
 public:
  rocks_handle(std::shared_ptr<const void> claim, std::filesystem::path path, const rocksdb::Options& options)
      : claim_{std::move(claim)}, path_{std::move(path)} {
    rocksdb::DB* opened = nullptr;
    check(rocksdb::DB::Open(options, path_, &opened));
    database_.reset(opened);
  }
  ~rocks_handle() {
    database_.reset();
    std::error_code ignored;  // The next database at this path replaces what is left.
    if (is_temporary_) std::filesystem::remove_all(path_, ignored);
  }

  [[nodiscard]] rocksdb::DB& database() const { return *database_; }
  void set_temporary(bool is_temporary) { is_temporary_ = is_temporary; }
  [[nodiscard]] const std::filesystem::path& path() const { return path_; }
  [[nodiscard]] log_failure failure(log_error kind, const std::string& text) const {
    return {kind, path_.string() + ": " + text, 0, path_.parent_path()};
  }
  void check(const rocksdb::Status& status) const {
    if (!status.ok()) throw failure(kind_of(status), status.ToString());
  }

 private:
  const std::shared_ptr<const void> claim_;
  const std::filesystem::path path_;
  std::unique_ptr<rocksdb::DB> database_;
  std::atomic<bool> is_temporary_ = false;
};

class rocks_cursor final : public row_cursor {
 public:
  rocks_cursor(const rocks_handle& handle, rocksdb::ReadOptions options, row_range range, direction order)
      : handle_{handle}, range_{std::move(range)}, is_ascending_{order == direction::ascending} {
    options.iterate_lower_bound = &lower_bound_;
    options.iterate_upper_bound = &upper_bound_;
    iterator_.reset(handle.database().NewIterator(options));
  }

  bool next() override {
    if (range_.from >= range_.to) return false;
    const bool is_first = !std::exchange(has_begun_, true);
    if (is_first && is_ascending_) {
      iterator_->Seek(range_.from);
    } else if (is_first) {
      iterator_->SeekToLast();
    } else if (is_ascending_) {
      iterator_->Next();
    } else {
      iterator_->Prev();
    }
    if (!iterator_->Valid()) handle_.check(iterator_->status());
    return iterator_->Valid();
  }
  std::string_view name() const override { return iterator_->key().ToStringView(); }
  std::string_view value() const override { return iterator_->value().ToStringView(); }

 private:
  const rocks_handle& handle_;
  const row_range range_;
  const bool is_ascending_;
  const rocksdb::Slice lower_bound_{range_.from}, upper_bound_{range_.to};
  std::unique_ptr<rocksdb::Iterator> iterator_;
  bool has_begun_ = false;
};

class rocks_view final : public row_view {
 public:
  explicit rocks_view(std::shared_ptr<rocks_handle> handle) : handle_{std::move(handle)} {
    options_.snapshot = snapshot_.snapshot();
    // Otherwise a scan in RocksDB 7.8 silently omits the rows of a file whose first block is damaged. So
    // DeleteRange must never be used.
    options_.ignore_range_deletions = true;
  }

  std::optional<std::string> get(std::string_view name) const override {
    return read(name, rocksdb::kReadAllTier);
  }
  std::optional<std::string> get_cached(std::string_view name) const override {
    return read(name, rocksdb::kBlockCacheTier);
  }

  std::unique_ptr<row_cursor> open(row_range range, direction order) const override {
    return std::make_unique<rocks_cursor>(*handle_, options_, std::move(range), order);
  }

 private:
  [[nodiscard]] std::optional<std::string> read(std::string_view name, rocksdb::ReadTier tier) const {
    auto options = options_;
    options.read_tier = tier;
    std::string value;
    const auto status = handle_->database().Get(options, name, &value);
    if (status.IsNotFound()) return std::nullopt;
    if (status.IsIncomplete() && tier == rocksdb::kBlockCacheTier) throw not_cached{};
    handle_->check(status);
    return value;
  }

  const std::shared_ptr<rocks_handle> handle_;
  rocksdb::ManagedSnapshot snapshot_{&handle_->database()};
  rocksdb::ReadOptions options_;
};

struct rocks_batch final : row_batch {
  explicit rocks_batch(const rocks_handle& target) : handle{target} {}

  void put(std::string_view name, std::string_view value) override { handle.check(changes.Put(name, value)); }
  void erase(std::string_view name) override { handle.check(changes.Delete(name)); }

  const rocks_handle& handle;
  rocksdb::WriteBatch changes;
};

class rocks_database final : public row_database {
 public:
  rocks_database(std::shared_ptr<rocks_handle> handle, std::uint64_t free_bytes_min)
      : handle_{std::move(handle)}, free_bytes_min_{free_bytes_min} {}

  /// A compaction that has run while an older view existed has kept the erased rows. RocksDB rewrites its
  /// files only when a view ends, and all others are newer than the files. So a view begins with an empty
  /// change.
  std::shared_ptr<const row_view> pin() override {
    rocksdb::WriteOptions options;
    options.disableWAL = options.no_slowdown = true;
    static_cast<void>(handle_->database().Delete(options, "\xff/none"));
    return std::make_shared<rocks_view>(handle_);
  }

  void commit(const std::function<void(row_batch&)>& fill) override {
    const std::lock_guard guard{commit_mutex_};
    write(fill);
    // While compaction is behind, later writes are then slowed down. Otherwise this would wait for all of it.
    rocksdb::FlushOptions options;
    options.allow_write_stall = true;
    check_write(handle_->database().Flush(options));
  }

  void compact(std::atomic<bool>& is_cancelled) override {
    auto& database = handle_->database();
    std::uint64_t live_bytes = 0;
    database.GetIntProperty(rocksdb::DB::Properties::kEstimateLiveDataSize, &live_bytes);
    require_space(std::min(live_bytes, database.GetOptions().max_compaction_bytes));
    rocksdb::CompactRangeOptions options;
    options.exclusive_manual_compaction = false;
    options.canceled = &is_cancelled;
    // The first pass may only move a file to the last level, with its deletions.
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kSkip;
    check_write(database.CompactRange(options, nullptr, nullptr));
    options.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForce;
    check_write(database.CompactRange(options, nullptr, nullptr));
    renew_manifest(options);
  }

  void clone_to(const std::filesystem::path& path) const override try {
    require_space(0);
    std::filesystem::remove_all(path);
    std::filesystem::remove_all(path.string() + ".tmp");  // RocksDB builds the clone there.
    rocksdb::Checkpoint* created = nullptr;
    handle_->check(rocksdb::Checkpoint::Create(&handle_->database(), &created));
    const std::unique_ptr<rocksdb::Checkpoint> checkpoint{created};
    constexpr auto without_flush = std::numeric_limits<std::uint64_t>::max();
    handle_->check(checkpoint->CreateCheckpoint(path, without_flush));
    system_files().sync_directory(path.parent_path());
  } catch (const std::system_error& error) {
    throw to_log_failure(error, path.parent_path());
  }

  void discard_files(const row_range& range) override {
    const rocksdb::Slice from{range.from}, to{range.to};
    auto& database = handle_->database();
    check_write(rocksdb::DeleteFilesInRange(&database, database.DefaultColumnFamily(), &from, &to, false));
  }

  void set_temporary(bool is_temporary) override { handle_->set_temporary(is_temporary); }

  database_usage usage() const override {
    using properties = rocksdb::DB::Properties;
    database_usage measured;
    auto& database = handle_->database();
    database.ReleaseSnapshot(database.GetSnapshot());  // The older view may have ended too early; see pin().
    database.GetIntProperty(properties::kTotalSstFilesSize, &measured.file_bytes);
    database.GetIntProperty(properties::kEstimatePendingCompactionBytes, &measured.compaction_bytes);
    return measured;
  }

  std::vector<std::string> list_files() const override {
    std::vector<rocksdb::LiveFileMetaData> files;
    handle_->database().GetLiveFilesMetaData(&files);
    std::vector<std::string> names(files.size());
    std::ranges::transform(files, names.begin(), &rocksdb::LiveFileMetaData::relative_filename);
    return names;
  }

  /// The default options come with a cache of their own, which is empty.
  void verify_file(const std::string& name) const override {
    const auto status = rocksdb::VerifySstFileChecksum({}, {}, handle_->path() / name);
    if (!status.ok() && std::ranges::contains(list_files(), name)) handle_->check(status);
  }

 private:
  /// The manifest has the first and the last name of files that are long gone. RocksDB begins a new one only
  /// when it is full, so this fills it with a long name that no row can have.
  void renew_manifest(const rocksdb::CompactRangeOptions& options) {
    auto& database = handle_->database();
    const std::string filler(database.GetDBOptions().max_manifest_file_size / 2, '\xff');
    commit([&](row_batch& batch) { batch.erase(filler); });
    const rocksdb::Slice name{filler};
    for (int pass = 0; pass < 2; ++pass) check_write(database.CompactRange(options, &name, &name));
    // The next change begins a manifest without the filler.
    commit([&](row_batch& batch) { batch.erase(filler.substr(0, 2)); });
  }

  /// A write that has failed cannot be repeated, even if it only lacked space.
  void check_write(const rocksdb::Status& status) const {
    if (may_pass(kind_of(status))) throw handle_->failure(log_error::failed, status.ToString());
    handle_->check(status);
  }

  void require_space(std::uint64_t size) const {
    std::error_code unknown;  // The result is then the highest number, and the write finds out.
    if (std::filesystem::space(handle_->path(), unknown).available < free_bytes_min_ + size)
      throw handle_->failure(log_error::no_space, "the disk is almost full");
  }

  void write(const std::function<void(row_batch&)>& fill) {
    rocks_batch batch{*handle_};
    fill(batch);
    require_space(batch.changes.GetDataSize());
    rocksdb::WriteOptions options;
    options.disableWAL = true;
    check_write(handle_->database().Write(options, &batch.changes));
  }

  const std::shared_ptr<rocks_handle> handle_;
  const std::uint64_t free_bytes_min_;
  std::mutex commit_mutex_;  ///< compact() commits, too.
};

class rocks_engine final : public row_engine {
 public:
  explicit rocks_engine(const rocks_settings& settings)
      : options_{rocks_options(settings)}, free_bytes_min_{settings.free_bytes_min} {}

  std::shared_ptr<row_database> create(const std::filesystem::path& path) override try {
    auto claimed = claim(path);
    std::filesystem::remove_all(path);
    std::filesystem::create_directory(path);
    system_files().sync_directory(path.parent_path());
    auto options = options_;
    options.create_if_missing = true;
    return std::make_shared<rocks_database>(std::make_shared<rocks_handle>(std::move(claimed), path, options),
                                            free_bytes_min_);
  } catch (const std::system_error& error) {
    throw to_log_failure(error, path.parent_path());
  }

  std::shared_ptr<row_database> open(const std::filesystem::path& path) override try {
    auto claimed = claim(path);
    if (!std::filesystem::exists(path / "CURRENT"))
      throw log_failure{log_error::damaged, path.string() + ": the database is missing"};
    return std::make_shared<rocks_database>(
        std::make_shared<rocks_handle>(std::move(claimed), path, options_), free_bytes_min_);
  } catch (const std::system_error& error) {
    throw to_log_failure(error, path.parent_path());
  }

  void remove(const std::filesystem::path& path) override try {
    const auto claimed = claim(path);
    std::filesystem::remove_all(path);
  } catch (const std::system_error& error) {
    throw to_log_failure(error, path.parent_path());
  }

 private:
  const rocksdb::Options options_;
  const std::uint64_t free_bytes_min_;
};

}  // namespace

std::shared_ptr<row_engine> make_rocks_engine(const rocks_settings& settings) {
  return std::make_shared<rocks_engine>(settings);
}

}  // namespace bulwark::consensus::rows

// SPDX-License-Identifier: BSD-3-Clause
#include "rocks_options.hpp"

#include <rocksdb/cache.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/listener.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/table_properties_collectors.h>

namespace bulwark::consensus::rows {

namespace {

/// RocksDB's own log would contain the names of rows, and need space on a full disk.
class silent_logger final : public rocksdb::Logger {
 public:
  silent_logger() : Logger{rocksdb::InfoLogLevel::HEADER_LEVEL} {}

  using Logger::Logv;
  void Logv(const char* /*format*/, va_list /*arguments*/) override {}
};

/// Stops a database at its first failed flush or compaction, until it is opened again. If RocksDB 7.8 is
/// resumed after a full disk instead, it can hang or lose flushes that it has reported as done.
class no_recovery final : public rocksdb::EventListener {
 public:
  void OnBackgroundError(rocksdb::BackgroundErrorReason /*reason*/, rocksdb::Status* error) override {
    *error = rocksdb::Status{*error, rocksdb::Status::Severity::kUnrecoverableError};
  }
  void OnErrorRecoveryBegin(rocksdb::BackgroundErrorReason /*reason*/, rocksdb::Status /*error*/,
                            bool* is_automatic) override {
    *is_automatic = false;
  }
};

/// Indexes and filters are cached in small blocks like the data, so memory does not grow with the rows.
rocksdb::BlockBasedTableOptions table_options(std::size_t cache_bytes) {
  constexpr int cache_shard_bits = 3, filter_bits_per_row = 10;
  rocksdb::BlockBasedTableOptions table;
  table.format_version = 5;  // RocksDB 7.8 cannot read the default of later releases.
  table.block_cache = rocksdb::NewLRUCache(cache_bytes, cache_shard_bits);
  table.block_size = 8u << 10;
  table.cache_index_and_filter_blocks = true;
  table.index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table.filter_policy.reset(rocksdb::NewBloomFilterPolicy(filter_bits_per_row));
  table.partition_filters = true;
  return table;
}

void set_compaction(rocksdb::Options& options, const rocks_settings& settings) {
  constexpr double deletion_ratio = 0.3;
  options.compression = settings.compresses ? rocksdb::kLZ4Compression : rocksdb::kNoCompression;
  options.level_compaction_dynamic_level_bytes = true;
  options.target_file_size_base = settings.file_bytes;
  options.target_file_size_multiplier = 2;
  options.max_bytes_for_level_base = 4 * settings.file_bytes;
  // Deletions are small, so the size of their files would never cause the compaction that frees the space.
  options.table_properties_collector_factories.push_back(
      rocksdb::NewCompactOnDeletionCollectorFactory(0, 0, deletion_ratio));
  options.bytes_per_sync = 1u << 20;  // One large sync would delay those of the log.
}

}  // namespace

rocksdb::Options rocks_options(const rocks_settings& settings) {
  rocksdb::Options options;
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table_options(settings.cache_bytes)));
  set_compaction(options, settings);

  // Each commit flushes, so the write buffer holds one batch at most.
  options.arena_block_size = 256u << 10;
  options.avoid_flush_during_shutdown = true;
  options.allow_fallocate = false;

  // Opening takes about the same time at any size.
  options.max_open_files = 256;
  options.table_cache_numshardbits = 2;
  options.max_file_opening_threads = 1;
  options.skip_stats_update_on_db_open = true;
  options.max_manifest_file_size = 4u << 20;

  options.info_log = std::make_shared<silent_logger>();
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  options.listeners.push_back(std::make_shared<no_recovery>());
  options.max_bgerror_resume_count = 0;
  return options;
}

}  // namespace bulwark::consensus::rows

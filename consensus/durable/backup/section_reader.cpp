// SPDX-License-Identifier: BSD-3-Clause
#include "backup/section_reader.hpp"

#include "backup/backup_format.hpp"
#include "backup/loaded_group.hpp"
#include "bulwark/consensus/core/state_pieces.hpp"
#include "partitions/partition_directory.hpp"

namespace bulwark::consensus::partitions {

namespace {

class section_reader {
 public:
  explicit section_reader(section_sinks make_sink) : make_sink_{std::move(make_sink)} {}

  void take(std::string_view piece) {
    if (header_.size() < backup_header_bytes) {
      if (!fill_buffer(header_, backup_header_bytes, piece)) return;
      read_header();
    }
    if (shards_.count == 0) return require_readable(section_->take(piece));
    while (fill_buffer(section_header_, section_header_bytes, piece)) {
      if (!section_) {
        wire_reader in{section_header_};
        begin_section(in.take<std::uint32_t>());
        section_left_ = in.take<std::uint64_t>();
      }
      const auto part = piece.substr(0, section_left_);
      piece.remove_prefix(part.size());
      section_left_ -= part.size();
      require_readable(section_->take(part));
      if (section_left_ > 0) return;
      end_section();
    }
  }

  void finish() {
    if (header_.size() < backup_header_bytes) read_header();
    if (shards_.count == 0) end_section();
    require_readable(has_root_ && section_header_.empty());
  }

 private:
  void read_header() {
    if (!header_.starts_with(backup_mark)) {
      begin_section(root_index);
      return require_readable(section_->take(header_));
    }
    wire_reader in{std::string_view{header_}.substr(backup_mark.size())};
    const auto version = in.take<std::uint8_t>();
    require_readable(version == backup_version || version == backup_version_with_splits);
    if (version == backup_version) {
      shards_.first_count = shards_.count = in.take<std::uint32_t>();
    } else {
      shards_.count = in.take<std::uint16_t>();
      shards_.first_count = in.take<std::uint16_t>();
    }
    require_readable(shards_.first_count > 0 && shards_.first_count <= shards_.count &&
                     shards_.count <= partitions_max);
  }

  void begin_section(std::uint32_t partition) {
    require_readable(std::exchange(has_root_, true) ? partition <= shards_.count : partition == root_index);
    auto sink = make_sink_(partition, shards_);
    section_ = std::make_unique<rows::backup_splitter>(std::move(sink.contents));
    on_end_ = std::move(sink.on_end);
  }

  void end_section() {
    require_readable(section_->finish());
    on_end_();
    section_.reset();
    section_header_.clear();
  }

  const section_sinks make_sink_;
  bytes header_, section_header_;
  shard_layout shards_;
  bool has_root_ = false;
  std::unique_ptr<rows::backup_splitter> section_;
  std::function<void()> on_end_;
  std::uint64_t section_left_ = 0;
};

}  // namespace

void read_sections(const backup_reader& read, section_sinks make_sink) {
  section_reader reader{std::move(make_sink)};
  read([&](std::string_view piece) { reader.take(piece); });
  reader.finish();
}

}  // namespace bulwark::consensus::partitions

// SPDX-License-Identifier: BSD-3-Clause
#include "extraction.hpp"

#include "backup/backup_format.hpp"

namespace bulwark::backups {

using consensus::placement::root_index;

/// A counter that grows by less than a million in a second stays below this, even if it was raised before.
token_raiser raiser_for(const restore_point& point, std::int64_t now_ms) {
  constexpr std::uint64_t tokens_per_ms = 1000, margin = 1'000'000'000;
  const auto floor = tokens_per_ms * static_cast<std::uint64_t>(std::max(now_ms, point.name.time_ms));
  return [floor](std::uint64_t counter) { return std::max(counter + margin, floor); };
}

void replay_group(archive_reader& archive, const restore_point& point, std::uint32_t group,
                  const replay_options& options, const std::function<void(consensus::group_replay&)>& use) {
  auto scratch = options.scratch;
  scratch.files->create_directories(scratch.path);
  scratch.path /= std::to_string(group);
  {
    consensus::group_replay replay{options.program, group, scratch};
    archive.read_base(point, group, [&](std::string_view piece) { replay.load(piece); });
    replay.finish_loading();
    archive.read_log(point, group, [&](std::uint64_t slot, const std::vector<std::string_view>& commands) {
      replay.apply(consensus::slot{slot}, commands);
    });
    use(replay);
  }
  // A group without rows has created nothing.
  if (std::filesystem::exists(scratch.path)) consensus::rows::row_directory{scratch}.remove_files();
}

void extract_point(archive_reader& archive, const restore_point& point, const replay_options& options,
                   const std::function<void(std::uint32_t, consensus::group_replay&)>& prepare,
                   const consensus::piece_sink& write) {
  std::vector groups{root_index};
  for (const auto& [group, position] : point.groups)
    if (group != root_index) groups.push_back(group);
  for (const auto group : groups)
    replay_group(archive, point, group, options, [&](consensus::group_replay& replay) {
      prepare(group, replay);
      if (point.partitions > 0) {
        std::uint64_t size = 0;
        replay.write_backup([&](std::string_view piece) { size += piece.size(); });
        auto header = group == root_index
                          ? consensus::partitions::backup_header({point.first_partitions, point.partitions})
                          : "";
        wire_writer{header}.write(group, size);
        write(header);
      }
      replay.write_backup(write);
    });
}

}  // namespace bulwark::backups

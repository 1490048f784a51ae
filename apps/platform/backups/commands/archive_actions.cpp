// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "admin/backup_file.hpp"
#include "admin/backup_view.hpp"
#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "admin/saved_state_files.hpp"
#include "admin/storage_view.hpp"
#include "backup/key_export.hpp"
#include "backup_actions.hpp"
#include "cli/part_command.hpp"
#include "core/data/collection_rules.hpp"
#include "opened_archive.hpp"
#include "os/work_folder.hpp"
#include "storage/rocks_engine.hpp"

namespace bulwark::backups {

namespace {

using nlohmann::ordered_json;

ordered_json describe_keyed_service(const consensus::saved_keys& saved, const std::string& service) {
  using consensus::keys::collection_kind;
  std::uint64_t keys = 0, items = 0, files = 0, size = 0;
  static_cast<void>(saved.visit(service, {}, [&](const consensus::saved_key& key) {
    ++keys;
    size += key.state.bytes.size();
    for (const auto& header : key.collections) {
      if (header.kind != collection_kind::items && header.kind != collection_kind::file) continue;
      files += header.kind == collection_kind::file ? 1 : 0;
      key.visit_elements(header, [&](const consensus::key_data::found_element& element) {
        items += header.kind == collection_kind::items ? 1 : 0;
        size += element.value.bytes.size();
      });
    }
  }));
  return {{"service", service}, {"kind", "keyed service"}, {"count", keys},
          {"items", items},     {"files", files},          {"bytes", size}};
}

ordered_json describe_contents(const program_data& program, const cluster::work_folder& work) {
  auto rows = ordered_json::array();
  if (const auto keys = cluster::verify_saved(program.store, work / "backup").keys)
    rows.push_back({{"service", "store"}, {"kind", "key-value store"}, {"count", *keys}});
  cluster::backup_file file{work / "backup"};
  const consensus::saved_keys saved{
      file.reader(),
      {consensus::rows::make_rocks_engine({}), &consensus::system_files(), work / "keys", "verify"},
      consensus::saved_keys::content::everything};
  for (const auto& service : saved.services()) rows.push_back(describe_keyed_service(saved, service));
  for (const auto& [queue, jobs] : saved.job_counts())
    rows.push_back({{"service", queue}, {"kind", "job queue"}, {"count", jobs}});
  for (const auto& name : saved.other_states())
    rows.push_back({{"service", name}, {"kind", "replicated state"}});
  return rows;
}

/// Returns whether a running cluster owns this archive, and has noted the result for the point.
bool tell_cluster(const cluster::common_options& common, const cluster::restore_request& request,
                  const restore_point& point, nlohmann::json result) try {
  const auto backups =
      cluster::backups_in(cluster::observe(cluster::resolve_cluster(common), common.timeout));
  if (cluster::field<std::string>(backups, "location") != request.archive.resolved().location) return false;
  result.update(
      {{"do", "note_verified"}, {"owner", point.owner}, {"time", cluster::time_text(point.name.time_ms)}});
  ask_leader(common, result);
  return true;
} catch (const cluster::failure&) {
  return false;
}

/// Returns whether the cluster has been told to replace the base that the bad object belongs to.
bool report_damage(const cluster::common_options& common, const cluster::restore_request& request,
                   const opened_archive& archive) {
  const auto& fault = archive.fault();
  if (!fault || fault->cause == bad_object::fault::other_key) return false;
  for (const auto& [group, position] : archive.point().groups)
    if (fault->name.starts_with(base_folder(group)) || fault->name.starts_with(log_folder(group)))
      return tell_cluster(common, request, archive.point(),
                          {{"base", position.base.id}, {"damage", fault->what()}});
  return false;
}

}  // namespace

std::filesystem::path reading_options::work_path() const {
  const auto path = request.default_work_folder();
  return work_directory.empty() ? path : work_directory / path.filename();
}

void list_restore_points(const cluster::common_options& common, const cluster::restore_request& request) {
  auto rows = ordered_json::array();
  const auto objects = open_store(request.archive.resolved());
  const auto points = list_points(*objects);
  if (points.empty() && !objects->get(head_name)) throw archive_error{"there is no archive at this location"};
  for (const auto& point : points)
    rows.push_back({{"sequence", point.sequence}, {"time", cluster::time_text(point.time_ms)}});
  print_reply(common, {{"points", rows}}, [&] { print_rows(rows, {"sequence", "time"}); });
}

void verify_archive(const program_data& program, const cluster::common_options& common,
                    const reading_options& options, bool checks_all) {
  const cluster::work_folder work{options.work_path()};
  opened_archive archive{program, options.request};
  try {
    archive.extract(work / "rows", work / "backup");
  } catch (const cluster::failure& cause) {
    if (!report_damage(common, options.request, archive)) throw;
    throw cluster::failure{cause.code(), cause.what(),
                           "the cluster takes a new base if its newest restore points need that object; "
                           "verify again afterwards"};
  }
  const auto time = cluster::time_text(archive.point().name.time_ms);
  ordered_json result{{"ok", true},
                      {"time", time},
                      {"bytes", std::filesystem::file_size(work / "backup")},
                      {"contents", describe_contents(program, work)}};
  if (checks_all) result["checked_points"] = archive.check_all();
  result["recorded"] =
      tell_cluster(common, options.request, archive.point(), {{"time_ms", archive.point().name.time_ms}});
  print_reply(common, result, [&] {
    std::cout << "The restore point of " << time << " is intact, and has "
              << cluster::size_text(result.at("bytes")) << " of data.\n";
    if (checks_all)
      std::cout << "So are the objects of all " << result.at("checked_points") << " restore points.\n";
    if (result.at("recorded") != true) std::cout << "No running cluster has recorded this result.\n";
    std::cout << '\n';
    print_rows(result.at("contents"), {"service", "kind", "count", "items", "files", "bytes"});
  });
}

void extract_backup(const program_data& program, const cluster::common_options& common,
                    const cluster::restore_request& request, const std::string& file) {
  const cluster::work_folder work{file + ".unfinished-extraction"};
  opened_archive archive{program, request};
  archive.extract(work / "rows", file);
  const auto time = cluster::time_text(archive.point().name.time_ms);
  print_reply(common, {{"ok", true}, {"time", time}, {"file", file}}, [&] {
    std::cout << file << " has the restore point of " << time << "; it is not encrypted\n";
  });
}

}  // namespace bulwark::backups

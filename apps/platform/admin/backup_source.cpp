// SPDX-License-Identifier: BSD-3-Clause
#include "admin/backup_source.hpp"

#include "admin/backup_file.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "os/forked_task.hpp"

namespace bulwark::cluster {

backup_source::backup_source(const store_support& store, std::string location, const restore_request* options,
                             const std::filesystem::path& work_parent)
    : file_{std::move(location)} {
  auto request = options ? *options : restore_request{};
  request.archive.location = file_;
  const bool is_archive = request.is_from_archive();
  if (file_.empty() && (request.pauses_work || request.time_ms || !request.archive.key_files.empty()))
    throw failure{exit_code::usage, "--key-file, --to-time and --paused need --restore"};
  if (file_.empty()) return;
  if (!is_archive && request.time_ms)
    throw failure{exit_code::usage,
                  "--to-time needs an archive and its --key-file; a backup file has only one time"};
  if (is_archive && !store.extract_archive)
    throw failure{exit_code::usage, "only a program that calls run_program() can restore an archive"};
  folder_path_ = work_parent.empty() ? request.default_work_folder() : work_parent / "unfinished-restore";
  if (is_archive) {
    file_ = work_file("backup");
    run_forked([&] { store.extract_archive(request, work_file("rows"), file_); });
    return;
  }
  if (store.import_file) import_foreign_file(store);
  if (request.pauses_work) add_pause();
}

std::string backup_source::work_file(const char* name) {
  if (!folder_) folder_.emplace(folder_path_);
  return *folder_ / name;
}

void backup_source::import_foreign_file(const store_support& store) try {
  auto imported = store.import_file(file_);
  if (!imported) return;
  consensus::named_machines state{std::move(imported), {}};
  const auto cursor = state.begin_backup();
  const auto writer = consensus::make_saved_state_writer(work_file("backup"), "import", consensus::slot{1});
  for (bool has_more = true; has_more;) {
    std::string piece;
    has_more = cursor->next(1u << 20, piece);
    writer->append(piece);
  }
  writer->seal();
  file_ = work_file("backup");
} catch (const std::runtime_error& problem) {
  throw failure(exit_code::unhealthy, file_ + ": " + problem.what(), "nothing was imported");
}

void backup_source::add_pause() try {
  backup_file original{file_};
  auto commands = original.first_commands();
  commands.push_back(work_pause_command(true));
  const auto writer = consensus::make_saved_state_writer(work_file("paused"), "paused", original.id().at);
  writer->append(first_commands_header(commands));
  original.reader()([&](std::string_view piece) { writer->append(piece); });
  writer->seal();
  file_ = work_file("paused");
} catch (const consensus::log_failure& problem) {
  throw failure(exit_code::unhealthy, problem.what());
}

}  // namespace bulwark::cluster

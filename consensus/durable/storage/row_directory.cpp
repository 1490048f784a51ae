// SPDX-License-Identifier: BSD-3-Clause
#include "row_directory.hpp"

#include <algorithm>

#include "checked_file.hpp"
#include "log/log_files.hpp"

namespace bulwark::consensus::rows {

namespace {

bool has_entry(file_layer& files, const std::filesystem::path& directory, const std::string& name) try {
  return std::ranges::contains(files.list(directory), name);
} catch (const std::system_error& error) {
  if (error.code() == std::errc::no_such_file_or_directory) return false;
  throw to_log_failure(error, directory);
}

}  // namespace

std::optional<std::string> noted_damage(file_layer& files, const std::filesystem::path& path) {
  return read_checked_file(files, path / "damaged");
}

row_directory::row_directory(const row_location& location)
    : engine_{*location.engine},
      files_{*location.files},
      path_{location.path},
      owner_{location.owner},
      claim_{engine_.claim(path_)} {}

bool row_directory::read_current() {
  // If the file is lost or damaged, a repair must not take the place of the only database.
  is_b_current_ = has_entry(files_, path_, "b");
  const auto current = read_checked_file(files_, path_ / "current");
  if (!current) return false;
  const auto name = current->substr(0, 1);
  if (name != "a" && name != "b")
    throw log_failure{
        log_error::failed,
        path_.string() + ": the rows have an unknown format; a newer release may have written them"};
  if (current != name + owner_)
    throw log_failure{log_error::foreign, path_.string() + ": the rows belong to another cluster or group"};
  is_b_current_ = name == "b";
  return true;
}

std::shared_ptr<row_database> row_directory::open() try {
  // If the file `current` is lost, the databases must stay. The snapshot then shows that rows are missing.
  const bool has_database = read_current();
  if (has_entry(files_, path_, "a.tmp")) engine_.remove(path_ / "a.tmp");  // A clone was interrupted.
  if (has_database) remove_spare();  // Opening needs space, which an interrupted transfer may have taken.
  if (const auto damage = noted_damage(files_, path_)) {
    is_marked_ = true;
    throw log_failure{log_error::damaged, *damage};
  }
  return has_database ? engine_.open(path_ / (is_b_current_ ? "b" : "a")) : nullptr;
} catch (const log_failure& failure) {
  if (failure.code() == log_error::damaged) mark_damaged(failure.what());
  throw;
}

void row_directory::create_directory() try {
  files_.create_directories(path_);
  files_.sync_directory(path_.parent_path());
} catch (const std::system_error& error) {
  throw to_log_failure(error, path_);
}

std::shared_ptr<row_database> row_directory::create(std::string_view name) {
  create_directory();
  return engine_.create(path_ / name);
}

void row_directory::write_current(std::string_view name) try {
  write_checked_file(files_, path_ / "current", std::string{name} + owner_);
  is_b_current_ = name == "b";
} catch (const log_failure& failure) {
  throw log_failure{log_error::failed, failure.what(), failure.cause(), failure.directory()};
}

std::shared_ptr<row_database> row_directory::create_first() {
  auto database = create("a");
  write_current("a");
  return database;
}

void row_directory::clone_first(const row_database& source,
                                const std::function<void(row_database&)>& prepare) {
  if (read_current()) return;
  create_directory();
  if (const auto claimed = engine_.claim(path_ / "a")) source.clone_to(path_ / "a");
  const auto database = engine_.open(path_ / "a");
  database->set_temporary(true);
  prepare(*database);
  database->set_temporary(false);
  write_current("a");
}

std::shared_ptr<row_database> row_directory::create_spare() {
  auto database = create(spare_name());
  database->set_temporary(true);
  return database;
}

void row_directory::make_current(row_database& spare) try {
  spare.set_temporary(false);
  write_current(spare_name());
  if (!is_marked_.exchange(false)) return;
  files_.remove(path_ / "damaged");
  files_.sync_directory(path_);
} catch (const std::system_error& error) {
  throw log_failure{log_error::failed, error.what()};
}

void row_directory::remove_spare() { engine_.remove(path_ / spare_name()); }

void row_directory::remove_files() try {
  for (const auto* database : {"a", "a.tmp", "b"}) engine_.remove(path_ / database);
  for (const auto& name : files_.list(path_)) files_.remove(path_ / name);
  files_.remove(path_);
} catch (const std::system_error& error) {
  throw to_log_failure(error, path_);
}

void row_directory::mark_damaged(const std::string& description) try {
  if (!is_marked_.exchange(true)) write_checked_file(files_, path_ / "damaged", description);
} catch (const log_failure&) {
  // The caller reports the damage itself, which matters more.
}

}  // namespace bulwark::consensus::rows

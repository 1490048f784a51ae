// SPDX-License-Identifier: BSD-3-Clause
#include "backup/key_export.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <sys/file.h>
#include <sys/stat.h>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/actors/known_schemas.hpp"
#include "bulwark/cluster/unique_fd.hpp"
#include "bulwark/consensus/file_log_store.hpp"
#include "bulwark/consensus/saved_state.hpp"
#include "cli/part_command.hpp"
#include "cli/store_commands.hpp"
#include "frontends/json_text.hpp"
#include "key_transfers.hpp"
#include "parts/stored_value_json.hpp"
#include "storage/rocks_engine.hpp"
#include "storage/row_directory.hpp"

namespace bulwark {

namespace {

using cluster::exit_code, cluster::failure;

/// Lies beside the file, because the space for temporary files is often small. Its name is fixed, so that the
/// next export removes what an interrupted one has left.
class export_folder {
 public:
  explicit export_folder(const std::string& file)
      : path_{std::filesystem::absolute(file).string() + ".unfinished-export"} {
    const auto cannot_write = [&] {
      return failure{exit_code::unhealthy, file + " cannot be written: " + std::strerror(errno)};
    };
    if (::mkdir(path_.c_str(), S_IRWXU) != 0 && errno != EEXIST) throw cannot_write();
    lock_ = cluster::unique_fd{::open(path_.c_str(), O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
    struct stat found {};
    if (::fstat(lock_.get(), &found) != 0) throw cannot_write();
    if (found.st_uid != ::geteuid() || (found.st_mode & (S_IRWXG | S_IRWXO)) != 0)
      throw failure{exit_code::unhealthy, path_ + " is in the way, and is not private to this user"};
    if (::flock(lock_.get(), LOCK_EX | LOCK_NB) != 0)
      throw failure{exit_code::unhealthy, "another export is writing " + file};
    for (const auto& leftover : std::filesystem::directory_iterator{path_})
      std::filesystem::remove_all(leftover);
  }
  export_folder(const export_folder&) = delete;
  export_folder& operator=(const export_folder&) = delete;
  ~export_folder() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }

  [[nodiscard]] std::string operator/(const char* name) const { return path_ + '/' + name; }

 private:
  std::string path_;
  cluster::unique_fd lock_;
};

std::string line_for_key(const std::string& key, const packed& state) {
  const auto schema = schema_of(state);
  if (!schema || !pass_over(schema->root(), state.bytes).is_whole)
    throw failure{exit_code::unhealthy,
                  "the state of the key \"" + key + "\" has a field that only CAF can read"};
  return json_text_of({json_value::object{{"key", exact_text_as_json(key)},
                                          {"state", stored_value_as_json(state, json_fidelity::exact)}}});
}

void publish_export(const std::string& written, const std::string& file) {
  const cluster::unique_fd descriptor{::open(written.c_str(), O_WRONLY | O_CLOEXEC)};
  if (::fchmod(descriptor.get(), S_IRUSR | S_IWUSR) != 0 || ::fsync(descriptor.get()) != 0 ||
      ::rename(written.c_str(), file.c_str()) != 0)
    throw failure{exit_code::unhealthy, file + " cannot be written: " + std::strerror(errno)};
}

}  // namespace

std::uint64_t export_key_file(const cluster::common_options& common, const std::string& service,
                              const std::string& file, const std::string& backup) {
  if (file == "-" || (std::filesystem::exists(file) && !std::filesystem::is_regular_file(file)))
    throw failure{exit_code::usage, file + " is not a regular file"};
  if (std::error_code ignored; std::filesystem::equivalent(file, backup, ignored))
    throw failure{exit_code::usage, "the export would replace its own backup"};
  const export_folder work{file};
  auto stable_name = service;
  if (backup.empty()) {
    stable_name =
        ask_part(common, key_admin_name, {{"action", "describe"}, {"service", service}}).at("stable_name");
    cluster::save_backup_quietly(common, work / "backup");
  }
  consensus::saved_state_reader saved{backup.empty() ? work / "backup" : backup};
  saved.read([](std::string_view) {});  // This verifies the checksums.

  std::ofstream output{work / "lines", std::ios::binary};
  std::uint64_t keys = 0;
  const bool has_service = consensus::export_keys(
      [&saved](const consensus::piece_sink& take) { saved.read(take); },
      {consensus::rows::make_rocks_engine({}), &consensus::system_files(), work / "rows", "export"},
      stable_name,
      [&](const std::string& key, const packed& state) {
        output << line_for_key(key, state) << '\n';
        ++keys;
      });
  if (!has_service)
    throw failure{exit_code::unhealthy, "the backup has no keyed service " + stable_name,
                  "a renamed service is stored under its first name"};
  if (!output.flush())
    throw failure{exit_code::unhealthy, file + " cannot be written: " + std::strerror(errno)};
  publish_export(work / "lines", file);
  return keys;
}

}  // namespace bulwark

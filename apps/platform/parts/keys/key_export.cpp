// SPDX-License-Identifier: BSD-3-Clause
#include "backup/key_export.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <sys/stat.h>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "admin/backup_file.hpp"
#include "admin/job_admin_service_name.hpp"
#include "bulwark/actors/known_schemas.hpp"
#include "bulwark/cluster/unique_fd.hpp"
#include "bulwark/consensus/file_log_store.hpp"
#include "cli/part_command.hpp"
#include "cli/store_commands.hpp"
#include "frontends/json_text.hpp"
#include "key_transfers.hpp"
#include "os/work_folder.hpp"
#include "parts/stored_value_json.hpp"
#include "storage/rocks_engine.hpp"
#include "storage/row_directory.hpp"

namespace bulwark {

namespace {

using cluster::exit_code, cluster::failure;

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
  // It lies beside the file, because the space for temporary files is often small.
  const cluster::work_folder work{file + ".unfinished-export"};
  auto stable_name = service;
  if (backup.empty()) {
    stable_name =
        ask_part(common, key_admin_name, {{"action", "describe"}, {"service", service}}).at("stable_name");
    cluster::save_backup_quietly(common, work / "backup");
  }
  cluster::backup_file saved{backup.empty() ? work / "backup" : backup};

  std::ofstream output{work / "lines", std::ios::binary};
  std::uint64_t keys = 0;
  const bool has_service = consensus::export_keys(
      saved.reader(),
      {consensus::rows::make_rocks_engine({}), &consensus::system_files(), work / "rows", "export"},
      stable_name, [&](const std::string& key, const packed& state) {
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

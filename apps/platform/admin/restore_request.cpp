// SPDX-License-Identifier: BSD-3-Clause
#include "admin/restore_request.hpp"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdlib>

#include "bulwark/actors/core/rfc3339.hpp"
#include "bulwark/actors/core/stable_hash.hpp"

namespace bulwark::cluster {

namespace {

void default_to_environment(std::string& value, std::initializer_list<const char*> variables) {
  for (const auto* name : variables)
    if (const char* const found = std::getenv(name); found && value.empty()) value = found;
}

void make_absolute(std::string& path) {
  if (!path.empty()) path = std::filesystem::absolute(path).string();
}

/// `take` gets each occurrence in turn.
void add_text_option(CLI::App& command, const char* name, const char* type, const char* help,
                     const std::function<void(const std::string&)>& take) {
  if (command.get_option_no_throw(name)) return;
  const auto take_all = [take](const CLI::results_t& texts) {
    for (const auto& text : texts) take(text);
    return true;
  };
  command.add_option(name, take_all, help)
      ->type_name(type)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->group(restore_option_group);
}

}  // namespace

archive_access archive_access::resolved() const {
  auto result = *this;
  if (is_s3()) {
    default_to_environment(result.endpoint, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
    default_to_environment(result.region, {"AWS_REGION", "AWS_DEFAULT_REGION"});
    default_to_environment(result.ca_file, {"AWS_CA_BUNDLE"});
    if (!credentials_file.empty()) default_to_environment(result.profile, {"AWS_PROFILE"});
  } else if (!location.contains("://")) {
    make_absolute(result.location);
  }
  while (result.location.size() > 1 && result.location.ends_with('/') && !result.location.ends_with("://"))
    result.location.pop_back();
  for (auto& file : result.key_files) make_absolute(file);
  make_absolute(result.credentials_file);
  make_absolute(result.ca_file);
  return result;
}

bool restore_request::is_from_archive() const {
  const std::filesystem::path path = archive.location;
  std::error_code ignored;
  if (path.empty() || std::filesystem::is_regular_file(path, ignored)) return false;
  return archive.is_s3() || !archive.key_files.empty() || std::filesystem::exists(path / "head", ignored) ||
         std::filesystem::is_directory(path / "points", ignored);
}

std::filesystem::path restore_request::default_work_folder() const {
  return std::filesystem::temp_directory_path() /
         ("bulwark-restore-" + std::to_string(::geteuid()) + '-' +
          std::to_string(stable_hash_of(archive.resolved().location)));
}

void add_archive_options(CLI::App& command, archive_access& archive) {
  add_text_option(command, "--key-file", "FILE",
                  "File with the archive's key; repeat it if the key was rotated",
                  [&archive](const std::string& file) { archive.key_files.push_back(file); });
  const auto add = [&](const char* name, std::string& value, const char* type, const char* help) {
    add_text_option(command, name, type, help, [&value](const std::string& text) { value = text; });
  };
  add("--s3-endpoint", archive.endpoint, "URL", "Server other than Amazon's (default: AWS_ENDPOINT_URL)");
  add("--s3-region", archive.region, "NAME", "Region of the bucket (default: AWS_REGION, or us-east-1)");
  add("--s3-credentials-file", archive.credentials_file, "FILE", "File in the format of ~/.aws/credentials");
  add("--s3-ca-file", archive.ca_file, "FILE", "Certificates to trust instead of the system's");
}

void add_point_options(CLI::App& command, restore_request& request) {
  add_archive_options(command, request.archive);
  const auto read_time = [&request](const std::string& text) {
    const auto time = detail::parse_rfc3339(text);
    if (!time)
      throw CLI::ValidationError{
          "--to-time", "expected a valid time with its seconds and its zone, such as 2027-03-01T14:05:00Z"};
    request.time_ms = time->seconds.time_since_epoch().count() * 1000 + time->fraction.count() / 1'000'000;
  };
  add_text_option(command, "--to-time", "TIME",
                  "Take the last restore point up to this time (default: the newest)", read_time);
}

void add_restore_options(CLI::App& command, restore_request& request) {
  add_point_options(command, request);
  if (command.get_option_no_throw("--paused")) return;
  command
      .add_flag("--paused", request.pauses_work,
                "Restore with jobs, schedules, reminders, outboxes and workflows paused")
      ->group(restore_option_group);
}

std::string time_text(std::int64_t unix_time_ms) {
  const std::chrono::milliseconds time{unix_time_ms};
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
  return detail::format_rfc3339({std::chrono::sys_seconds{seconds}, time - seconds});
}

}  // namespace bulwark::cluster

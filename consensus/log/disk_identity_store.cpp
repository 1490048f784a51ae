// SPDX-License-Identifier: BSD-3-Clause
#include "disk_identity_store.hpp"

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <sstream>
#include <string>
#include <system_error>
#include <utility>

#include "bulwark/consensus/file_layer.hpp"
#include "bulwark/consensus/log_store.hpp"
#include "checked_text.hpp"
#include "log_files.hpp"
#include "random_not_zero.hpp"
#include "simulated_files.hpp"

namespace bulwark::consensus {
namespace {

constexpr const char* disk_file_name = "disk";
constexpr std::string_view disk_file_title = "bulwark disk";
constexpr unsigned disk_file_version = 1;

std::string hex_of(disk_id disk) {
  char text[20];
  std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(number(disk)));
  return text;
}

std::uint64_t parse_disk_field(std::string_view text, int base) {
  std::uint64_t parsed = 0;
  std::from_chars(text.data(), text.data() + text.size(), parsed, base);
  return parsed;
}

const char* standing_name(disk_standing standing) {
  switch (standing) {
    case disk_standing::sound: return "sound";
    case disk_standing::fresh: return "fresh";
    case disk_standing::forgot: break;
  }
  return "forgot";
}

std::string encode_disk_file(const own_disk& identity) {
  std::ostringstream text;
  text << disk_file_title << "\nformat " << disk_file_version << "\ndisk " << hex_of(identity.id)
       << "\nstanding " << standing_name(identity.standing) << '\n';
  for (const auto& [node, disk] : identity.others) text << to_string(node) << ' ' << hex_of(disk) << '\n';
  return with_checksum(text.str());
}

own_disk decode_disk_file(const std::string& text) {
  own_disk parsed;
  std::istringstream lines{text};
  std::string line;
  std::getline(lines, line);
  static_cast<void>(take_field(lines, "format"));
  parsed.id = disk_id{parse_disk_field(take_field(lines, "disk"), 16)};
  const auto standing = take_field(lines, "standing");
  for (const auto candidate : {disk_standing::sound, disk_standing::fresh, disk_standing::forgot})
    if (standing == standing_name(candidate)) parsed.standing = candidate;
  while (std::getline(lines, line) && line.starts_with('n')) {
    const auto space = std::min(line.find(' '), line.size() - 1);
    const node_id node{static_cast<std::uint32_t>(parse_disk_field(line.substr(1, space - 1), 10))};
    parsed.others[node] = disk_id{parse_disk_field(line.substr(space + 1), 16)};
  }
  return parsed;
}

own_disk new_disk(disk_standing standing) { return {disk_id{random_not_zero()}, standing, {}}; }

}  // namespace

bool has_log(const std::filesystem::path& log_directory) {
  if (!path_exists(log_directory)) return false;
  const auto names = system_files().list(log_directory);
  return std::ranges::any_of(names, [](const std::string& name) {
    return name.ends_with(".log") || name.ends_with(".snap") || name == "beginning";
  });
}

void disk_identity_store::begin(const std::filesystem::path& log_directory, earlier_log before) {
  const auto file = log_directory / disk_file_name;
  const bool log_exists = has_log(log_directory);
  try {
    if (path_exists(file)) {
      if (!log_exists && disk_identity_store{file}.now().standing == disk_standing::sound)
        write_whole(file, encode_disk_file(new_disk(disk_standing::forgot)));
      return;
    }
    system_files().create_directories(log_directory);
    system_files().sync_directory(std::filesystem::absolute(log_directory).parent_path());
    auto standing = disk_standing::fresh;
    if (log_exists) {
      standing = disk_standing::sound;
    } else if (before == earlier_log::expected) {
      standing = disk_standing::forgot;
    }
    write_whole(file, encode_disk_file(new_disk(standing)));
  } catch (const std::system_error& error) {
    throw to_log_failure(error);
  }
}

std::shared_ptr<disk_identity_store> disk_identity_store::open(const std::filesystem::path& log_directory) {
  const auto file = log_directory / disk_file_name;
  return path_exists(file) ? std::make_shared<disk_identity_store>(file) : nullptr;
}

disk_identity_store::disk_identity_store(std::filesystem::path file) : file_{std::move(file)} {
  std::string text;
  try {
    text = read_all(*system_files().open(file_, open_mode::read));
  } catch (const std::system_error& error) {
    throw to_log_failure(error);
  }
  identity_ = decode_disk_file(text);
  id_ = identity_.id;
  if (identity_.id == disk_id::none || encode_disk_file(identity_) != text)
    throw log_failure{log_error::damaged,
                      file_.string() +
                          ": the file is damaged. If most other voters are healthy, remove the directory " +
                          file_.parent_path().string() + ", and the group will readmit the node"};
}

own_disk disk_identity_store::now() const {
  const std::lock_guard guard{mutex_};
  return identity_;
}

disk_id disk_identity_store::note(node_id node, disk_id disk) {
  const std::lock_guard guard{mutex_};
  if (const auto known = identity_.others.find(node); known != identity_.others.end()) return known->second;
  auto next = identity_;
  next.others.emplace(node, disk);
  write(next);
  return disk;
}

void disk_identity_store::note_standing(disk_standing standing) {
  const std::lock_guard guard{mutex_};
  if (identity_.standing == disk_standing::forgot) return;  // It may have been renumbered a moment ago.
  auto next = identity_;
  next.standing = standing;
  if (next != identity_) write(next);
}

void disk_identity_store::renumber() {
  const std::lock_guard guard{mutex_};
  write({disk_id{random_not_zero()}, disk_standing::forgot, identity_.others});
}

void disk_identity_store::write(const own_disk& identity) {
  try {
    write_whole(file_, encode_disk_file(identity));
  } catch (const std::system_error& error) {
    throw to_log_failure(error);
  }
  identity_ = identity;
  id_ = identity.id;
}

}  // namespace bulwark::consensus

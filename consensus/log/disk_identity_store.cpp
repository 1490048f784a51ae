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

namespace bulwark::consensus {
namespace {

constexpr const char* book_name = "disk";
constexpr std::string_view book_title = "bulwark disk";
constexpr unsigned book_version = 1;

std::string hex_of(disk_id disk) {
  char text[20];
  std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(number(disk)));
  return text;
}

std::uint64_t book_number(std::string_view text, int base) {
  std::uint64_t found = 0;
  std::from_chars(text.data(), text.data() + text.size(), found, base);
  return found;
}

const char* standing_name(disk_standing standing) {
  switch (standing) {
    case disk_standing::sound: return "sound";
    case disk_standing::fresh: return "fresh";
    case disk_standing::forgot: break;
  }
  return "forgot";
}

std::string encode_book(const own_disk& what) {
  std::ostringstream text;
  text << book_title << "\nformat " << book_version << "\ndisk " << hex_of(what.id) << "\nstanding "
       << standing_name(what.standing) << '\n';
  for (const auto& [node, disk] : what.others) text << to_string(node) << ' ' << hex_of(disk) << '\n';
  return with_checksum(text.str());
}

own_disk decode_book(const std::string& text) {
  own_disk found;
  std::istringstream lines{text};
  std::string line;
  std::getline(lines, line);
  static_cast<void>(take_field(lines, "format"));
  found.id = disk_id{book_number(take_field(lines, "disk"), 16)};
  const auto standing = take_field(lines, "standing");
  for (const auto one : {disk_standing::sound, disk_standing::fresh, disk_standing::forgot})
    if (standing == standing_name(one)) found.standing = one;
  while (std::getline(lines, line) && line.starts_with('n')) {
    const auto blank = std::min(line.find(' '), line.size() - 1);
    const node_id node{static_cast<std::uint32_t>(book_number(line.substr(1, blank - 1), 10))};
    found.others[node] = disk_id{book_number(line.substr(blank + 1), 16)};
  }
  return found;
}

own_disk new_disk(disk_standing standing) { return {disk_id{random_not_zero()}, standing, {}}; }

}  // namespace

bool has_log(const std::filesystem::path& log_directory) {
  if (!std::filesystem::exists(log_directory)) return false;
  const auto names = system_files().list(log_directory);
  return std::ranges::any_of(names, [](const std::string& name) {
    return name.ends_with(".log") || name.ends_with(".snap") || name == "beginning";
  });
}

void disk_identity_store::begin(const std::filesystem::path& log_directory, earlier_log before) {
  const auto file = log_directory / book_name;
  const bool is_there = has_log(log_directory);
  try {
    if (std::filesystem::exists(file)) {
      if (!is_there && disk_identity_store{file}.now().standing == disk_standing::sound)
        write_whole(file, encode_book(new_disk(disk_standing::forgot)));
      return;
    }
    system_files().create_directories(log_directory);
    system_files().sync_directory(std::filesystem::absolute(log_directory).parent_path());
    const auto standing = is_there                          ? disk_standing::sound
                          : before == earlier_log::expected ? disk_standing::forgot
                                                            : disk_standing::fresh;
    write_whole(file, encode_book(new_disk(standing)));
  } catch (const std::system_error& error) {
    throw to_log_failure(error);
  }
}

std::shared_ptr<disk_identity_store> disk_identity_store::open(const std::filesystem::path& log_directory) {
  const auto file = log_directory / book_name;
  return std::filesystem::exists(file) ? std::make_shared<disk_identity_store>(file) : nullptr;
}

disk_identity_store::disk_identity_store(std::filesystem::path file) : file_{std::move(file)} {
  std::string text;
  try {
    text = read_all(*system_files().open(file_, open_mode::read));
  } catch (const std::system_error& error) {
    throw to_log_failure(error);
  }
  known_ = decode_book(text);
  id_ = known_.id;
  if (known_.id == disk_id::none || encode_book(known_) != text)
    throw log_failure{log_error::damaged,
                      file_.string() +
                          ": not as it was written. If most other voters are well, remove the folder " +
                          file_.parent_path().string() + ": the group takes the node in again"};
}

own_disk disk_identity_store::now() const {
  const std::lock_guard guard{mutex_};
  return known_;
}

disk_id disk_identity_store::note(node_id node, disk_id disk) {
  const std::lock_guard guard{mutex_};
  if (const auto known = known_.others.find(node); known != known_.others.end()) return known->second;
  auto next = known_;
  next.others.emplace(node, disk);
  write(next);
  return disk;
}

void disk_identity_store::note_standing(disk_standing standing) {
  const std::lock_guard guard{mutex_};
  if (known_.standing == disk_standing::forgot) return;  // It may have been renumbered a moment ago.
  auto next = known_;
  next.standing = standing;
  if (next != known_) write(next);
}

void disk_identity_store::renumber() {
  const std::lock_guard guard{mutex_};
  write({disk_id{random_not_zero()}, disk_standing::forgot, known_.others});
}

void disk_identity_store::write(const own_disk& what) {
  try {
    write_whole(file_, encode_book(what));
  } catch (const std::system_error& error) {
    throw to_log_failure(error);
  }
  known_ = what;
  id_ = what.id;
}

}  // namespace bulwark::consensus

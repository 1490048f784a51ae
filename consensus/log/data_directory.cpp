// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/data_directory.hpp"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <mutex>
#include <sstream>
#include <system_error>
#include <utility>

#include "bulwark/actors/errno_error.hpp"
#include "bulwark/consensus/file_layer.hpp"
#include "checked_text.hpp"
#include "disk_identity_store.hpp"
#include "log_files.hpp"
#include "simulated_files.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::string_view first_line = "bulwark data directory";
constexpr const char* lost_name = "lost-word";
constexpr unsigned format_version = 1;
constexpr unsigned newest_format = 3;
constexpr std::size_t cluster_name_max = 255;

std::string utc_now() {
  const auto now = std::time(nullptr);
  std::tm parts{};
  ::gmtime_r(&now, &parts);
  char text[32];
  std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &parts);
  return text;
}

std::string encode_identity(const data_identity& identity) {
  std::ostringstream text;
  text << first_line << "\nformat " << format_version << "\ncluster " << identity.cluster << "\nnode "
       << number(identity.node) << "\ncreated " << utc_now() << '\n';
  return with_checksum(text.str());
}

std::string encode_lost(const lost_word& what) {
  const auto text = "no vote up to slot " + std::to_string(number(what.no_vote_up_to)) +
                    "\nno ballot up to round " + std::to_string(what.no_round_up_to) + '\n';
  return with_checksum(text);
}

std::string describe(const std::string& cluster, const std::string& node) {
  return "node n" + node + " of cluster \"" + cluster + '"';
}

/// Returns 0 for a format that this release does not know.
unsigned known_format(const std::string& text) {
  for (auto format = format_version; format <= newest_format; ++format)
    if (text == std::to_string(format)) return format;
  return 0;
}

bool is_printable(std::string_view text) {
  return std::all_of(text.begin(), text.end(),
                     [](char c) { return static_cast<unsigned char>(c) >= ' ' && c != 0x7f; });
}

}  // namespace

data_directory::data_directory(std::filesystem::path path, data_identity identity) : path_{std::move(path)} {
  if (identity.cluster.empty() || identity.cluster.size() > cluster_name_max ||
      !is_printable(identity.cluster))
    throw log_failure{log_error::foreign, "a cluster id must have 1 to 255 printable characters"};
  try {
    system_files().create_directories(path_);
    if (!simulated_disk_of_process()) lock();
    const bool had_identity = path_exists(path_ / "identity");
    if (had_identity) check_identity(identity);
    // Whoever finds an identity without the book of a log knows that there was a log: so the book comes
    // first.
    if (had_identity || !has_log(log_path()))
      disk_identity_store::begin(log_path(), had_identity ? earlier_log::expected : earlier_log::none);
    if (!had_identity) write_identity(identity);
    read_lost();
  } catch (const std::system_error& error) {
    if (lock_ >= 0) ::close(lock_);
    throw to_log_failure(error);
  } catch (...) {
    if (lock_ >= 0) ::close(lock_);
    throw;
  }
}

data_directory::~data_directory() {
  if (lock_ >= 0) ::close(lock_);
}

data_directory::data_directory(data_directory&& other) noexcept
    : path_{std::move(other.path_)}, lost_{other.lost_}, lock_{std::exchange(other.lock_, -1)} {}

data_directory& data_directory::operator=(data_directory&& other) noexcept {
  std::swap(path_, other.path_);
  std::swap(lost_, other.lost_);
  std::swap(lock_, other.lock_);
  return *this;
}

void data_directory::lock() {
  const auto file_path = (path_ / "lock").string();
  lock_ = ::open(file_path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0640);
  if (lock_ < 0) throw_errno("open " + file_path);
  if (::flock(lock_, LOCK_EX | LOCK_NB) != 0) {
    if (errno != EWOULDBLOCK) throw_errno("lock " + file_path);
    char holder[32] = {};
    const auto got = ::pread(lock_, holder, sizeof holder - 1, 0);
    const std::string_view text{holder, got > 0 ? static_cast<std::size_t>(got) : 0};
    const auto pid = text.substr(0, text.find('\n'));
    throw log_failure{log_error::locked,
                      path_.string() + " is in use by " +
                          (pid.empty() ? "another process" : "process " + std::string{pid})};
  }
  // Only for the text above, which can do without it on a full disk; the lock is the kernel's.
  const auto pid = std::to_string(::getpid()) + '\n';
  if (::ftruncate(lock_, 0) == 0) static_cast<void>(!::pwrite(lock_, pid.data(), pid.size(), 0));
}

std::string data_directory::lock_identity() const {
  std::string boot_id;
  std::ifstream{"/proc/sys/kernel/random/boot_id"} >> boot_id;
  struct stat file {};
  if (boot_id.empty() || ::fstat(lock_, &file) != 0) return {};
  return boot_id + ' ' + std::to_string(file.st_dev) + ' ' + std::to_string(file.st_ino);
}

void data_directory::check_identity(const data_identity& identity) const {
  const auto file_path = path_ / "identity";
  const auto text = read_all(*system_files().open(file_path, open_mode::read));
  if (!has_checksum(text))
    throw log_failure{log_error::damaged, file_path.string() + ": its checksum does not match"};
  std::istringstream lines{text};
  std::string title;
  std::getline(lines, title);
  const auto version = take_field(lines, "format");
  if (title != first_line || known_format(version) == 0)
    throw log_failure{log_error::damaged, file_path.string() + ": format \"" + version +
                                              "\" is not known, expected " + std::to_string(format_version)};
  const auto cluster = take_field(lines, "cluster");
  const auto node = take_field(lines, "node");
  if (cluster != identity.cluster || node != std::to_string(number(identity.node)))
    throw log_failure{log_error::foreign,
                      path_.string() + " belongs to " + describe(cluster, node) + ", expected " +
                          describe(identity.cluster, std::to_string(number(identity.node)))};
}

void data_directory::write_identity(const data_identity& identity) const {
  auto& files = system_files();
  // Segments without an identity mean that the identity was lost: to make a new one could adopt another
  // node's promises.
  if (has_log(log_path()))
    throw log_failure{log_error::damaged,
                      path_.string() + " holds a log, but its file `identity` is missing"};
  write_whole(path_ / "identity", encode_identity(identity));
  files.sync_directory(std::filesystem::absolute(path_).parent_path());
}

void data_directory::read_lost() {
  const auto file_path = path_ / lost_name;
  if (!path_exists(file_path)) return;
  const auto text = read_all(*system_files().open(file_path, open_mode::read));
  std::istringstream lines{text};
  const auto next_number = [&lines](const std::string& key) {
    const auto field = take_field(lines, key);
    std::uint64_t found = 0;
    std::from_chars(field.data(), field.data() + field.size(), found);
    return found;
  };
  lost_word found;
  found.no_vote_up_to = slot{next_number("no vote up to slot")};
  found.no_round_up_to = next_number("no ballot up to round");
  if (text != encode_lost(found))
    throw log_failure{log_error::damaged, file_path.string() + ": the file is damaged"};
  lost_ = found;
}

unsigned data_directory::format_of(const std::filesystem::path& path) {
  if (path.empty() || !path_exists(path / "identity")) return 0;
  std::istringstream lines{read_all(*system_files().open(path / "identity", open_mode::read))};
  std::string title;
  std::getline(lines, title);
  return known_format(take_field(lines, "format"));
}

void data_directory::raise_format(const std::filesystem::path& path, unsigned format) {
  static std::mutex mutex;  // The replica and the partitions raise it from different threads.
  const std::lock_guard guard{mutex};
  std::istringstream lines{read_all(*system_files().open(path / "identity", open_mode::read))};
  std::string text;
  std::getline(lines, text);
  if (known_format(take_field(lines, "format")) >= format) return;
  text += "\nformat " + std::to_string(format) + '\n';
  for (const std::string key : {"cluster", "node", "created"})
    text += key + ' ' + take_field(lines, key) + '\n';
  write_whole(path / "identity", with_checksum(text));
}

void data_directory::note_emptied() {
  disk_identity_store::open(log_path())->note_standing(disk_standing::forgot);
}

void data_directory::note_lost(const lost_word& what) {
  const lost_word all{std::max(lost_.no_vote_up_to, what.no_vote_up_to),
                      std::max(lost_.no_round_up_to, what.no_round_up_to)};
  if (all == lost_) return;
  try {
    write_whole(path_ / lost_name, encode_lost(all));
  } catch (const std::system_error& error) {
    throw to_log_failure(error);
  }
  lost_ = all;
}

}  // namespace bulwark::consensus

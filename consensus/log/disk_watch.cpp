// SPDX-License-Identifier: BSD-3-Clause
#include "disk_watch.hpp"

#include <sys/statvfs.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "bulwark/actors/spdlog.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::uint64_t gibibyte = 1u << 30;

/// "12 MiB".
std::string in_words(std::uint64_t bytes) {
  constexpr std::array units{" B", " KiB", " MiB", " GiB", " TiB"};
  std::size_t unit = 0;
  for (; bytes >= 10'000 && unit + 1 < units.size(); ++unit) bytes /= 1024;
  return std::to_string(bytes) + units.at(unit);
}

std::string in_words(const std::optional<disk_room>& room) {
  if (!room) return "";
  return ", where " + std::string{room->is_little() ? "only " : ""} + in_words(room->free_bytes) + " of " +
         in_words(room->total_bytes) + " are free" + (room->takes_files ? "" : " and no file can be added");
}

/// What is wrong with the place, and the way out.
struct trouble {
  std::string what;
  std::string way_out;
};

trouble trouble_of(const log_failure& why) {
  if (why.code() == log_error::read_only)
    return {"the file system is read-only",
            "the kernel's log (dmesg) says why; mount it for writing, and the node goes on"};
  if (why.cause() == EDQUOT)
    return {"the disk quota is used up",
            "remove other files of this user or raise the quota, and the node goes on"};
  if (why.cause() == ENOSPC || why.cause() == 0)
    return {"the disk is full", "remove other files or enlarge it, and the node goes on"};
  return {std::string{"the disk cannot be written ("} + why.what() + ')', "it is tried again every second"};
}

}  // namespace

bool disk_room::is_little() const {
  return !takes_files || free_bytes < std::min<std::uint64_t>(gibibyte, total_bytes / 10);
}

std::optional<disk_room> room_at(const std::string& directory) {
  struct statvfs facts {};
  if (::statvfs(directory.c_str(), &facts) != 0 || facts.f_blocks == 0) return std::nullopt;
  // Some file systems have no fixed number of files, and say 0 of 0.
  return disk_room{facts.f_bavail * facts.f_frsize, facts.f_blocks * facts.f_frsize,
                   facts.f_files == 0 || facts.f_favail > 0};
}

std::optional<node_warning> disk_warning(const std::string& directory, const log_failure* log,
                                         const log_failure* snapshot, const std::optional<disk_room>& room) {
  if (log != nullptr) {
    const auto found = trouble_of(*log);
    return node_warning{"disk", warning_level::problem,
                        found.what + ": the log in " + directory + in_words(room) + (room ? "," : "") +
                            " takes no records, so that the node neither votes nor leads; " + found.way_out,
                        warning_bar::starting};
  }
  if (snapshot != nullptr) {
    const auto found = trouble_of(*snapshot);
    return node_warning{"disk", warning_level::problem,
                        found.what + ": there is no room for a snapshot in " + directory + in_words(room) +
                            ", so that the log grows on; " + found.way_out};
  }
  if (!room || !room->is_little()) return std::nullopt;
  return node_warning{"disk", warning_level::note,
                      "the disk is nearly full: the log is in " + directory + in_words(room)};
}

void disk_watch::log_takes(const std::string& directory) {
  if (directory.empty()) return;
  const std::lock_guard guard{mutex_};
  directory_ = directory;
  log_.reset();
  tell();
}

void disk_watch::log_refuses(const log_failure& why) {
  const std::lock_guard guard{mutex_};
  if (!why.directory().empty()) directory_ = why.directory();
  log_ = why;
  tell();
}

void disk_watch::snapshot_saved() {
  const std::lock_guard guard{mutex_};
  if (std::exchange(snapshot_, std::nullopt)) tell();
}

void disk_watch::snapshot_refused(const log_failure& why) {
  const std::lock_guard guard{mutex_};
  snapshot_ = why;
  tell();
}

void disk_watch::look_again() {
  const std::lock_guard guard{mutex_};
  tell();
}

void disk_watch::tell() {
  if (directory_.empty()) return;
  const auto room = room_at_(directory_);
  // The next snapshot may be hours away; it will find room.
  if (snapshot_ && snapshot_->code() == log_error::no_space && room && !room->is_little()) snapshot_.reset();
  const auto found =
      disk_warning(directory_, log_ ? &*log_ : nullptr, snapshot_ ? &*snapshot_ : nullptr, room);
  const auto level = found ? std::optional{found->level} : std::nullopt;
  if (std::exchange(logged_, level) != level) {
    if (!found)
      spdlog::info("the disk under the log in {} has room again", directory_);
    else if (found->level == warning_level::problem)
      spdlog::error("{}", found->text);
    else
      spdlog::warn("{}", found->text);
  }
  if (found)
    warnings_.warn(*found);
  else
    warnings_.clear("disk");
}

}  // namespace bulwark::consensus

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/later.hpp"
#include "bulwark/supervision/services.hpp"

/// Stores files of up to 64 MiB under a key. None of these functions activates its actor. See
/// docs/collections.md.
namespace bulwark {

inline constexpr std::uint64_t key_file_bytes_max = 64u << 20;

struct key_file {
  std::string name{};
  std::uint64_t size = 0;
  std::string content_type{};
  std::chrono::sys_time<std::chrono::milliseconds> written{};
  std::string version{};  ///< Each upload gives the file another one.
};
BULWARK_FIELDS(key_file)

/// Writes one file piece by piece. Copies share the upload, and only one actor may use them. Each future must
/// have ended before the next begins, and must be started only once. After an error, the upload cannot go on.
class file_upload {
 public:
  struct progress;

  explicit file_upload(std::shared_ptr<progress> shared) : progress_{std::move(shared)} {}

  /// Keeps less than 128 KiB in memory when it ends.
  later<done> write(std::string bytes) const;
  /// Makes the file appear as a whole, in place of one with the same name.
  later<done> finish() const;
  /// Removes what was written. Otherwise that happens 10 minutes after the last write.
  later<done> abandon() const;

 private:
  std::shared_ptr<progress> progress_;
};

/// Refers to the files of one key, from any node. Reads show every change that was acknowledged before them.
class key_files {
 public:
  key_files(services names, std::string service, std::string key)
      : names_{std::move(names)}, service_{std::move(service)}, key_{std::move(key)} {}

  /// A name has 1 to 255 bytes, and is only a name: it never becomes a path.
  [[nodiscard]] file_upload upload(std::string name, std::string content_type = {}) const;
  /// Uploads a file that is in memory.
  later<done> write(std::string name, std::string bytes, std::string content_type = {}) const;
  /// Yields whether the file existed. A retry after a lost reply may yield false instead.
  later<bool> erase(std::string name) const;

  /// Yields the files in the order of their names.
  later<std::vector<key_file>> list() const;
  later<std::optional<key_file>> find(const std::string& name) const;
  /// Yields the bytes from `offset` on, but at most `bytes_max` and 1 MiB. Only the end of the file gives an
  /// empty string. The read is refused with status 410 if this version has been replaced or erased.
  later<std::string> read(const key_file& file, std::uint64_t offset = 0,
                          std::uint64_t bytes_max = key_file_bytes_max) const;

 private:
  services names_;
  std::string service_, key_;
};

}  // namespace bulwark

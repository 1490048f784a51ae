// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "admin/restore_request.hpp"

namespace bulwark::backups {

/// Says that an archive cannot be used at the moment, or not with these settings. Its text has no secret.
struct archive_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

struct listed_object {
  std::string name;
  std::uint64_t size = 0;
};

/// An archive has this object from its beginning, and before any in a folder.
inline constexpr const char* head_name = "head";

/// No valid object is larger, because no slot of a log is.
inline constexpr std::size_t object_bytes_max = 256u << 20;

/// Keeps named objects. Each call blocks, and throws archive_error. One thread uses it at a time.
class object_store {
 public:
  virtual ~object_store() = default;

  /// Returns once the object is durable. A reader gets all of it, or what was there before.
  virtual void put(const std::string& name, const std::string& content) = 0;
  /// Returns nullopt if there is no such object.
  [[nodiscard]] virtual std::optional<std::string> get(const std::string& name) = 0;
  /// Lists the objects in a folder such as "points/", ordered by their names.
  [[nodiscard]] virtual std::vector<listed_object> list(const std::string& folder) = 0;
  /// It is no error if the object does not exist.
  virtual void remove(const std::string& name) = 0;
};

/// Opens a directory or a bucket, without contacting it. @pre The access is resolved.
[[nodiscard]] std::unique_ptr<object_store> open_store(const cluster::archive_access& access);

}  // namespace bulwark::backups

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "backups/store/object_store.hpp"

namespace bulwark::backups {

/// Says that one object cannot be used, although the archive can be reached.
struct bad_object : archive_error {
  enum class fault : std::uint8_t { missing, damaged, other_key };

  bad_object(fault kind, std::string object, const std::string& text)
      : archive_error{text}, cause{kind}, name{std::move(object)} {}

  fault cause;
  std::string name;
};

[[nodiscard]] bad_object missing_object(const std::string& name);

class archive_key {
 public:
  /// Throws archive_error unless the file has a secret of sufficient length.
  explicit archive_key(const std::string& file);

  /// Identifies the key without revealing it.
  [[nodiscard]] const std::string& id() const { return id_; }
  /// Derives the key of one object.
  [[nodiscard]] std::string derive(std::string_view salt) const;

 private:
  std::string secret_, id_;
};

/// Writes a new random key with mode 0600. Throws archive_error, also if the file exists.
void create_key_file(const std::string& file);

/// Compresses, encrypts and authenticates the objects of a store; see docs/protocol.md#archives. An object
/// can be read only under its own name, and with the same `binding`. All functions throw archive_error.
class sealed_store {
 public:
  /// The first key encrypts, and all of them decrypt. @pre There is a key.
  sealed_store(std::shared_ptr<object_store> objects, std::vector<archive_key> keys)
      : objects_{std::move(objects)}, keys_{std::move(keys)} {}
  explicit sealed_store(const cluster::archive_access& access);

  /// Returns the size of the object.
  std::uint64_t put(const std::string& name, std::string_view content, const std::string& binding = {});
  /// Throws bad_object unless the object is intact.
  [[nodiscard]] std::string get(const std::string& name, const std::string& binding = {});

  [[nodiscard]] object_store& objects() { return *objects_; }
  [[nodiscard]] const std::string& key_id() const { return keys_.front().id(); }

 private:
  std::shared_ptr<object_store> objects_;
  std::vector<archive_key> keys_;
};

}  // namespace bulwark::backups

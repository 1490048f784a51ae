// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "archive_format.hpp"
#include "blocking_source.hpp"
#include "bulwark/consensus/core/snapshot.hpp"

namespace bulwark::backups {

/// Copies the state of one group into an archive, part by part.
///
/// Errors: A step may be repeated after an archive_error. After a source_error, the upload must be given up.
class base_upload {
 public:
  base_upload(const blocking_source& source, std::uint32_t group, base_image blank);
  /// Removes the copy from its node.
  ~base_upload();
  base_upload(const base_upload&) = delete;
  base_upload& operator=(const base_upload&) = delete;

  /// Returns whether the node has saved its copy. Only then does image() have a slot and a size.
  [[nodiscard]] bool poll_capture();
  /// Returns the size of the new object. @pre The copy is saved, and the upload is not complete.
  [[nodiscard]] std::uint64_t upload_part(sealed_store& store, const std::string& owner);
  [[nodiscard]] bool is_captured() const { return is_captured_; }
  [[nodiscard]] bool is_complete() const { return is_captured_ && uploaded_.size() == image_.size; }

  [[nodiscard]] std::uint32_t group() const { return capture_.group; }
  [[nodiscard]] const base_image& image() const { return image_; }
  [[nodiscard]] std::uint64_t uploaded_bytes() const { return uploaded_.size(); }

 private:
  [[nodiscard]] consensus::partitions::capture_reply read(std::uint64_t offset,
                                                          std::uint32_t bytes_max) const;

  const blocking_source& source_;
  const consensus::base_capture capture_;
  base_image image_;
  std::uint64_t expected_hash_ = 0;
  consensus::snapshot_hasher uploaded_;
  bool is_captured_ = false;
};

}  // namespace bulwark::backups

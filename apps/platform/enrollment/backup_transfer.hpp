// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>

#include "enrollment_context.hpp"

namespace bulwark::node {

// These handlers move backups through the admin port. admin/state_transfer.hpp is the client side.

/// Saves a backup to a new file. Deletes the oldest files if too many downloads are unfinished.
[[nodiscard]] nlohmann::json prepare_backup_download(const enrollment_context& context,
                                                     const nlohmann::json& request);

/// Returns one chunk of that file. At the end, it returns an empty chunk and deletes the file.
[[nodiscard]] nlohmann::json read_backup_chunk(const enrollment_context& context,
                                               const nlohmann::json& request);

/// Stores one chunk of an upload. Only a new cluster of one node accepts it.
[[nodiscard]] nlohmann::json write_backup_chunk(const enrollment_context& context,
                                                const nlohmann::json& request);

/// Verifies the upload and restarts the node from it.
[[nodiscard]] nlohmann::json restore_uploaded_backup(const enrollment_context& context,
                                                     const nlohmann::json& request);

}  // namespace bulwark::node

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

namespace bulwark::backups {

/// Returns the content of a small file, without the byte order mark and the final line ends that an editor
/// may have added. Throws archive_error.
[[nodiscard]] std::string read_secret_file(const std::string& file);

}  // namespace bulwark::backups

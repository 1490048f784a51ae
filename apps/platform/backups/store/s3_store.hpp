// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "object_store.hpp"

namespace bulwark::backups {

/// Opens a prefix of a bucket. Each call makes a few attempts; see docs/backups.md#s3. Throws archive_error.
[[nodiscard]] std::unique_ptr<object_store> open_s3_store(const cluster::archive_access& access);

}  // namespace bulwark::backups

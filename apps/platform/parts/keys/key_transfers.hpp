// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>

#include "bulwark/cluster/common_options.hpp"

/// These functions do the work of `keys export` and `keys import`, and return the number of keys. Each line
/// of their files is an object with a `key` and a `state`. They throw cluster::failure.
namespace bulwark {

/// Without a backup, it takes one from the cluster. The file appears only when it is complete.
std::uint64_t export_key_file(const cluster::common_options& common, const std::string& service,
                              const std::string& file, const std::string& backup);

/// Checks the whole file before it writes any key.
std::uint64_t import_key_file(const cluster::common_options& common, const std::string& service,
                              const std::string& file, bool only_checks);

}  // namespace bulwark

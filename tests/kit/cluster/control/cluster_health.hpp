// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <string>

#include "cluster_state.hpp"

namespace bulwark::testkit::detail {

/// Returns the running node that a majority follows, or 0.
[[nodiscard]] std::uint32_t agreed_leader(const cluster_state& cluster);

/// Returns the newest state of the group that a running node knows, or null.
[[nodiscard]] std::shared_ptr<const membership_group> newest_group(const cluster_state& cluster);

/// Returns the running node that holds the lease for the key, or 0.
[[nodiscard]] std::uint32_t find_key_host(const cluster_state& cluster, const std::string& service,
                                          const std::string& key);

/// Says why the cluster is not stable, or returns an empty string.
[[nodiscard]] std::string find_instability(const cluster_state& cluster);

}  // namespace bulwark::testkit::detail

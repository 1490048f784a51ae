// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/keyed_service.hpp"

namespace bulwark::consensus::keys {

/// Returns the child that keeps declaring this program's indexes to the tables of all partitions, so that
/// none is removed while a node needs it. It shows their progress in `status`, and searches each new unique
/// index for the duplicates from before it.
[[nodiscard]] child index_declarer_child(const keyed_kind& kind);

/// Returns a text such as "the unique index on email".
[[nodiscard]] std::string describe_index(const index_definition& index);

}  // namespace bulwark::consensus::keys

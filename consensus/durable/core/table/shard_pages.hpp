// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "row_writer.hpp"

namespace bulwark::consensus::keys {

// These move the rows of a shard to another table; see migration.hpp.

[[nodiscard]] shard_page page_at(const records& kept, const migration::position& from);
void import_page(records& kept, row_writer rows, const shard_page& page);
void erase_page(records& kept, row_writer rows, std::uint32_t shard);

}  // namespace bulwark::consensus::keys

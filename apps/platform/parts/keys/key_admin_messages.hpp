// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/byte_string.hpp"
#include "bulwark/consensus/replicated_keys.hpp"

/// The command `keys` and its service exchange these as JSON.
namespace bulwark {

struct imported_key {
  std::uint64_t line = 0;
  byte_string key{};
  byte_string state{};
};
BULWARK_FIELDS(imported_key)

struct described_service {
  std::string stable_name{};
  byte_string schema{};
  std::string index_form{};  ///< These two are a packed list of index definitions.
  byte_string indexes{};
};
BULWARK_FIELDS(described_service)

}  // namespace bulwark

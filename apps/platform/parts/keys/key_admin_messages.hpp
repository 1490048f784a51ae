// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/byte_string.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "keyed/data_protocol.hpp"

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

/// Has one message for a key that is being restored. Exactly one of the three lists has an element.
struct restore_step {
  std::string key{};
  std::vector<consensus::key_data::restore_key> start{};
  std::vector<consensus::key_data::restore_items> items{};
  std::vector<consensus::key_data::file_step> chunk{};
};
BULWARK_FIELDS(restore_step)

}  // namespace bulwark

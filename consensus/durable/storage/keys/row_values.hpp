// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/key_messages.hpp"

namespace bulwark::consensus::keys {

// A record's row begins with the bytes of its state, so that a host's patch of the state also fits the row.
// The tail has a format version (u8), the other fields, and its own size (u32). The decoders throw
// rows::damaged_row.

[[nodiscard]] std::string encode_record_tail(const kept_key& stored);
[[nodiscard]] kept_key decode_record(std::string_view value);

[[nodiscard]] std::string encode_request(const request_record& record);
[[nodiscard]] request_record decode_request(std::string_view value);

[[nodiscard]] std::string encode_number(std::uint32_t number);
[[nodiscard]] std::uint32_t decode_number(std::string_view value);

}  // namespace bulwark::consensus::keys

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>

namespace bulwark {

/// A link sends this request to a subscriber after a batch of packets. The subscriber needs no handler for
/// it: any response, even an error, shows that the packets have been processed.
struct packets_taken {};

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::packets_taken)

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>

namespace bulwark {

/// A link asks this of a subscriber, behind packets. It need not know it: any answer will do, an error too,
/// since it comes after the packets were taken.
struct packets_taken {};

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::packets_taken)

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <cstddef>
#include <cstdint>

/// A link sends these messages to itself.
namespace bulwark {

/// Nothing came of a hello.
struct hello_overdue {
  std::uint64_t session = 0;
};

/// Enough came in on a channel to give credit back.
struct settle_due {
  std::size_t channel = 0;
};

/// A peer that dials this node may have taken too long.
struct peer_overdue {
  std::uint64_t losses = 0;
};

/// A session lives on.
struct session_tick {
  std::uint64_t session = 0;
};

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::hello_overdue)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::peer_overdue)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::session_tick)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::settle_due)

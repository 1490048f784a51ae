// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/error.hpp>
#include <caf/exit_reason.hpp>
#include <caf/node_id.hpp>
#include <caf/system_messages.hpp>

namespace bulwark {

/// Of a child in another process that was out of reach before it could be watched, CAF says that it does not
/// know. What is known is that the connection was lost.
inline caf::error how_it_ended(const caf::down_msg& down, const caf::node_id& here) {
  const bool was_gone = down.source.node() != here && down.reason == caf::exit_reason::unknown;
  return was_gone ? caf::make_error(caf::exit_reason::remote_link_unreachable) : down.reason;
}

}  // namespace bulwark

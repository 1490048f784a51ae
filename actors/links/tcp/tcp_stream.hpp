// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/io/all.hpp>
#include <memory>

#include "links/pacing/paced_scribe.hpp"
#include "tcp_dial.hpp"
#include "tcp_listener.hpp"

namespace bulwark {

/// A connection of CAF that takes fewer system calls than CAF's own: it reads ahead, and writes what the
/// actors of one turn have to say at once, without asking first whether there is room. `objection`: see
/// stream_scribe::object_into().
[[nodiscard]] caf::io::scribe_ptr make_tcp_scribe(caf::actor_system& system, tcp_socket socket,
                                                  std::shared_ptr<std::string> objection = {});

/// A door of CAF to such connections.
[[nodiscard]] caf::io::doorman_ptr make_tcp_doorman(caf::actor_system& system, tcp_listener listener);

}  // namespace bulwark

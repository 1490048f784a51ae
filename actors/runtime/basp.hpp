// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// What links need of BASP, which is CAF's protocol between nodes.

#include <caf/all.hpp>
#include <caf/io/all.hpp>
#include <caf/io/basp/header.hpp>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

namespace bulwark {

/// What CAF's connections read into and write from.
using network_bytes = std::remove_reference_t<decltype(std::declval<caf::io::scribe&>().wr_buf())>;

/// CAF's actor for connections between nodes.
[[nodiscard]] caf::actor basp_of(caf::actor_system& system);

/// The connection to a node; none if there is none. For the network's thread, which alone may look it up.
[[nodiscard]] std::optional<caf::io::connection_handle> connection_to(const caf::node_id& node,
                                                                      const caf::actor& basp);

/// A frame is a header, which tells the length of the payload, and that.
inline constexpr std::size_t frame_header_bytes = caf::io::basp::header_size;

/// @pre of these three: a header is whole
[[nodiscard]] std::size_t payload_bytes_of(std::string_view header);
/// Has its header tell the length that the frame has.
void set_payload_bytes(std::string& frame);
[[nodiscard]] bool is_same_but_for_length(std::string_view header, std::string_view other);

/// Appends what CAF would write for an asynchronous message to the node at the other end.
void append_frame(caf::actor_system& system, network_bytes& out, caf::actor_id from, caf::actor_id to,
                  const caf::message& content);

/// Of the first bytes that come by a connection: if a node with another CAF sent them, which one that is and
/// the way out; else empty. Neither CAF would say why it understands nothing.
[[nodiscard]] std::string objection_to_greeting(std::string_view header);

}  // namespace bulwark

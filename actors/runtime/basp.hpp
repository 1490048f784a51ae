// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// This header gives links access to BASP, which is CAF's protocol between nodes.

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

/// The buffer type of CAF's connections.
using network_bytes = std::remove_reference_t<decltype(std::declval<caf::io::scribe&>().wr_buf())>;

struct node_config_options;

/// Configures the connections of CAF as a node needs them.
void set_network_options(caf::actor_system_config& config, const node_config_options& options);

/// Returns the CAF actor that manages connections between nodes.
[[nodiscard]] caf::actor basp_of(caf::actor_system& system);

/// Returns the connection to a node, if there is one. Only the network thread may call this.
[[nodiscard]] std::optional<caf::io::connection_handle> connection_to(const caf::node_id& node,
                                                                      const caf::actor& basp);

/// A frame consists of a header, which contains the payload length, and the payload.
inline constexpr std::size_t frame_header_bytes = caf::io::basp::header_size;

/// @pre the header is complete; this also applies to the next two functions
[[nodiscard]] std::size_t payload_bytes_of(std::string_view header);
/// Updates the payload length in the header to match the size of the frame.
void set_payload_bytes(std::string& frame);
[[nodiscard]] bool is_same_but_for_length(std::string_view header, std::string_view other);

/// Appends what CAF would write for an asynchronous message to the node at the other end.
void append_frame(caf::actor_system& system, network_bytes& out, caf::actor_id from, caf::actor_id to,
                  const caf::message& content);

/// Checks the first bytes of a connection. If the peer uses another version of CAF, it returns a message with
/// that version and the remedy, and otherwise an empty string. CAF itself would fail without an explanation.
[[nodiscard]] std::string objection_to_greeting(std::string_view header);

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#include "basp.hpp"

#include <algorithm>
#include <array>
#include <caf/io/basp/instance.hpp>
#include <caf/io/basp/version.hpp>
#include <caf/io/basp_broker.hpp>
#include <cstdint>
#include <vector>

#include "bulwark/actors/core/plain_bytes.hpp"

namespace bulwark {

namespace {

/// The server's handshake contains the BASP version. The client's handshake contains only its node id.
struct caf_release {
  std::string_view name;
  std::uint64_t basp_version;
  std::uint32_t node_id_bytes;
};
constexpr std::array caf_releases{caf_release{"0.17", 3, 32}, caf_release{"1", 8, 25}};
constexpr const auto& own_release = caf_releases[CAF_MAJOR_VERSION];

/// These offsets delimit the payload length in a header.
constexpr std::size_t length_begin = 4;
constexpr std::size_t length_end = 8;

}  // namespace

std::size_t payload_bytes_of(std::string_view header) {
  header.remove_prefix(length_begin);
  std::uint32_t length = 0;
  plain_bytes::take(header, length);
  return length;
}

void set_payload_bytes(std::string& frame) {
  std::string length;
  plain_bytes::put(length, static_cast<std::uint32_t>(frame.size() - frame_header_bytes));
  frame.replace(length_begin, length.size(), length);
}

bool is_same_but_for_length(std::string_view header, std::string_view other) {
  return header.starts_with(other.substr(0, length_begin)) && header.ends_with(other.substr(length_end));
}

std::optional<caf::io::connection_handle> connection_to(const caf::node_id& node, const caf::actor& basp) {
  auto* const broker = dynamic_cast<caf::io::basp_broker*>(caf::actor_cast<caf::abstract_actor*>(basp));
  constexpr auto exit_flags =
      caf::abstract_actor::is_shutting_down_flag | caf::abstract_actor::is_terminated_flag;
  if (!broker || broker->getf(exit_flags)) return std::nullopt;
  const auto found = broker->instance.tbl().lookup_direct(node);
  return found ? std::optional{*found} : std::nullopt;
}

std::string objection_to_greeting(std::string_view header) {
  constexpr std::uint8_t server_handshake = 0;
  constexpr std::uint8_t client_handshake = 1;
  std::uint32_t kind_and_flags = 0;
  std::uint32_t length = 0;
  std::uint64_t version = 0;
  using plain_bytes::take;
  if (!take(header, kind_and_flags) || !take(header, length) || !take(header, version)) return {};
  const auto kind = kind_and_flags >> 24;
  const auto other = std::ranges::find_if(caf_releases, [&](const caf_release& release) {
    return kind == server_handshake ? version == release.basp_version
                                    : kind == client_handshake && length == release.node_id_bytes;
  });
  if (other == caf_releases.end() || other->name == own_release.name) return {};
  return "it is built on CAF " + std::string{other->name} + " and this node on CAF " +
         std::string{own_release.name} +
         ", which cannot talk to each other. Build all nodes on the same CAF version; to change it, stop "
         "all nodes and restart them from their data or from a backup";
}

#if CAF_MAJOR_VERSION == 0

caf::actor basp_of(caf::actor_system& system) {
  return system.middleman().named_broker<caf::io::basp_broker>(caf::atom("BASP"));
}

void append_frame(caf::actor_system& system, network_bytes& out, caf::actor_id from, caf::actor_id to,
                  const caf::message& content) {
  using namespace caf::io::basp;
  std::vector<caf::strong_actor_ptr> no_stack;
  auto payload =
      caf::make_callback([&](caf::serializer& sink) -> caf::error { return sink(no_stack, content); });
  header head{message_type::direct_message, 0, 0, caf::make_message_id().integer_value(), from, to};
  instance::write(system.dummy_execution_unit(), out, head, &payload);
}

#else

caf::actor basp_of(caf::actor_system& system) { return system.middleman().get_named_broker("BASP"); }

void append_frame(caf::actor_system& system, network_bytes& out, caf::actor_id from, caf::actor_id to,
                  const caf::message& content) {
  using namespace caf::io::basp;
  auto payload = caf::make_callback([&](caf::binary_serializer& sink) { return sink.apply(content); });
  header head{message_type::direct_message, 0, 0, caf::make_message_id().integer_value(), from, to};
  instance::write(system, nullptr, out, head, &payload);
}

#endif

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/supervision/core/node_registry.hpp"
#include "net/tls_connection.hpp"

namespace bulwark::enrolment {

// These types are stored in the log and in files, and sent between nodes. Fields may only be added.
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(contact, version, address, zone)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(enrolled_node, at, key, is, replaces)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(person, key, may)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(invitation, ends_ms, uses, may, name, replaces)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(command, what, number, token, terms, key, at, now_ms,
                                                is_forced)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(verdict, why, node)
void to_json(nlohmann::json& out, const node_registry& known);
void from_json(const nlohmann::json& in, node_registry& known);

}  // namespace bulwark::enrolment

namespace bulwark::cluster {

/// A node's other ports are at these offsets from its peer port.
inline constexpr std::uint16_t resp_above = 100;
inline constexpr std::uint16_t admin_above = 200;
inline constexpr std::uint16_t monitor_above = 300;

/// Holds the addresses and credentials for connecting to a cluster. It is stored as `node.json` in a node's
/// data directory or in a user's context.
struct node_file {
  std::uint32_t format = 1;
  std::string cluster{};
  std::uint32_t id = 0;                           ///< A user has the ID 0.
  std::string certificate{}, key{}, authority{};  ///< These paths are relative to the file's directory.
  std::vector<std::string> doors{};  ///< These admin addresses are tried before those in `known`.
  enrolment::node_registry known{};
  std::vector<std::uint32_t> first_voters{};  ///< This is set if `create` or `join` wrote the file.
  std::string listen{};                       ///< Holds the last --listen. If empty, the address decides.
  bool is_address_given = false;
  bool has_begun = false;  ///< The node has had a log.
  bool is_retired = false;

  [[nodiscard]] tls_files files_in(const std::filesystem::path& directory) const;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(node_file, format, cluster, id, certificate, key, authority,
                                                doors, known, first_voters, listen, is_address_given,
                                                has_begun, is_retired)

[[nodiscard]] inline std::filesystem::path node_file_in(const std::filesystem::path& directory) {
  return directory / "node.json";
}
/// Returns nullopt if the file does not exist. Errors: throws failure (unhealthy) if it is invalid.
[[nodiscard]] std::optional<node_file> load_node_file(const std::filesystem::path& directory);
/// Errors: throws std::system_error.
void save_node_file(const std::filesystem::path& directory, const node_file& content);

[[nodiscard]] inline std::string name_of_node(std::uint32_t node) { return "n" + std::to_string(node); }
/// Returns the number in a name such as "n2", or 0 if the name has another form.
[[nodiscard]] std::uint32_t number_of(const std::string& name);
/// Returns the address of the node's admin port. Throws std::invalid_argument.
[[nodiscard]] peer_address admin_address_of(const enrolment::contact& node);

/// Returns why the registry rejects `key` as the key of `node`, or an empty string if it accepts the key.
[[nodiscard]] std::string objection_to(const enrolment::node_registry& known, std::uint32_t node,
                                       const std::string& key);

/// Connects, and verifies that the peer is `node`, or any node of the cluster if `node` is 0. Errors: throws
/// like tls_connection::dial().
[[nodiscard]] tls_connection dial_node(const peer_address& address, const node_file& identity,
                                       const std::filesystem::path& directory, std::uint32_t node,
                                       std::chrono::milliseconds timeout);

/// A token has the form "bw1.AUTHORITY.SECRET". The fingerprint of the CA's key identifies the cluster, and
/// the secret grants access.
struct join_token {
  std::string authority;
  std::string secret;

  /// Errors: throws failure (usage). The message never contains the token.
  static join_token parse(std::string text);
  /// Reads a token from a file, or from standard input for "-". Errors: throws failure (usage).
  static join_token read(const std::string& file);
  [[nodiscard]] std::string text() const { return "bw1." + authority + '.' + secret; }
};

}  // namespace bulwark::cluster

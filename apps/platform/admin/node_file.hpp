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

// In the log, in files and between nodes. Fields are only ever added.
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

/// The other ports of a node lie so far above that of its links.
inline constexpr std::uint16_t resp_above = 100;
inline constexpr std::uint16_t admin_above = 200;
inline constexpr std::uint16_t monitor_above = 300;

/// What it takes to find a cluster and to be let in: `node.json` in the data of a node, or in a person's
/// context.
struct node_file {
  std::uint32_t format = 1;
  std::string cluster{};
  std::uint32_t id = 0;                           ///< 0: a person
  std::string certificate{}, key{}, authority{};  ///< files, from that directory on
  std::vector<std::string> doors{};  ///< ports for administration to be tried before those in `known`
  enrolment::node_registry known{};
  std::vector<std::uint32_t> first_voters{};  ///< not empty if `create` or `join` has made it
  std::string listen{};                       ///< as it was told last; empty: by its address
  bool is_address_given = false;
  bool has_begun = false;  ///< it has had a log
  bool is_retired = false;

  [[nodiscard]] tls_files files_in(const std::filesystem::path& directory) const;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(node_file, format, cluster, id, certificate, key, authority,
                                                doors, known, first_voters, listen, is_address_given,
                                                has_begun, is_retired)

[[nodiscard]] inline std::filesystem::path node_file_in(const std::filesystem::path& directory) {
  return directory / "node.json";
}
/// None if there is none. Errors: throws failure (unhealthy) if it cannot be understood.
[[nodiscard]] std::optional<node_file> load_node_file(const std::filesystem::path& directory);
/// Errors: throws std::system_error.
void save_node_file(const std::filesystem::path& directory, const node_file& what);

[[nodiscard]] inline std::string name_of_node(std::uint32_t node) { return "n" + std::to_string(node); }
/// The number in "n2"; 0 if it is no such name.
[[nodiscard]] std::uint32_t number_of(const std::string& name);
/// Its port for administration. Throws std::invalid_argument.
[[nodiscard]] peer_address admin_address_of(const enrolment::contact& node);

/// Why `known` does not take the holder of this key for that node; empty if it does.
[[nodiscard]] std::string objection_to(const enrolment::node_registry& known, std::uint32_t node,
                                       const std::string& key);

/// Dials a node of that cluster: this one, or any if it is 0. Errors: as tls_connection::dial().
[[nodiscard]] tls_connection dial_node(const peer_address& door, const node_file& own,
                                       const std::filesystem::path& directory, std::uint32_t node,
                                       std::chrono::milliseconds limit);

/// "bw1.AUTHORITY.SECRET": the fingerprint of the authority's key, by which the cluster is known, and what
/// lets in.
struct join_token {
  std::string authority;
  std::string secret;

  /// Errors: throws failure (usage), without the text.
  static join_token parse(std::string text);
  /// From a file; "-" is standard input. Errors: as above, and if it cannot be read.
  static join_token read(const std::string& file);
  [[nodiscard]] std::string text() const { return "bw1." + authority + '.' + secret; }
};

}  // namespace bulwark::cluster

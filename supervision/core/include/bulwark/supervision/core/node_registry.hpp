// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <variant>

/// Records the nodes, users and invitations of a cluster that can grow. The membership tracks which nodes are
/// up, whereas this registry changes only when a node or user joins, moves or leaves. Keys and tokens are
/// stored as fingerprints.
namespace bulwark::enrolment {

/// Holds the contact details that a node announces.
struct contact {
  std::uint64_t version = 0;  ///< The node increments this. It is 0 before the first announcement.
  std::string address{};      ///< The "host:port" of the node's links.
  std::string zone{};

  friend bool operator==(const contact&, const contact&) = default;
};

enum class standing : std::uint8_t {
  joining,  ///< The node has a number, but has not announced itself yet.
  in,
  leaving,   ///< The node is about to lose its vote.
  released,  ///< The node has no vote and must stop.
};

struct enrolled_node {
  contact at{};
  std::string key{};  ///< If this is empty, any key certified by the CA is accepted.
  standing is = standing::in;
  std::uint32_t replaces = 0;  ///< The replaced node leaves if it is down when this node is ready.

  friend bool operator==(const enrolled_node&, const enrolled_node&) = default;
};

/// Each of the first four rights includes those before it. The last two lie between `read` and `operate`, and
/// neither includes the other.
enum class right : std::uint8_t { none, read, operate, node, backup, manage };

[[nodiscard]] constexpr bool includes(right held, right needed) {
  if (held == needed || needed == right::none) return true;
  if (needed == right::read) return held != right::none;
  return held == right::node || (held == right::operate && needed != right::node);
}

struct person {
  std::string key{};
  right may = right::read;

  friend bool operator==(const person&, const person&) = default;
};

struct invitation {
  std::int64_t ends_ms = 0;  ///< The expiry time, in milliseconds since the Unix epoch.
  std::uint32_t uses = 1;
  right may = right::node;
  std::string name{};  ///< The name of the invited user.
  std::uint32_t replaces = 0;

  friend bool operator==(const invitation&, const invitation&) = default;
};

/// Repeating a command immediately has no further effect.
struct command {
  enum class kind : std::uint8_t {
    none,
    invite,
    admit,
    announce,
    leave,
    release,
    forget,
    settle,
    set_voters,
    revoke,
    set_client_tls,  ///< `number` is 1 or 0, and `key` holds the further host names.
    stay             ///< Undoes `leave`, unless the node has been released.
  };
  kind what = kind::none;
  std::uint32_t number = 0;  ///< The node's number, or the number of voters.
  std::string token{};       ///< `invite` and `admit` use this.
  invitation terms{};        ///< `invite` uses this, and `revoke` uses its name.
  std::string key{};         ///< `admit` uses this.
  contact at{};              ///< `announce` uses this, and so does `admit` for a node.
  std::int64_t now_ms = 0;   ///< `invite` and `admit` use this.
  bool is_forced = false;    ///< This permits `leave` even if only one voter would remain.
};

enum class refusal : std::uint8_t {
  none,
  not_founded,
  no_such_token,
  address_taken,
  full,
  unknown,
  unsafe,
  last_node,
  malformed
};

struct verdict {
  refusal why = refusal::none;
  std::uint32_t node = 0;  ///< The node that was admitted, or that already has the address.
};

/// This state machine is deterministic and not thread-safe. Node numbers are never reused: a number up to
/// `highest` that is missing from `nodes` is permanently retired.
struct node_registry {
  static constexpr std::size_t nodes_max = 32;
  static constexpr std::size_t invitations_max = 64;
  static constexpr std::size_t persons_max = 128;

  std::uint64_t revision = 0;  ///< This is 0 until the registry is in the log.
  std::uint32_t highest = 0;
  std::uint32_t voters = 0;  ///< The maximum number of voters: 1, 3 or 5. With 0, operators choose them.
  std::map<std::uint32_t, enrolled_node> nodes{};
  std::map<std::string, invitation> invitations{};  ///< The key is the token.
  std::map<std::string, person> persons{};          ///< The key is the user's name.
  bool has_client_tls = false;  ///< The nodes serve other machines, with certificates of the cluster's CA.
  std::string client_hosts{};   ///< Further names for those certificates, with commas.

  /// Initializes the registry. It has no effect unless `revision` is 0.
  void found(node_registry initial);
  verdict apply(const command& request);

  /// Merges a registry from the log or from another node into a node's local copy. It keeps the higher
  /// revision, and the latest contact details of each node.
  void take_in(const node_registry& other);

  [[nodiscard]] bool is_retired(std::uint32_t node) const { return node <= highest && !nodes.contains(node); }
  /// Returns whether the node is retired or released, and must therefore stop permanently.
  [[nodiscard]] bool has_ended(std::uint32_t node) const;
  /// Returns the node with this key, or 0 if there is none.
  [[nodiscard]] std::uint32_t node_with(const std::string& key) const;
  /// Returns null if the invitation does not exist or has expired.
  [[nodiscard]] const invitation* invitation_for(const std::string& token, std::int64_t now_ms) const;

  friend bool operator==(const node_registry&, const node_registry&) = default;
};
using node_register = node_registry;  ///< Release 0.2.0 used this name.

}  // namespace bulwark::enrolment

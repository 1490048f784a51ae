// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <variant>

/// Which machines and people belong to a cluster that can grow, and who is invited. Unlike the membership,
/// which tells who is up, it changes only when somebody comes, moves or goes. Keys and tokens are
/// fingerprints.
namespace bulwark::enrolment {

/// What a node says of itself.
struct contact {
  std::uint64_t version = 0;  ///< counted by that node; 0: it has said nothing yet
  std::string address{};      ///< "host:port" of its links
  std::string zone{};

  friend bool operator==(const contact&, const contact&) = default;
};

enum class standing : std::uint8_t {
  joining,  ///< it has its number, and has not been heard of since
  in,
  leaving,   ///< it is to lose its vote
  released,  ///< it has none, and is to stop
};

struct enrolled_node {
  contact at{};
  std::string key{};  ///< empty: whichever the authority vouches for
  standing is = standing::in;
  std::uint32_t replaces = 0;  ///< that node leaves if it is down when this one is ready

  friend bool operator==(const enrolled_node&, const enrolled_node&) = default;
};

/// Each includes those before it.
enum class right : std::uint8_t { none, read, operate, node };

struct person {
  std::string key{};
  right may = right::read;

  friend bool operator==(const person&, const person&) = default;
};

struct invitation {
  std::int64_t ends_ms = 0;  ///< since 1970
  std::uint32_t uses = 1;
  right may = right::node;
  std::string name{};  ///< of a person
  std::uint32_t replaces = 0;

  friend bool operator==(const invitation&, const invitation&) = default;
};

/// Each has the effect of one if it is repeated at once.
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
    set_client_tls  ///< `number` is 1 or 0, and `key` holds the further host names.
  };
  kind what = kind::none;
  std::uint32_t number = 0;  ///< of the node, or of the voters
  std::string token{};       ///< invite, admit
  invitation terms{};        ///< invite; revoke has the name
  std::string key{};         ///< admit
  contact at{};              ///< admit of a node, announce
  std::int64_t now_ms = 0;   ///< invite, admit
  bool is_forced = false;    ///< leave: also if only one would vote then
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
  std::uint32_t node = 0;  ///< that was admitted, or has the address
};

/// A state machine: deterministic, not thread-safe. A number is given once; one up to `highest` that is not
/// among the nodes is retired for good.
struct node_registry {
  static constexpr std::size_t nodes_max = 32;
  static constexpr std::size_t invitations_max = 64;
  static constexpr std::size_t persons_max = 128;

  std::uint64_t revision = 0;  ///< 0: it is not in the log yet
  std::uint32_t highest = 0;
  std::uint32_t voters = 0;  ///< at most so many vote: 1, 3 or 5; 0: people choose them
  std::map<std::uint32_t, enrolled_node> nodes{};
  std::map<std::string, invitation> invitations{};  ///< by token
  std::map<std::string, person> persons{};          ///< by name
  bool has_client_tls = false;  ///< The nodes serve other machines, with certificates of the cluster's CA.
  std::string client_hosts{};   ///< Further names for those certificates, with commas.

  /// No effect unless its revision is 0.
  void found(node_registry with);
  verdict apply(const command& what);

  /// For the copy that a node keeps beside the log, from the log or from another node: takes the later of the
  /// two, and of each node what that has said last.
  void take_in(const node_registry& other);

  [[nodiscard]] bool is_retired(std::uint32_t node) const { return node <= highest && !nodes.contains(node); }
  /// It is retired or released: it is to stop for good.
  [[nodiscard]] bool has_ended(std::uint32_t node) const;
  /// 0 if none has it.
  [[nodiscard]] std::uint32_t node_with(const std::string& key) const;
  /// Null if there is none, or it has ended.
  [[nodiscard]] const invitation* invitation_for(const std::string& token, std::int64_t now_ms) const;

  friend bool operator==(const node_registry&, const node_registry&) = default;
};
using node_register = node_registry;  ///< Release 0.2.0 used this name.

}  // namespace bulwark::enrolment

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/kv/core/blocked_clients.hpp"
#include "bulwark/kv/core/database_size.hpp"
#include "bulwark/kv/core/reply.hpp"
#include "bulwark/kv/core/settings.hpp"
#include "bulwark/kv/core/subscription_gate.hpp"
#include "bulwark/kv/core/subscription_kind.hpp"

namespace bulwark::kv {

/// Where clients reach a node.
struct resp_address {
  std::string host{};
  std::uint16_t port = 0;

  friend bool operator==(const resp_address&, const resp_address&) = default;
};

/// What one client connection is called and speaks.
struct client_record {
  std::uint64_t id = 0;
  std::string address{};        ///< of the client, "127.0.0.1:40000"
  std::string local_address{};  ///< of the node
  std::string name{};           ///< by CLIENT SETNAME
  std::string library_name{};   ///< by CLIENT SETINFO
  std::string library_version{};
  protocol spoken = protocol::resp2;
  std::string user{};           ///< as whom it has logged in; empty: it has not
  bool needs_password = false;  ///< it comes from another machine, and may not act as a user without one
  std::string_view command = "NULL";                          ///< its last, by the name in the table
  std::vector<std::string> channels{}, patterns{}, shards{};  ///< that it has subscribed to; sorted
  bool monitors = false;                                      ///< it has said MONITOR
  bool wants_dump = false;                                    ///< it has said REPLCONF RDB-ONLY 1
  bool lacks_database = false;                                ///< Its last SELECT has failed.
  std::string announced_host{};  ///< Where it is told to find this node; empty: at `local_address`.
  std::uint8_t database = 0;

  [[nodiscard]] std::string_view user_name() const { return user.empty() ? default_user : user; }
  [[nodiscard]] std::size_t subscriptions() const {
    return channels.size() + patterns.size() + shards.size();
  }
  [[nodiscard]] const std::vector<std::string>& subscribed(subscription_kind kind) const;
  [[nodiscard]] bool is_subscribed(subscription_kind kind, std::string_view topic) const;
  /// Returns whether that has changed anything.
  bool set_subscribed(subscription_kind kind, std::string_view topic, bool is_wanted);
  /// How often it gets a message of that channel.
  [[nodiscard]] std::size_t receptions_of(std::string_view channel, bool is_sharded) const;
  /// Whether its user has all that it has subscribed to, and MONITOR if it monitors.
  [[nodiscard]] bool may_listen(const store_settings& settings) const;
  [[nodiscard]] bool only_listens() const { return subscriptions() > 0 && spoken == protocol::resp2; }
};

/// Returns the line that CLIENT LIST shows at other nodes for a client of `node`, or an empty string if the
/// client has no name.
[[nodiscard]] std::string describe_for_peers(const client_record& client, std::string_view node);

/// Something that a client was not let do, once or more often.
struct denied_attempt {
  denial what{};
  std::string user{};
  client_record client{};
  std::string_view context = "toplevel";  ///< or "multi", or "lua"; a literal
  std::uint64_t count = 1;
  duration age{};
};
using denied_try = denied_attempt;  ///< Release 0.2.0 used this name.

/// What the node's replica says of itself.
struct replica_view {
  std::string role{};        ///< "leader", "follower" or "candidate"
  std::uint32_t leader = 0;  ///< number of the node that leads; 0 if none is known
  std::string ballot{};
  std::uint64_t chosen = 0;
  std::uint64_t applied = 0;
  std::uint64_t elections = 0;
  bool quorum = false;

  [[nodiscard]] bool leads() const { return role == "leader"; }
};

/// Facts of the node that do not change while it runs.
struct server_facts {
  std::string node{};     ///< "n1"
  std::string cluster{};  ///< name of the cluster
  std::string version{};  ///< of bulwark
  std::uint16_t port = 0;
  std::uint64_t process = 0;
  std::size_t connections_max = 0;
  std::uint64_t memory_bytes_max = 0;  ///< 0: no bound
  std::size_t bulk_bytes_max = 0;
  bool has_tls = false;
};

/// Counts that change.
struct server_counts {
  std::uint64_t uptime_seconds = 0;
  std::uint64_t connections = 0;
  std::uint64_t connections_accepted = 0;
  std::uint64_t connections_refused = 0;
  std::uint64_t commands = 0;
  std::uint64_t keys = 0;  ///< of this replica, which may lag behind the leader's
  std::uint64_t keys_bytes = 0;
  std::uint64_t revision = 0;
  std::uint64_t ending = 0, scripts = 0, expired = 0, evicted = 0, hits = 0,
                misses = 0;  ///< see machine_totals
  std::uint64_t commands_a_second = 0;
  std::uint64_t unix_seconds = 0;
  double user_seconds = 0, system_seconds = 0;  ///< of the process
  bool knows_the_time = true;                   ///< see machine_totals::asks_the_time
  std::vector<database_size> databases{};       ///< see machine_totals
};

/// What a conversation with a client may ask of its surroundings. Implementations are thread-safe and do not
/// block.
class server_view {
 public:
  virtual ~server_view() = default;

  [[nodiscard]] virtual server_facts facts() const = 0;
  [[nodiscard]] virtual server_counts counts() const = 0;
  [[nodiscard]] virtual std::vector<client_record> clients() const = 0;
  [[nodiscard]] virtual std::optional<resp_address> address_of(std::uint32_t node) const = 0;

  /// A client changed its name or protocol.
  virtual void update(const client_record& client) = 0;
  virtual void count_commands(std::uint64_t commands) = 0;

  /// Whether a conversation may hold so many bytes more than what it just received. If so, it gives them
  /// back.
  [[nodiscard]] virtual bool take_bytes(std::size_t bytes) = 0;
  virtual void give_back_bytes(std::size_t bytes) = 0;

  /// As far as this node's replica has got; null: as they are at first.
  [[nodiscard]] virtual std::shared_ptr<const store_settings> settings() const { return nullptr; }
  /// Asked before each command, so that a quick "no" saves settings().
  [[nodiscard]] virtual bool may_have_settings_after(std::uint64_t /*revision*/) const { return true; }
  [[nodiscard]] virtual std::vector<std::uint32_t> peers_up() const { return {}; }
  virtual void note_command(std::uint64_t /*client*/, std::string_view /*name in the table*/) {}
  virtual void reset_counts() {}
  /// Returns whether the process is so near its memory limit that commands which add data must be refused.
  [[nodiscard]] virtual bool is_short_of_memory() const { return false; }

  /// Returns store_state::batches of this node's replica.
  [[nodiscard]] virtual std::uint64_t applied_batches() const { return 0; }
  /// Calls `use` with the blocked clients of this node, and then has the conversations of signalled clients
  /// advance. Without it, a blocked client waits until its timeout.
  virtual void with_blocked_clients(const std::function<void(blocked_clients&)>& /*use*/) {}
  /// Calls `use` with the gate of this node, and then has the conversations of released clients advance.
  /// Without it, publishers never wait.
  virtual void with_subscription_gate(const std::function<void(subscription_gate&)>& /*use*/) {}
  /// A quick "no" saves with_subscription_gate().
  [[nodiscard]] virtual bool may_have_pending_subscriptions() const { return true; }
  /// Returns the results of describe_for_peers() for the clients of the other nodes.
  [[nodiscard]] virtual std::vector<std::string> clients_of_peers() const { return {}; }

  /// Like update(), if only its subscriptions to these names have changed.
  virtual void update_subscriptions(const client_record& client, subscription_kind /*kind*/,
                                    arguments_view /*names*/) {
    update(client);
  }
  [[nodiscard]] virtual bool has_room_for_subscriptions() const { return true; }
  /// This and the next two count the clients of all nodes. By default, the first two count those of
  /// clients().
  [[nodiscard]] virtual std::size_t subscribers_of(subscription_kind kind, std::string_view name) const;
  [[nodiscard]] virtual std::vector<std::string> subscribed_names(subscription_kind kind) const;
  [[nodiscard]] virtual std::size_t receptions_of(std::string_view /*channel*/, bool /*is_sharded*/) const {
    return 0;
  }
  /// `code`: the first word of an error that a client is sent.
  virtual void count_error(std::string_view /*code*/) {}
  [[nodiscard]] virtual std::map<std::string, std::uint64_t, std::less<>> errors() const { return {}; }
  /// Ends its connection; what it has sent may be executed or not.
  virtual void close_client(std::uint64_t /*client*/) {}

  /// Whether a client of this node has said MONITOR. Asked for each command.
  [[nodiscard]] virtual bool is_monitored() const { return false; }
  /// `line` is all but the time, and has no line break.
  virtual void show_to_monitors(std::string_view /*line*/) {}
  /// What that monitor has yet to get, as RESP.
  [[nodiscard]] virtual std::string take_shown(std::uint64_t /*client*/) { return {}; }

  /// SHA-256 in hexadecimal digits. Without it no password can be set.
  [[nodiscard]] virtual std::string hash_of_password(std::string_view /*password*/) const { return "none"; }
  /// So many hexadecimal digits that nobody can guess.
  [[nodiscard]] virtual std::string secret_digits(std::size_t /*count*/) const { return {}; }
  /// How long the client has to wait before its password is looked at; none: too many wait.
  [[nodiscard]] virtual std::optional<duration> login_turn(const client_record& /*client*/) {
    return duration{};
  }
  virtual void note_denial(denied_attempt /*what*/) {}
  /// The latest first.
  [[nodiscard]] virtual std::vector<denied_attempt> denials() const { return {}; }
  virtual void forget_denials() {}
  /// A client has shown a password for a user that has none.
  virtual void note_needless_password() {}
};

}  // namespace bulwark::kv

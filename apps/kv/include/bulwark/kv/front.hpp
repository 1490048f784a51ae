// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/fwd.hpp>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/actors/core/routing_policy.hpp"
#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/state_machine.hpp"
#include "bulwark/kv/core/conversation.hpp"
#include "bulwark/kv/traffic_meter.hpp"

/// The client side of a node: a RESP port whose commands go to the node's replica.
///
/// ```
/// clients (rest_for_one)
/// ├─ sessions (one_for_one): session1..sessionN   each speaks with its share of the client connections
/// └─ front                                        accepts; a router gives each connection to a session
/// ```
/// Wiring, once per node:
/// ```
/// kv::service clients{options};
/// supervisor "sessions": child "session" + i, start = clients.session_child(i), i = 1 .. options.sessions
/// supervisor "clients":  child "front",       start = clients.front_child()
/// replica_actor_options::machine = clients.machine_factory()
/// ```
namespace bulwark::kv {

struct front_options {
  std::string host = "127.0.0.1";
  std::uint16_t port =
      0;  ///< 0: a free one, chosen at the first start of the front and kept when it is restarted
  std::size_t sessions = 4;                                 ///< session workers
  routing_policy routing{routing_kind::least_connections};  ///< of connections to session workers
  caf::actor
      replica;  ///< answers consensus::submit and consensus::get_replica_status; outlives its incarnations

  std::string node = "n1";
  std::string cluster = "default";
  std::string version = "0.1.0";

  conversation_limits conversation{};
  std::size_t connections_max =
      12000;  ///< more are told so and closed; lowered to leave the process 512 files to open
  /// Unsent to one client: its further commands wait until it reads, or turns out not to read before it has
  /// sent them all.
  std::size_t output_bytes_pause = 1u << 20;
  std::size_t output_bytes_max = 64u << 20;  ///< unsent to one client: it is cut off
  std::size_t buffers_bytes_max =
      512u << 20;  ///< of all clients together: whoever adds to more, and holds much, is cut off
  duration answer_timeout =
      std::chrono::seconds{7};  ///< for a replica that does not answer at all; above its request_timeout
  /// This option is deprecated; keep its default. It limits the wait for the replica's status, which
  /// commands such as INFO and ROLE need.
  duration status_timeout = std::chrono::seconds{1};

  std::function<void(std::uint16_t port)>
      on_listening{};  ///< called in the thread that starts the front, at each start
  std::function<std::optional<resp_address>(std::uint32_t node)>
      address_of{};  ///< thread-safe; where clients reach a node

  /// For a port that stays open from one process to the next; both may be empty. The first is shown the
  /// listening sockets before drain() closes them; the second gives those of the process before, if any.
  std::function<void(const std::vector<int>& sockets)> hand_port_over{};
  std::function<std::vector<int>()> take_port_over{};

  std::filesystem::path certificate{}, key{};  ///< PEM; with them the port speaks TLS only
  bool guards_far_clients = false;  ///< those of other machines are served only as a user with a password
  std::function<std::vector<std::uint32_t>()> peers_up{};  ///< thread-safe
  bool replica_takes_several = false;  ///< it also answers consensus::submit_several, as a replica_actor does

  /// With these two, PUBLISH and PUBSUB count the subscribers of all nodes. See service::receive_from_peer().
  /// They must be thread-safe.
  std::function<std::vector<std::uint32_t>()> peers{};
  std::function<void(std::uint32_t peer, std::string packet)> send_to_peer{};
  /// If `host` is a wildcard, Sentinel and Cluster clients are sent to this one. Empty: to the address that
  /// they have reached.
  std::string announced_host{};
  /// It is called in the thread of the replica when its store turns out to be typed; see batch_header. It
  /// must not throw.
  std::function<void()> on_typed{};

  /// Empty if the options can work, else what is wrong and what was expected.
  [[nodiscard]] std::string validate() const;
};

/// The options of the listener that can change while a node runs. See front_options.
struct listener_options {
  std::string host;
  std::filesystem::path certificate{}, key{};

  friend bool operator==(const listener_options&, const listener_options&) = default;
};

/// What of the client side outlives its actors: limits, counts, the port, the router over the sessions.
/// Thread-safe. Copies share it, and so do the children: it may be destroyed before them.
class service {
 public:
  using child_start = std::function<caf::actor(caf::actor_system&, caf::actor supervisor)>;

  /// Raises the limit of open files of the process as far as allowed. Throws std::invalid_argument if the
  /// certificate cannot be used. @pre options.validate().empty()
  explicit service(front_options options);

  /// Starts session worker `number`. When it ends, for whatever reason, its clients see the end of their
  /// connections.
  [[nodiscard]] child_start session_child(std::size_t number) const;

  /// Starts the front: binds, listens, accepts. Throws std::system_error if the port cannot be bound.
  /// When it ends, all client connections are closed and the port is free.
  [[nodiscard]] child_start front_child() const;

  /// Makes key-value machines whose totals INFO shows.
  [[nodiscard]] std::function<std::unique_ptr<consensus::state_machine>()> machine_factory() const;
  /// One of them, for a group in which older programs may run: see machine_surroundings::obstacle.
  [[nodiscard]] std::unique_ptr<consensus::state_machine> make_machine(
      std::function<std::string()> obstacle, std::function<store_rules()> rules = {},
      std::function<std::string()> obstacle_to_types = {}) const;

  /// Takes what the service of another node gave to `send_to_peer`. Returns false for any other packet.
  bool receive_from_peer(std::uint32_t peer, std::string_view packet) const;
  void peer_link_changed(std::uint32_t peer, bool is_up) const;

  /// If that is a change, all connections are closed and the port is reopened within a moment. Throws
  /// std::invalid_argument if the certificate cannot be used.
  void set_listener(const listener_options& wanted) const;
  [[nodiscard]] listener_options listener() const;

  /// Closes the port, and each connection as soon as all that its client sent is answered and the client
  /// pauses; if it never does, after a second.
  void drain();

  /// Returns machine::forget_answers(), or nothing if the store keeps no answers.
  [[nodiscard]] consensus::bytes forget_answers_command() const;

  /// Client connections that are open now.
  [[nodiscard]] std::size_t connections() const;

  [[nodiscard]] std::shared_ptr<const traffic_meter> traffic() const;

  /// 0 before the front first listened.
  [[nodiscard]] std::uint16_t port() const;

  struct shared;

 private:
  std::shared_ptr<shared> shared_;
};

}  // namespace bulwark::kv

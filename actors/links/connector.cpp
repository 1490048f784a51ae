// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <caf/all.hpp>
#include <caf/io/all.hpp>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/actors/peer_directory.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "hello_check.hpp"
#include "link_failure_log.hpp"
#include "link_messages.hpp"
#include "links/tcp/tcp_dialler.hpp"
#include "links/tcp/tcp_stream.hpp"
#include "links/tls/tls_stream.hpp"
#include "runtime/basp.hpp"
#include "simulated_transport.hpp"

namespace bulwark {

namespace {

/// A dial is due.
struct dial_now {
  std::uint32_t peer = 0;
};

/// A connection was ended, and CAF has not said so.
struct end_overdue {
  std::uint32_t peer = 0;
};

/// A peer was dialled, with or without success.
struct dial_over {
  std::uint32_t peer = 0;
  std::shared_ptr<dialled> outcome;
};

/// Replaces dial_over in a test cluster.
struct simulated_dial_over {
  std::uint32_t peer = 0;
  simulated_dial outcome;
};

/// Keeps the means to close a connection that CAF has taken over.
struct connection_closer {
  tcp_socket socket{};
  std::function<void()> shut_down_simulated{};

  void shut_down() {
    socket.shut_down();
    if (shut_down_simulated) shut_down_simulated();
  }
};

/// A TLS handshake with a peer that was dialled is over.
struct hands_shaken {
  std::uint32_t peer = 0;
  std::shared_ptr<tls_outcome> outcome;
};

/// A hello, and what the certificate at the other end of its connection names the peer.
struct vouched_hello {
  std::shared_ptr<wire::hello> hello;
  std::vector<std::string> names;
};

}  // namespace

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::dial_now)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::dial_over)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::end_overdue)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::hands_shaken)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::simulated_dial_over)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::vouched_hello)

namespace bulwark {

namespace {

/// For CAF's own handshake on a connection that is open.
constexpr duration handshake_timeout = std::chrono::seconds{3};
/// Between dials that all seem to succeed.
constexpr duration dials_apart = std::chrono::milliseconds{5};
/// For CAF to forget a connection that was ended.
constexpr duration end_timeout = std::chrono::seconds{1};

/// Dials, and hands the connections over to CAF.
///
/// CAF could dial by itself, but does so with a single thread that an address without an answer keeps for
/// minutes. Nor does it notice when it loses the way to a node whose connection is still open: it knows
/// connections by their descriptors, and the end of an old one may take away the route of the one that got
/// the same descriptor. So each session gets a new connection, and a second descriptor of it is kept here to
/// end it for sure.
class connector final : public system_actor {
 public:
  connector(caf::actor_config& config, connector_options options)
      : system_actor{config}, options_{std::move(options)}, random_{random_bits()} {
    if (!simulated_) dialler_.emplace(tcp_dialler_options{.connect_timeout = options_.connect_timeout});
    follow_peers();
  }

  const char* name() const override { return "bulwark.connector"; }

  caf::behavior make_behavior() override {
    set_down_handler([this](caf::down_msg& down) { door_closed(down.source); });
    for (const auto& [peer, link] : options_.links) send(link, connector_ready{});
    return {[this](const dial& wish) { take(wish); },
            [this](peers_changed) { follow_peers(); },
            [this](const peer_unheard& silent) {
              if (const auto* to = find(silent.peer)) troubles_.unheard(silent.peer, to->address, now());
            },
            [this](const dial_now& due) { connect(due.peer); },
            [this](dial_over& over) { connected(over.peer, std::move(*over.outcome)); },
            [this](const simulated_dial_over& over) { connected(over.peer, over.outcome); },
            [this](const end_overdue& late) {
              if (auto* to = find(late.peer); to && to->ending) ended(late.peer, *to);
            },
            [this](const dial_succeeded& peer) { succeeded(peer.peer); },
            [this](hands_shaken& over) { shaken(over.peer, *over.outcome); },
            [this](wire::hello& from_peer) {
              if (options_.tls) return have_vouched(from_peer);
              answer(from_peer, objection_to(from_peer, options_));
            },
            [this](const vouched_hello& known) {
              auto problem = objection_to(*known.hello, known.names, options_.self.cluster);
              if (problem.empty()) problem = objection_to(*known.hello, options_);
              answer(*known.hello, problem);
            }};
  }

 private:
  struct route {
    backoff delays;
    peer_address address;
    caf::actor requester{};          ///< the link that wants the door
    bool under_way = false;          ///< a dial is due or in progress
    connection_closer connection{};  ///< that CAF was given
    caf::actor_addr door{};          ///< reached through it
    bool ending = false;             ///< its end is awaited
    bool delayed = false;            ///< the last dial came to nothing
    std::size_t answered = 0;        ///< which of the addresses of its name took the last dial
    std::size_t first = 0;           ///< with which of them the next dial begins
  };

  route* find(std::uint32_t peer) {
    const auto found = routes_.find(peer);
    return found == routes_.end() ? nullptr : &found->second;
  }

  instant now() { return clock().now(); }

  /// The connection to a peer that has moved or is gone is ended at once: it might only fall silent.
  void follow_peers() {
    if (const auto known = options_.book ? options_.book->latest() : nullptr) {
      options_.addresses = known->addresses;
      options_.links = known->links;
    }
    for (const auto& [peer, address] : options_.addresses) {
      auto& to = routes_.try_emplace(peer, route{backoff{options_.delays}, address}).first->second;
      if (std::exchange(to.address, address) == address) continue;
      std::exchange(to.connection, {}).shut_down();
      to.delays.reset();
    }
    for (auto& [peer, to] : routes_)
      if (!options_.addresses.contains(peer)) std::exchange(to.connection, {}).shut_down();
    std::erase_if(routes_, [this](const auto& one) { return !options_.addresses.contains(one.first); });
  }

  // -- dialling

  void take(const dial& wish) {
    const auto peer = wish.peer;
    auto* to = find(peer);
    if (!to) return;
    auto link = caf::actor_cast<caf::actor>(current_sender());
    // The last wish of a link that is ending may arrive behind the first one of its successor.
    if (link && to->requester && link.id() < to->requester.id()) return;
    if (!wish.why.empty()) troubles_.unreached(peer, to->address, wish.why, now());
    to->requester = std::move(link);
    if (std::exchange(to->under_way, true)) return;
    end(peer, *to);
  }

  /// Ends the connection of the session before. A new one is of use only after CAF has forgotten it, and with
  /// it the peer's actors.
  void end(std::uint32_t peer, route& to) {
    std::exchange(to.connection, {}).shut_down();
    if (!to.door) return schedule(peer, to);
    to.ending = true;
    delayed_send(this, end_timeout, end_overdue{peer});
  }

  void door_closed(const caf::actor_addr& door) {
    for (auto& [peer, to] : routes_) {
      if (to.door != door) continue;
      to.door = nullptr;
      if (to.ending) ended(peer, to);
    }
  }

  void ended(std::uint32_t peer, route& to) {
    to.ending = false;
    to.door = nullptr;
    schedule(peer, to);
  }

  void schedule(std::uint32_t peer, route& to) {
    const auto delay = std::exchange(to.delayed, true) ? to.delays.next(random_.next01()) : dials_apart;
    delayed_send(this, delay, dial_now{peer});
  }

  void connect_simulated(std::uint32_t peer) {
    const auto report = [self = address(), peer](simulated_dial outcome) {
      if (const auto alive = caf::actor_cast<caf::actor>(self))
        caf::anon_send(alive, simulated_dial_over{peer, std::move(outcome)});
    };
    if (const auto* to = find(peer)) simulated_->dial(to->address, options_.connect_timeout, report);
  }

  void connected(std::uint32_t peer, const simulated_dial& outcome) {
    if (!find(peer)) return;
    if (!outcome.problem.empty()) return failed(peer, outcome.problem);
    find(peer)->connection.shut_down_simulated = outcome.shut_down;
    hand_over(peer, outcome.connection, std::make_shared<std::string>());
  }

  void connect(std::uint32_t peer) {
    if (simulated_) return connect_simulated(peer);
    auto report = [self = caf::actor_cast<caf::actor_addr>(this), peer](dialled outcome) {
      if (const auto alive = caf::actor_cast<caf::actor>(self))
        caf::anon_send(alive, dial_over{peer, std::make_shared<dialled>(std::move(outcome))});
    };
    if (const auto* to = find(peer)) dialler_->dial(to->address, to->first, std::move(report));
  }

  void connected(std::uint32_t peer, dialled outcome) {
    if (!find(peer)) return;
    auto& to = *find(peer);
    auto [socket, problem, answered] = std::move(outcome);
    if (problem.empty() && !(to.connection.socket = socket.duplicate())) problem = "out of file descriptors";
    if (!problem.empty()) return failed(peer, problem);
    // Who listens there may be somebody else: then the next address of the name has its turn.
    to.answered = answered;
    to.first = answered + 1;
    if (options_.tls) return shake_hands(peer, std::move(socket));
    const auto objection = std::make_shared<std::string>();
    hand_over(peer, make_tcp_scribe(system(), std::move(socket), objection), objection);
  }

  void shake_hands(std::uint32_t peer, tcp_socket socket) {
    auto report = [self = caf::actor_cast<caf::actor_addr>(this), peer](tls_outcome outcome) {
      if (const auto alive = caf::actor_cast<caf::actor>(self))
        caf::anon_send(alive, hands_shaken{peer, std::make_shared<tls_outcome>(std::move(outcome))});
    };
    options_.tls->handshakes().dialled(std::move(socket), certificate_name(peer, options_.self.cluster),
                                       std::move(report));
  }

  void shaken(std::uint32_t peer, tls_outcome& outcome) {
    if (!find(peer)) return;
    if (!outcome.session) return failed(peer, outcome.problem);
    const auto objection = std::make_shared<std::string>();
    hand_over(peer, make_tls_scribe(system(), std::move(outcome.session), objection), objection);
  }

  void hand_over(std::uint32_t peer, caf::io::scribe_ptr connection,
                 const std::shared_ptr<std::string>& objection) {
    request(basp_of(system()), handshake_timeout, caf::connect_atom_v, std::move(connection),
            find(peer)->address.port)
        .then(
            [this, peer](const caf::node_id&, caf::strong_actor_ptr& door, const std::set<std::string>&) {
              if (!door) return failed(peer, "the server at that address is not a node");
              if (auto* to = find(peer)) found(*to, caf::actor_cast<caf::actor>(door));
            },
            [this, peer, objection](caf::error& why) {
              // After a timeout the network's thread may still write to it.
              if (why != caf::sec::request_timeout && !objection->empty()) return failed(peer, *objection);
              failed(peer,
                     "the server at that address does not respond like a node (" + error_text(why) + ")");
            });
  }

  void found(route& to, const caf::actor& door) {
    to.under_way = false;
    to.door = door.address();
    monitor(door);
    send(to.requester, door_found{door});
  }

  void failed(std::uint32_t peer, const std::string& why) {
    if (!find(peer)) return;
    auto& to = *find(peer);
    std::exchange(to.connection, {}).shut_down();
    troubles_.unreached(peer, to.address, why, now());
    schedule(peer, to);
  }

  void succeeded(std::uint32_t peer) {
    auto* to = find(peer);
    if (!to) return;
    to->delayed = false;
    to->delays.reset();
    to->first = to->answered;
    troubles_.reached(peer, to->address, now());
  }

  // -- the door

  /// Has the network thread, which alone may, look up whose connection a hello came by.
  void have_vouched(wire::hello& from_peer) {
    auto look_up = [basp = basp_of(system()), guests = options_.tls->guests(),
                    self = caf::actor_cast<caf::actor>(this),
                    hello = std::make_shared<wire::hello>(std::move(from_peer))] {
      if (!hello->link) return;
      const auto connection = connection_to(hello->link.node(), basp);
      caf::anon_send(self, vouched_hello{hello, connection ? guests->names(connection->id())
                                                           : std::vector<std::string>{}});
    };
    system().middleman().backend().post(std::move(look_up));
  }

  void answer(wire::hello& from_peer, const std::string& problem) {
    if (problem.empty()) {
      send(options_.links.at(from_peer.from), std::move(from_peer));
      return;
    }
    troubles_.refused(problem, now());
    // In no name: CAF monitors whoever has spoken to another node. If the system ended before it took notice
    // of the end of this actor, it would wait for its thread for ever.
    if (from_peer.link) caf::anon_send(from_peer.link, wire::refusal{from_peer.session, problem});
  }

  connector_options options_;
  random_stream random_;
  std::map<std::uint32_t, route> routes_;
  link_failure_log troubles_;
  simulated_transport* const simulated_ = simulated_transport_of(system());
  std::optional<tcp_dialler> dialler_;
};

}  // namespace

caf::actor spawn_connector(caf::actor_system& system, connector_options options) {
  if (is_simulated()) return system.spawn<connector>(std::move(options));
  return system.spawn<connector, caf::detached>(std::move(options));
}

}  // namespace bulwark

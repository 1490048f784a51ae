// SPDX-License-Identifier: BSD-3-Clause
#include <arpa/inet.h>

#include <caf/all.hpp>
#include <caf/io/all.hpp>
#include <set>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/link.hpp"
#include "links/tcp/tcp_addresses.hpp"
#include "links/tcp/tcp_listener.hpp"
#include "links/tcp/tcp_stream.hpp"
#include "links/tls/tls_stream.hpp"
#include "runtime/basp.hpp"
#include "simulated_transport.hpp"

namespace bulwark {

namespace {

/// For CAF to take a door, or to say anything else.
constexpr duration publish_timeout = std::chrono::seconds{10};

[[noreturn]] void cannot_listen(const std::string& host, std::uint16_t port, const std::string& why) {
  throw std::runtime_error("cannot listen on " + host + ":" + std::to_string(port) + ": " + why);
}

tcp_listener listen(const std::string& host, std::uint16_t port) try {
  return tcp_listener{{host, port}};
} catch (const std::runtime_error& problem) {
  cannot_listen(host, port, problem.what());
}

/// CAF closes a door when it comes to it. Whoever listens again at the same port, as the node before has
/// ended, first waits for that: what was told to close by then is closed once CAF has answered anything.
void await_closed_doors(caf::actor_system& system) {
  caf::scoped_actor asker{system};
  asker->request(basp_of(system), publish_timeout, caf::get_atom_v, system.node())
      .receive([](const caf::node_id&, const std::string&, std::uint16_t) {}, [](const caf::error&) {});
}

/// The door is closed with the end of the reference to which it leads.
void close_with(const caf::actor& connector, const caf::actor& basp, std::uint16_t port) {
  caf::actor_cast<caf::abstract_actor*>(connector)->attach_functor(
      [weak = basp.address(), whom = connector.address(), port] {
        if (const auto living = caf::actor_cast<caf::actor>(weak))
          caf::anon_send(living, caf::unpublish_atom_v, whom, port);
      });
}

}  // namespace

std::uint16_t open_door(caf::actor_system& system, const caf::actor& connector, const std::string& host,
                        std::uint16_t port, const std::shared_ptr<tls_endpoint>& tls) {
  if (auto* const simulated = simulated_transport_of(system)) {
    simulated->listen(connector, port);
    return port;
  }
  await_closed_doors(system);
  auto listener = listen(host, port);
  const auto opened = listener.port();
  auto door = tls ? make_tls_doorman(system, std::move(listener), tls)
                  : make_tcp_doorman(system, std::move(listener));
  caf::error failure;
  caf::scoped_actor asker{system};
  asker
      ->request(basp_of(system), publish_timeout, caf::publish_atom_v, std::move(door), opened,
                caf::actor_cast<caf::strong_actor_ptr>(connector), std::set<std::string>{})
      .receive([] {}, [&](caf::error& why) { failure = std::move(why); });
  if (failure) cannot_listen(host, port, error_text(failure));
  close_with(connector, basp_of(system), opened);
  return opened;
}

bool is_loopback(std::string_view host) {
  if (is_localhost(host) || host == "::1") return true;
  in_addr address{};
  return ::inet_pton(AF_INET, std::string{host}.c_str(), &address) == 1 &&
         (ntohl(address.s_addr) >> 24) == 127;
}

}  // namespace bulwark

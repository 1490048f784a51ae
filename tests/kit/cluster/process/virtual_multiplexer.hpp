// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/io/network/multiplexer.hpp>
#include <deque>

#include "links/simulated_transport.hpp"
#include "world/virtual_network.hpp"

namespace bulwark::testkit::detail {

/// Takes the place of CAF's network thread. CAF's own broker serializes the messages and tracks the remote
/// actors, as it does in production.
class virtual_multiplexer final : public caf::io::network::multiplexer, public simulated_transport {
 public:
  /// Makes systems with this configuration use a virtual_multiplexer.
  static void use_for(caf::actor_system_config& config);

  explicit virtual_multiplexer(caf::actor_system& system);
  ~virtual_multiplexer() override;

  void attach(virtual_network& network, std::uint32_t node);
  [[nodiscard]] bool has_jobs() const { return !jobs_.empty(); }
  void stop_broker();

  void listen(const caf::actor& connector, std::uint16_t port) override;
  /// The port of a simulated address is the ID of its node.
  void dial(const peer_address& address, duration timeout,
            std::function<void(simulated_dial)> on_result) override;

  bool try_run_once() override;
  void run_once() override { try_run_once(); }
  void run() override;
  supervisor_ptr make_supervisor() override { return nullptr; }

#if CAF_MAJOR_VERSION == 0
  void exec_later(caf::resumable* job) override { enqueue(job); }
#else
  void schedule(caf::resumable* job) override { enqueue(job); }
  void delay(caf::resumable* job) override { enqueue(job); }
#endif

 private:
  using native_socket = caf::io::network::native_socket;
  using datagram_servant_ptr = caf::io::datagram_servant_ptr;

  void enqueue(caf::resumable* job);
  [[nodiscard]] caf::io::scribe_ptr make_scribe(socket_ptr socket);

  [[noreturn]] static void reject_socket();
  caf::io::scribe_ptr new_scribe(native_socket) override { reject_socket(); }
  caf::expected<caf::io::scribe_ptr> new_tcp_scribe(const std::string&, std::uint16_t) override {
    reject_socket();
  }
  caf::io::doorman_ptr new_doorman(native_socket) override { reject_socket(); }
  caf::expected<caf::io::doorman_ptr> new_tcp_doorman(std::uint16_t, const char*, bool) override {
    reject_socket();
  }
  datagram_servant_ptr new_datagram_servant(native_socket) override { reject_socket(); }
  datagram_servant_ptr new_datagram_servant_for_endpoint(native_socket,
                                                         const caf::io::network::ip_endpoint&) override {
    reject_socket();
  }
  caf::expected<datagram_servant_ptr> new_remote_udp_endpoint(const std::string&, std::uint16_t) override {
    reject_socket();
  }
  caf::expected<datagram_servant_ptr> new_local_udp_endpoint(std::uint16_t, const char*, bool) override {
    reject_socket();
  }

  virtual_network* network_ = nullptr;
  std::uint32_t node_ = 0;
  std::int64_t next_handle_ = std::int64_t{1} << 32;  ///< No real socket has such a number.
  std::deque<caf::resumable*> jobs_;
};

}  // namespace bulwark::testkit::detail

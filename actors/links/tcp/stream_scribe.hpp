// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <caf/io/all.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/stream_impl.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/complaints.hpp"
#include "links/pacing/paced_scribe.hpp"
#include "runtime/basp.hpp"
#include "tcp_dial.hpp"

namespace bulwark {

/// The network of a system that has one.
inline caf::io::network::default_multiplexer& backend_of(caf::actor_system& system) {
  return dynamic_cast<caf::io::network::default_multiplexer&>(system.middleman().backend());
}

/// A connection of CAF over a `Stream`, which is a stream_impl of CAF. Belongs to the thread of the network.
template <class Stream>
class stream_scribe : public paced_scribe {
 public:
  /// `socket` is closed by this.
  template <class... Args>
  stream_scribe(caf::io::network::default_multiplexer& backend, caf::io::network::native_socket socket,
                Args&&... args)
      : paced_scribe{backend, caf::io::network::conn_hdl_from_socket(socket)},
        address_{peer_host(socket)},
        stream_{backend, socket, std::forward<Args>(args)...} {}

  void configure_read(caf::io::receive_policy::config config) override {
    stream_.configure_read(config);
    if (std::exchange(launched_, true)) return;
    stream_.start(this);
    register_ways();
    launched();
  }

  /// Who has dialled is told in `objection` why the connection ends at once, before CAF says that it has.
  void object_into(std::shared_ptr<std::string> objection) { objection_ = std::move(objection); }

  bool consume(detail::host_of_caf* host, const void* bytes, std::size_t size) override {
    if (std::exchange(is_greeted_, true)) return paced_scribe::consume(host, bytes, size);
    auto problem = objection_to_greeting({static_cast<const char*>(bytes), size});
    if (problem.empty()) return paced_scribe::consume(host, bytes, size);
    if (objection_)
      *objection_ = std::move(problem);
    else
      complain("another CAF", "a node at " + address_ + " was refused: " + problem);
    io_failure(host, caf::io::network::operation::read);
    return false;
  }

  void ack_writes(bool enable) override { stream_.ack_writes(enable); }
  void graceful_shutdown() override {
    flush_all();
    write_out();
    stream_.graceful_shutdown();
    detach(&stream_.backend(), false);
  }
  std::string addr() const override { return address_; }
  std::uint16_t port() const override {
    auto port = caf::io::network::remote_port_of_fd(stream_.fd());
    return port ? *port : 0;
  }
  void add_to_loop() override { stream_.activate(this); }
  void remove_from_loop() override { stream_.passivate(); }

 protected:
  /// Reading has begun.
  virtual void launched() {}
  /// Passes what the sink has taken to the socket, or to the stream.
  virtual void write_out() = 0;
  network_bytes& read_buffer() override { return stream_.rd_buf(); }

  Stream& stream() { return stream_; }

 private:
  const std::string address_;
  bool launched_ = false;
  bool is_greeted_ = false;
  std::shared_ptr<std::string> objection_;
  Stream stream_;
};

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/io/network/multiplexer.hpp>
#include <caf/io/scribe.hpp>
#include <memory>
#include <string>

#include "links/pacing/paced_scribe.hpp"
#include "world/virtual_network.hpp"

namespace bulwark::testkit::detail {

/// Lets CAF read from and write to a virtual socket.
class virtual_scribe final : public paced_scribe {
 public:
  virtual_scribe(caf::io::network::multiplexer& backend, virtual_network& network, socket_ptr socket,
                 caf::io::connection_handle handle)
      : paced_scribe{backend, handle}, backend_{backend}, network_{network}, socket_{std::move(socket)} {
    socket_->on_readable = [this] { read_soon(); };
    open_output([this](std::string_view frames) {
      network_.send(socket_, std::string{frames});
      return !socket_->is_closed;
    });
  }

  ~virtual_scribe() override {
    close_output();
    socket_->on_readable = nullptr;
    network_.close(socket_);
  }

  /// CAF's protocol between nodes always asks for an exact number of bytes.
  void configure_read(caf::io::receive_policy::config config) override {
    if (std::exchange(wanted_bytes_, config.second) == 0) register_ways();
    read_soon();
  }

  void graceful_shutdown() override {
    flush_all();
    network_.close(socket_);
    detach(&backend_, false);
  }

  std::string addr() const override { return node_name(socket_->peer->node); }
  std::uint16_t port() const override { return 0; }
  void ack_writes(bool) override {}
  void add_to_loop() override {}
  void remove_from_loop() override {}

 private:
  network_bytes& read_buffer() override { return input_; }

  void read_soon() {
    if (wanted_bytes_ == 0 || std::exchange(is_read_scheduled_, true)) return;
    backend_.post([self = caf::intrusive_ptr<virtual_scribe>{this}] { self->read(); });
  }

  void read() {
    auto& received = socket_->received;
    std::size_t position = 0;
    while (!detached() && received.size() - position >= wanted_bytes_) {
      const auto* first = reinterpret_cast<const network_bytes::value_type*>(received.data() + position);
      input_.assign(first, first + wanted_bytes_);
      position += wanted_bytes_;
      consume(&backend_, input_.data(), input_.size());
    }
    received.erase(0, position);
    is_read_scheduled_ = false;
    if (socket_->is_at_end) io_failure(&backend_, caf::io::network::operation::read);
  }

  caf::io::network::multiplexer& backend_;
  virtual_network& network_;
  const socket_ptr socket_;
  network_bytes input_;
  std::size_t wanted_bytes_ = 0;
  bool is_read_scheduled_ = false;
};

}  // namespace bulwark::testkit::detail

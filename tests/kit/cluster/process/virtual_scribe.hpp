// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/io/network/multiplexer.hpp>
#include <caf/io/scribe.hpp>
#include <memory>
#include <string>

#include "runtime/basp.hpp"
#include "world/virtual_network.hpp"

namespace bulwark::testkit::detail {

/// Lets CAF read from and write to a virtual socket.
class virtual_scribe final : public caf::io::scribe {
 public:
  virtual_scribe(caf::io::network::multiplexer& backend, virtual_network& network, socket_ptr socket,
                 caf::io::connection_handle handle)
      : scribe{handle}, backend_{backend}, network_{network}, socket_{std::move(socket)} {
    socket_->on_readable = [this] { read_soon(); };
  }

  ~virtual_scribe() override {
    socket_->on_readable = nullptr;
    network_.close(socket_);
  }

  /// CAF's protocol between nodes always asks for an exact number of bytes.
  void configure_read(caf::io::receive_policy::config config) override {
    wanted_bytes_ = config.second;
    read_soon();
  }

  void flush() override {
    if (output_.empty()) return;
    network_.send(socket_, {reinterpret_cast<const char*>(output_.data()), output_.size()});
    output_.clear();
  }

  void graceful_shutdown() override {
    network_.close(socket_);
    detach(&backend_, false);
  }

  network_bytes& wr_buf() override { return output_; }
  network_bytes& rd_buf() override { return input_; }
  std::string addr() const override { return node_name(socket_->peer->node); }
  std::uint16_t port() const override { return 0; }
  void ack_writes(bool) override {}
  void add_to_loop() override {}
  void remove_from_loop() override {}

 private:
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
  network_bytes output_;
  std::size_t wanted_bytes_ = 0;
  bool is_read_scheduled_ = false;
};

}  // namespace bulwark::testkit::detail

// SPDX-License-Identifier: BSD-3-Clause
#include "tcp_stream.hpp"

#include <caf/all.hpp>
#include <caf/io/network/acceptor_impl.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <functional>
#include <memory>
#include <utility>

#include "shared_output.hpp"
#include "stream_scribe.hpp"
#include "tcp_policy.hpp"

namespace bulwark {

namespace {

using caf::io::network::default_multiplexer;
using caf::io::network::native_socket;

/// Tells when CAF has written what was left.
class tcp_stream final : public caf::io::network::stream {
 public:
  using stream::stream;

  void handle_event(caf::io::network::operation what) override {
    handle_event_impl(what, policy);
    if (what == caf::io::network::operation::write && !state_.writing && on_written) on_written();
  }

  tcp_policy policy;
  std::function<void()> on_written;
};

class tcp_scribe final : public stream_scribe<tcp_stream> {
 public:
  tcp_scribe(default_multiplexer& backend, native_socket socket) : stream_scribe{backend, socket} {
    output_ = std::make_shared<shared_output>(socket, [this, &backend] {
      // It is there while its output is open; by the time that this runs it may no longer be.
      backend.post([this, output = std::weak_ptr{output_}] {
        if (const auto open = output.lock(); open && !open->is_closed()) write_out();
      });
    });
    open_output([this](std::string_view frames) { return output_->write(frames); });
    stream().on_written = [this] {
      output_->resume();
      write_out();
    };
  }

  ~tcp_scribe() override {
    close_output();
    output_->close();
  }

 private:
  std::string_view lookahead() override { return stream().policy.ahead(); }

  void write_out() override {
    if (output_->write_out(stream().wr_buf())) stream().flush(this);
  }

  std::shared_ptr<shared_output> output_;
};

/// How CAF accepts connections.
struct listener_policy {
  tcp_listener* listener;

  bool try_accept(native_socket& guest, native_socket) const {
    guest = listener->accept().release();
    return guest >= 0;
  }
};

/// CAF's own knows only one socket.
class tcp_doorman final : public caf::io::doorman {
 public:
  tcp_doorman(default_multiplexer& backend, tcp_listener listener)
      : doorman{caf::io::network::accept_hdl_from_socket(listener.descriptor())},
        listener_{std::move(listener)},
        acceptor_{backend, listener_.release_descriptor(), listener_policy{&listener_}} {}

  bool new_connection() override {
    if (detached()) return false;
    auto& backend = acceptor_.backend();
    auto scribe = caf::make_counted<tcp_scribe>(backend, acceptor_.accepted_socket());
    const auto handle = scribe->hdl();
    parent()->add_scribe(std::move(scribe));
    return doorman::new_connection(&backend, handle);
  }
  void launch() override { acceptor_.start(this); }
  void graceful_shutdown() override {
    listener_.close();
    acceptor_.passivate();
    detach(&acceptor_.backend(), false);
  }
  std::string addr() const override { return {}; }
  std::uint16_t port() const override { return listener_.port(); }
  void add_to_loop() override { acceptor_.activate(this); }
  void remove_from_loop() override { acceptor_.passivate(); }

 private:
  tcp_listener listener_;
  caf::io::network::acceptor_impl<listener_policy> acceptor_;
};

}  // namespace

caf::io::scribe_ptr make_tcp_scribe(caf::actor_system& system, tcp_socket socket,
                                    std::shared_ptr<std::string> objection) {
  auto scribe = caf::make_counted<tcp_scribe>(backend_of(system), socket.release());
  scribe->object_into(std::move(objection));
  return scribe;
}

caf::io::doorman_ptr make_tcp_doorman(caf::actor_system& system, tcp_listener listener) {
  return caf::make_counted<tcp_doorman>(backend_of(system), std::move(listener));
}

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#include "tcp_stream.hpp"

#include <caf/all.hpp>
#include <caf/io/network/acceptor_impl.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <functional>
#include <memory>
#include <unordered_map>
#include <utility>

#include "stream_scribe.hpp"
#include "tcp_policy.hpp"

namespace bulwark {

namespace {

using caf::io::network::default_multiplexer;
using caf::io::network::native_socket;

/// By the numbers that CAF gives to connections, and uses again. One map for each network, which has one
/// thread.
thread_local std::unordered_map<std::int64_t, std::weak_ptr<ways_past_caf>> connections;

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
    ways_->output = std::make_shared<shared_output>(socket, [this, &backend] {
      // It is there while its output is open; by the time that this runs it may no longer be.
      backend.post([this, output = std::weak_ptr{ways_->output}] {
        if (const auto open = output.lock(); open && !open->is_closed()) write_out();
      });
    });
    stream().on_written = [this] {
      ways_->output->resume();
      write_out();
    };
  }

  ~tcp_scribe() override { ways_->output->close(); }

  /// CAF's broker has headers and payloads read in turn. It hears of neither if a frame is for the taker.
  bool consume(detail::host_of_caf* host, const void* bytes, std::size_t size) override {
    if (detached()) return false;
    const std::string_view came{static_cast<const char*>(bytes), size};
    if (std::exchange(is_payload_due_, false))
      return taking_ ? pass_to_taker(came, host) : stream_scribe::consume(host, bytes, size);
    is_payload_due_ = size == frame_header_bytes && payload_bytes_of(came) > 0;
    if (!is_payload_due_ || !ways_->taker || !ways_->taker->wants(came, stream().policy.ahead()))
      return stream_scribe::consume(host, bytes, size);
    taking_ = ways_->taker;
    configure_read(caf::io::receive_policy::exactly(payload_bytes_of(came)));
    return true;
  }

  /// What the actors of this turn have to say is written together.
  void flush() override {
    if (std::exchange(flush_due_, true)) return;
    stream().backend().post([self = caf::intrusive_ptr<tcp_scribe>{this}] {
      self->flush_due_ = false;
      self->write_out();
    });
  }

  void graceful_shutdown() override {
    write_out();
    stream_scribe::graceful_shutdown();
  }

 private:
  void launched() override { connections.insert_or_assign(hdl().id(), ways_); }

  bool pass_to_taker(std::string_view payload, detail::host_of_caf* host) {
    configure_read(caf::io::receive_policy::exactly(frame_header_bytes));
    if (std::exchange(taking_, nullptr)->take(payload, host)) return true;
    io_failure(host, caf::io::network::operation::read);
    return false;
  }

  void write_out() {
    if (ways_->output->write_out(wr_buf())) stream_scribe::flush();
  }

  const std::shared_ptr<ways_past_caf> ways_ = std::make_shared<ways_past_caf>();
  std::shared_ptr<const frame_interceptor> taking_;  ///< who wants the payload that is due
  bool is_payload_due_ = false;
  bool flush_due_ = false;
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

std::shared_ptr<ways_past_caf> ways_of(caf::io::connection_handle connection) {
  const auto found = connections.find(connection.id());
  return found == connections.end() ? nullptr : found->second.lock();
}

}  // namespace bulwark

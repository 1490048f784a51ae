// SPDX-License-Identifier: BSD-3-Clause
#include "tls_stream.hpp"

#include <caf/all.hpp>
#include <caf/io/network/default_multiplexer.hpp>
#include <caf/io/network/stream_impl.hpp>
#include <mutex>
#include <utility>

#include "links/tcp/stream_scribe.hpp"

namespace bulwark {

namespace {

using caf::io::network::default_multiplexer;
using caf::io::network::native_socket;
using caf::io::network::rw_state;

/// Written at a time, so that one connection does not keep the network thread from the others.
constexpr std::size_t bytes_per_turn = 256u << 10;

/// How CAF's stream reads and writes.
class tls_policy {
 public:
  explicit tls_policy(std::unique_ptr<tls_session> session) : session_{std::move(session)} {}

  rw_state read_some(std::size_t& got, native_socket, void* into, std::size_t size) {
    got = 0;
    if (size == 0) return rw_state::indeterminate;
    const auto progress = session_->read(into, size, got);
    if (progress == tls_progress::failed) return rw_state::failure;
    return progress == tls_progress::done ? rw_state::success : rw_state::indeterminate;
  }

  /// "indeterminate" would make CAF drop what is left to write; a success of no bytes has it wait.
  rw_state write_some(std::size_t& put, native_socket, const void* from, std::size_t size) {
    put = 0;
    if (size == 0) return rw_state::indeterminate;
    while (put < size && put < bytes_per_turn) {
      std::size_t written = 0;
      const auto progress = session_->write(static_cast<const char*>(from) + put, size - put, written);
      put += written;
      if (progress == tls_progress::failed) return rw_state::failure;
      if (progress != tls_progress::done) break;
    }
    return rw_state::success;
  }

  /// The socket does not tell of bytes that the session has already.
  bool must_read_more(native_socket, std::size_t threshold) const {
    return session_->pending() >= std::max<std::size_t>(threshold, 1);
  }

 private:
  std::unique_ptr<tls_session> session_;
};

class tls_scribe final : public stream_scribe<caf::io::network::stream_impl<tls_policy>> {
 public:
  tls_scribe(default_multiplexer& backend, native_socket socket, std::unique_ptr<tls_session> session)
      : stream_scribe{backend, socket, std::move(session)} {
    open_output([this](std::string_view frames) { return hand_over(frames); });
  }

  /// Before its descriptor is closed, which another connection may get at once.
  ~tls_scribe() override {
    close_output();
    if (guests_) guests_->leave(hdl().id(), guest_);
  }

  void enter(std::shared_ptr<tls_guests> guests, std::vector<std::string> names) {
    guests_ = std::move(guests);
    guest_ = guests_->enter(hdl().id(), std::move(names));
  }

 private:
  /// A TLS session belongs to the network's thread, so other threads leave their frames here.
  struct handed_over {
    std::mutex mutex;
    network_bytes frames;
  };

  bool hand_over(std::string_view frames) {
    const std::lock_guard guard{handed_over_->mutex};
    auto& waiting = handed_over_->frames;
    if (waiting.empty())
      stream().backend().post([this, alive = std::weak_ptr{handed_over_}] {
        if (!alive.expired()) write_out();
      });
    const auto* const first = reinterpret_cast<const network_bytes::value_type*>(frames.data());
    waiting.insert(waiting.end(), first, first + frames.size());
    return true;
  }

  void write_out() override {
    std::unique_lock guard{handed_over_->mutex};
    auto& waiting = handed_over_->frames;
    if (waiting.empty()) return;
    stream().wr_buf().insert(stream().wr_buf().end(), waiting.begin(), waiting.end());
    waiting.clear();
    guard.unlock();
    stream().flush(this);
  }

  /// The handshake may have brought bytes along, of which the socket will not tell.
  void launched() override {
    stream().backend().post([self = caf::intrusive_ptr<tls_scribe>{this}] {
      if (!self->detached()) self->stream().handle_event(caf::io::network::operation::read);
    });
  }

  const std::shared_ptr<handed_over> handed_over_ = std::make_shared<handed_over>();
  std::shared_ptr<tls_guests> guests_;
  std::uint64_t guest_ = 0;
};

/// The listening socket and what comes through it belong to the handshakes until the peer is known; only then
/// does CAF hear of a connection.
class tls_doorman final : public caf::io::doorman {
 public:
  tls_doorman(default_multiplexer& backend, tcp_listener listener, std::shared_ptr<tls_endpoint> tls)
      : doorman{caf::io::network::accept_hdl_from_socket(listener.descriptor())},
        backend_{backend},
        port_{listener.port()},
        listener_{std::move(listener)},
        tls_{std::move(tls)} {}

  void launch() override {
    if (!listener_) return;
    tls_->handshakes().listen(std::move(listener_),
                              [self = caf::intrusive_ptr<tls_doorman>{this}](tls_outcome known) {
                                auto guest = std::make_shared<tls_outcome>(std::move(known));
                                self->backend_.post([self, guest] { self->admit(*guest); });
                              });
  }

  bool new_connection() override { return !detached(); }
  void graceful_shutdown() override {
    tls_->handshakes().close();
    detach(&backend_, false);
  }
  std::string addr() const override { return {}; }
  std::uint16_t port() const override { return port_; }
  void add_to_loop() override { launch(); }
  void remove_from_loop() override { tls_->handshakes().close(); }

 private:
  void admit(tls_outcome& guest) {
    if (detached()) return;
    const int socket = guest.session->release_socket();
    auto scribe = caf::make_counted<tls_scribe>(backend_, socket, std::move(guest.session));
    scribe->enter(tls_->guests(), std::move(guest.names));
    const auto handle = scribe->hdl();
    parent()->add_scribe(std::move(scribe));
    doorman::new_connection(&backend_, handle);
  }

  default_multiplexer& backend_;
  const std::uint16_t port_;
  tcp_listener listener_;
  const std::shared_ptr<tls_endpoint> tls_;
};

}  // namespace

caf::io::scribe_ptr make_tls_scribe(caf::actor_system& system, std::unique_ptr<tls_session> session,
                                    std::shared_ptr<std::string> objection) {
  const int socket = session->release_socket();
  auto scribe = caf::make_counted<tls_scribe>(backend_of(system), socket, std::move(session));
  scribe->object_into(std::move(objection));
  return scribe;
}

caf::io::doorman_ptr make_tls_doorman(caf::actor_system& system, tcp_listener listener,
                                      std::shared_ptr<tls_endpoint> tls) {
  return caf::make_counted<tls_doorman>(backend_of(system), std::move(listener), std::move(tls));
}

}  // namespace bulwark

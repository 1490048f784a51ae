// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bulwark/actors/later.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/consensus/application_part.hpp"
#include "bulwark/parts/front_options.hpp"
#include "net/server.hpp"
#include "simulated_front.hpp"

namespace bulwark::fronts {

class server;
class stream_hub;
using connection_factory =
    std::function<std::shared_ptr<net::connection>(const std::shared_ptr<server>&, net::tcp::socket)>;

/// Serves the port of a frontend. The frontend's actor owns the server and runs the application's handlers.
class server final : public net::server {
 public:
  /// Starts listening. Throws std::runtime_error if that fails, or if the token or a TLS file is unusable.
  server(front_options frontend_options, const peer_address& address, services node,
         connection_factory factory);

  /// Starts the server for this actor. From now on, a drain of the node waits for the server's clients.
  void attach(const caf::actor& actor);
  /// Stops the server, and lets a drain of the node continue.
  void shut_down();

  /// Compares in a time that does not depend on where the candidate differs from the token.
  [[nodiscard]] bool is_token(std::string_view candidate) const;
  [[nodiscard]] bool has_token() const noexcept { return !token_.empty(); }

  /// Calls `handler` in the actor, and starts the later<T> that it returns. `callback` receives the result in
  /// the server's thread, unless the client's connection has closed. Call this from the server's thread.
  template <class T, class Handler, class Callback>
  void dispatch(net::connection& client, Handler handler, Callback callback);

  const front_options options;
  const std::uint16_t port;
  std::shared_ptr<stream_hub> streams;  ///< The first subscriber creates the hub.

 private:
  std::shared_ptr<net::connection> make_connection(net::tcp::socket socket) override;
  bool should_drain() const override { return node_.is_draining(); }
  void on_drained() override { drain_hold_.reset(); }

  /// Returns whether a new request would reach the actor in time.
  [[nodiscard]] bool admits_request();
  /// Batches tasks that arrive together, so that the actor is woken only once.
  void run_in_actor(std::function<void(service_actor*)> task);

  const std::string token_;
  const services node_;
  const connection_factory factory_;
  caf::actor_addr actor_;
  std::vector<std::function<void(service_actor*)>> actor_tasks_;
  std::shared_ptr<const void> drain_hold_;
  admission_control admission_{8};
  std::size_t waiting_requests_ = 0;
  std::atomic<std::size_t> started_requests_{0};  ///< The actor has started these since the last admission.
};

template <class T, class Handler, class Callback>
void server::dispatch(net::connection& client, Handler handler, Callback callback) {
  client.begin_work();
  if (!admits_request())
    return post([requester = client.shared_from_this(), callback = std::move(callback)] {
      if (requester->is_open()) requester->guarded([&] { callback(shed_request("the frontend")); });
    });
  // The connection keeps this server alive.
  run_in_actor([this, requester = client.shared_from_this(), handler = std::move(handler),
                callback = std::move(callback)](service_actor* actor) {
    started_requests_.fetch_add(1, std::memory_order_relaxed);
    guarded_answer<T>(handler, options).start(actor, [this, requester, callback](caf::expected<T> result) {
      post([requester, callback, result = std::move(result)]() mutable {
        if (requester->is_open()) requester->guarded([&] { callback(std::move(result)); });
      });
    });
  });
}

/// A frontend with a protocol other than HTTP derives its connections from this class.
class connection : public net::connection {
 public:
  connection(const std::shared_ptr<server>& owner, net::tcp::socket socket)
      : net::connection{owner, std::move(socket)}, frontend_{*owner} {}

 protected:
  /// See server::dispatch().
  template <class T, class Handler, class Callback>
  void work(Handler handler, Callback callback) {
    frontend_.dispatch<T>(*this, std::move(handler), std::move(callback));
  }

  server& frontend_;
};

/// Serves the clients of one node.
struct protocol {
  connection_factory make_connection;
  request_handler answer_simulated;
};

/// Returns a part with the child "NAME-front" and options such as `--NAME-port`. `make_protocol` is called
/// when the node starts.
[[nodiscard]] application_part front_part(const std::string& name,
                                          const std::shared_ptr<front_options>& options,
                                          std::function<protocol(const services&)> make_protocol);

}  // namespace bulwark::fronts

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "answer_watch.hpp"
#include "bulwark/actors/later.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/consensus/application_part.hpp"
#include "bulwark/parts/front_options.hpp"
#include "flood_filter.hpp"
#include "net/server.hpp"
#include "routing/route_policy.hpp"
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

  /// Returns whether a new request of this client would be served in time. If so, the caller must dispatch
  /// it, and otherwise answer it with refusal(). Call this from the server's thread.
  [[nodiscard]] bool admits_request(flood_filter::client& sender);
  [[nodiscard]] const caf::error& refusal() const { return refusal_; }

  /// Calls `handler` in the actor, and starts the later<T> that it returns. `callback` receives the result in
  /// the server's thread, unless the client's connection has closed. Call this from the server's thread.
  /// `sender` belongs to `client`.
  template <class T, class Handler, class Callback>
  void dispatch(net::connection& client, flood_filter::client& sender, Handler handler, Callback callback);

  const front_options options;
  const std::uint16_t port;
  std::shared_ptr<stream_hub> streams;  ///< The first subscriber creates the hub.

 private:
  std::shared_ptr<net::connection> make_connection(net::tcp::socket socket) override;
  bool should_drain() const override { return node_.is_draining(); }
  void on_drained() override { drain_hold_.reset(); }

  void count_answer(flood_filter::client& sender, bool is_refusal);
  /// Batches tasks that arrive together, so that the actor is woken only once.
  void run_in_actor(std::function<void(service_actor*)> task);

  const std::string token_;
  const services node_;
  const connection_factory factory_;
  caf::actor_addr actor_;
  std::vector<std::function<void(service_actor*)>> actor_tasks_;
  std::shared_ptr<const void> drain_hold_;
  const caf::error refusal_ = overload_error("the frontend");
  std::shared_ptr<answer_watch> answers_ = std::make_shared<answer_watch>(options.answer_limit);
  flood_filter floods_;
  admission_control admission_{8};  ///< This watches the requests that wait for the actor.
  std::size_t waiting_requests_ = 0;
  std::atomic<std::size_t> started_requests_{0};  ///< The actor has started these since the last admission.
};

[[nodiscard]] bool is_overload_refusal(const caf::error& error);

/// The rejection of a policy says nothing about the other requests of its connection.
template <class T>
[[nodiscard]] bool is_overload_refusal(const caf::expected<T>& result) {
  if constexpr (std::is_same_v<T, http_answer>)
    if (result) return result->status == 503 && !is_policy_rejection(*result);
  return !result && is_overload_refusal(result.error()) && !rejection_delay(result.error());
}

template <class T, class Handler, class Callback>
void server::dispatch(net::connection& client, flood_filter::client& sender, Handler handler,
                      Callback callback) {
  client.begin_work();
  // The connection keeps this server alive.
  run_in_actor([this, requester = client.shared_from_this(), &sender, handler = std::move(handler),
                callback = std::move(callback)](service_actor* actor) {
    started_requests_.fetch_add(1, std::memory_order_relaxed);
    answers_->start({actor}, guarded_answer<T>(handler, options),
                    [this, requester, &sender, callback](caf::expected<T> result) {
                      post([this, requester, &sender, callback, result = std::move(result)]() mutable {
                        count_answer(sender, is_overload_refusal(result));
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
  [[nodiscard]] bool admits_request() { return frontend_.admits_request(sender_); }
  /// See server::dispatch().
  template <class T, class Handler, class Callback>
  void work(Handler handler, Callback callback) {
    frontend_.dispatch<T>(*this, sender_, std::move(handler), std::move(callback));
  }

  server& frontend_;

 private:
  flood_filter::client sender_;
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

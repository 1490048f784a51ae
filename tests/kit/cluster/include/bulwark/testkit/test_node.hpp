// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/parts/http_routes.hpp"
#include "bulwark/supervision/services.hpp"
#include "bulwark/testkit/call_result.hpp"

namespace bulwark::testkit {

namespace detail {

class cluster_state;

/// Starts the work of a client, which must call `on_done` after it has stored its result.
using client_task = std::function<void(service_actor* self, std::function<void()> on_done)>;

}  // namespace detail

/// Refers to one node of a test_cluster, across its restarts. It is cheap to copy.
///
/// The services and actor handles of a node belong to its current process. Get them again after a restart,
/// use them only on this node, and release them before the cluster is destroyed.
class test_node {
 public:
  test_node(detail::cluster_state& cluster, std::uint32_t id) : cluster_{&cluster}, id_{id} {}

  [[nodiscard]] std::uint32_t id() const { return id_; }
  /// Returns whether the node has a process, even a paused one.
  [[nodiscard]] bool is_running() const;

  // If the node is down, these five describe its last process.
  [[nodiscard]] const bulwark::services& services() const;
  [[nodiscard]] caf::actor_system& system() const;
  /// Returns the members and service names as this node sees them, or null.
  [[nodiscard]] std::shared_ptr<const membership_group> group() const;
  /// Returns the warnings that `status` would show.
  [[nodiscard]] std::vector<node_warning> warnings() const;
  /// Returns the supervision tree as lines such as "app/pricer up".
  [[nodiscard]] std::vector<std::string> tree() const;

  /// Starts the future in a client on this node. It makes progress whenever the cluster runs. If the node
  /// dies, the call fails with an unknown outcome.
  template <class T>
  call_handle<T> start(const later<T>& future) const {
    return start_in(system(), future);
  }

  /// Runs the cluster until the future completes, and returns its value or error.
  template <class T>
  caf::expected<T> try_await(const later<T>& future) const {
    return outcome_of_call(*start(future));
  }

  /// Works like try_await(), but throws test_cluster_error instead of returning an error.
  template <class T>
  T await(const later<T>& future) const {
    return value_or_throw(try_await(future));
  }

  /// These send a request to the node's HTTP frontend. The status is 0 if the connection was refused or lost.
  http_answer post(std::string target, std::string body = {}, std::string idempotency_key = {}) const;
  http_answer get(std::string target) const;
  /// These return futures for requests to the node's frontends. Pass them to start() or await().
  later<http_answer> http(http_request request) const;
  later<std::string> line(std::string request) const;

  /// Returns a future for a backup of a partitioned cluster. See test_cluster_options::backup.
  later<std::string> backup() const;

 private:
  friend class test_cluster;

  template <class T>
  call_handle<T> start_in(caf::actor_system& process, const later<T>& future) const {
    auto result = std::make_shared<call_result<T>>();
    launch(process, result, [future, result](service_actor* self, const std::function<void()>& on_done) {
      future.start(self, [result, on_done](caf::expected<T> outcome) {
        if (!result->pending()) return;
        if (outcome) {
          result->value = std::move(*outcome);
        } else {
          result->error = std::move(outcome.error());
        }
        on_done();
      });
    });
    return result;
  }

  template <class T>
  caf::expected<T> outcome_of_call(const call_result<T>& result) const {
    wait_for(result);
    if (result.error) return *result.error;
    return *result.value;
  }

  template <class T>
  T value_or_throw(caf::expected<T> outcome) const {
    if (!outcome) throw_call_failure(outcome.error());
    return std::move(*outcome);
  }

  void launch(caf::actor_system& process, const std::shared_ptr<call_record>& record,
              detail::client_task task) const;
  void wait_for(const call_record& record) const;
  [[noreturn]] void throw_call_failure(const caf::error& error) const;

  detail::cluster_state* cluster_;
  std::uint32_t id_;
};

}  // namespace bulwark::testkit

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "bulwark/supervision/core/service_lookup.hpp"
#include "services_state.hpp"

namespace bulwark {

/// Keeps the routers of a node in step with the instances of their services. A worker is the reference to an
/// instance, as long as that is bound: what nobody is reached by gets no message of a router.
/// The end of a worker fails all that it has, so a reference outlives its name while answers may come.
class services_routers {
 public:
  /// Performs what the lookup decides about a reference.
  using seeker = std::function<void(const finding::event&)>;

  explicit services_routers(services_state& state) : state_{state} {}

  /// Begins anew after another actor: no router has workers, no reference is held for one.
  void reset();

  /// To be called when names, members or bindings may have changed. `group` may be null.
  void follow(const membership_group* group, const service_lookup& lookup, const seeker& seek);

  /// To be called before the reference to this name is unbound: it would hold what a router gives it then.
  void take_out(const std::string& name);

  /// An actor of this process has ended: if it was an instance, nobody waits for its answers.
  void ended(const caf::actor_addr& who);

  /// The workers of all routers that are instances on other nodes, by node.
  [[nodiscard]] std::map<std::uint32_t, std::vector<std::string>> workers_elsewhere() const;

  /// What a node said about the load of an instance; no effect unless it is this very start of it that is a
  /// worker.
  void report(const node_life& owner, const std::string& name, std::uint64_t start, std::int64_t load);

 private:
  struct instance {
    caf::actor ref;
    node_life owner;          ///< on which it is; this and `start` are meaningful for a worker
    std::uint64_t start = 0;  ///< of the service
    caf::actor_addr here;     ///< the service, if it is of this node
    bool has_ended = false;   ///< `here` has
    bool is_worker = false;
    bool drains = false;
    double preference = 1;
  };
  using instance_map = std::map<std::string, instance>;

  /// With its router, which may be gone; neither if that name is no worker.
  [[nodiscard]] std::pair<caf::actor, instance*> find_worker(const std::string& name);
  void follow_one(const std::string& service, const caf::actor& router, const membership_group& group,
                  const service_lookup& lookup, const seeker& seek);
  /// False while the instance may still answer what it has got.
  bool give_up(const std::string& name, instance& one, const caf::actor& router, const seeker& seek);
  /// How much of its weight an instance is to have, by where it is and what is thought of that node.
  [[nodiscard]] double preference_of(const std::string& name, const instance& one) const;
  void update(const caf::actor& router, const std::string& name, instance& one, bool is_bound, bool drains);

  services_state& state_;
  std::map<std::string, instance_map> instances_;  ///< by service
  bool complained_ = false;
};

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/routed_child.hpp"

#include <caf/all.hpp>
#include <string>
#include <utility>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/proxy_actor.hpp"
#include "bulwark/actors/router.hpp"
#include "trees/start_scope.hpp"

namespace bulwark {

namespace {

/// How an incarnation joins its router.
struct joining_worker {
  caf::actor router;
  double weight;
  std::string name;

  void join(const caf::actor& worker) const { add_worker(router, worker, weight, name); }
};

/// Stands in for the supervisor of a child that reports readiness: hears it, and passes everything on.
class readiness_listener final : public proxy_actor {
 public:
  readiness_listener(caf::actor_config& config, const caf::actor& supervisor, joining_worker joins)
      : proxy_actor{config}, supervisor_{supervisor.address()}, joins_{std::move(joins)} {}

  using proxy_actor::enqueue;

  void enqueue(caf::mailbox_element_ptr element, actor_host host) override {
    const auto supervisor = caf::actor_cast<caf::actor>(supervisor_);
    if (!supervisor) return refuse(*element, caf::make_error(caf::sec::request_receiver_down));
    if (element->sender && element->content().match_elements<child_ready>())
      joins_.join(caf::actor_cast<caf::actor>(element->sender));
    supervisor->enqueue(std::move(element), host);
  }

  const char* name() const override { return "bulwark.readiness_listener"; }

 private:
  const caf::actor_addr supervisor_;  ///< weak: the child may outlive it
  const joining_worker joins_;
};

/// Runs a start function so that what it makes joins the router.
struct joining_start {
  caf::actor router;
  double weight;
  bool reports_ready;

  template <class Start>
  start_result run(caf::actor_system& system, const caf::actor& supervisor, const Start& start) const {
    joining_worker joins{router, weight, std::string{start_scope::child()}};
    if (!reports_ready) {
      auto made = start(supervisor);
      if (made.handle) joins.join(made.handle);
      return made;
    }
    return start(make_proxy<readiness_listener>(system, supervisor, std::move(joins)));
  }
};

}  // namespace

child routed_child(const caf::actor& router, child one, double weight) {
  const joining_start joins{router, weight, one.reports_ready};
  if (one.start)
    one.start = [joins, start = std::move(one.start)](caf::actor_system& system,
                                                      const caf::actor& supervisor) {
      return joins.run(system, supervisor,
                       [&](const caf::actor& reports_to) { return start(system, reports_to); });
    };
  if (one.start_with)
    one.start_with = [joins, start = std::move(one.start_with)](
                         caf::actor_system& system, const caf::actor& supervisor, const caf::message& with) {
      return joins.run(system, supervisor,
                       [&](const caf::actor& reports_to) { return start(system, reports_to, with); });
    };
  one.abandoned = [router, next = std::move(one.abandoned)](const caf::actor& incarnation) {
    remove_worker(router, incarnation);
    if (next) next(incarnation);
  };
  return one;
}

}  // namespace bulwark

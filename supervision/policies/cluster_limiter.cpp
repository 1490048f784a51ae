// SPDX-License-Identifier: BSD-3-Clause
#include "cluster_limiter.hpp"

#include "bulwark/actors/reply_promise.hpp"
#include "bulwark/supervision/distributed_child.hpp"
#include "limiting_actor.hpp"

namespace bulwark::policy_actors {

namespace {

class cluster_limiter final : public limiting_actor {
 public:
  cluster_limiter(caf::actor_config& config, const policy_options& options, permit_ptr lease)
      : limiting_actor{config, options, learning_time}, lease_{std::move(lease)} {}

  const char* name() const override { return "bulwark.cluster_limiter"; }

  caf::behavior make_behavior() override {
    repeat(renewal_period, [this] { expire_permits(); });
    return {[this](const acquire_permit& request) {
              waiting_.emplace(request.call, reply_promise{this});
              silent_for_[request.call] = {};
              request_turn(request);
              return reply_promise::later();
            },
            [this](const release_permit& request) { release(request.call); },
            [this](const renew_permits& request) {
              for (const auto call : request.running) {
                limiter_.adopt(call);
                silent_for_[call] = {};
              }
              for (const auto call : request.waiting)
                if (silent_for_.contains(call)) silent_for_[call] = {};
              return true;
            }};
  }

  void on_exit() override { waiting_.clear(); }

 private:
  void on_decision(const limiter_decision& decision) override {
    if (decision.rejection != call_rejection::none) silent_for_.erase(decision.call);
    // A limiter that was paused may have a successor. Its dropped promise fails the request.
    if (auto found = waiting_.extract(decision.call); found && lease_->may_act(clock().now()))
      found.mapped().deliver(permit_decision{decision.rejection, decision.retry_after.count()});
  }

  void release(std::uint64_t call) {
    waiting_.erase(call);
    silent_for_.erase(call);
    release_turn(call);
  }

  /// It counts its own periods, so that a pause of this node costs nobody a permit.
  void expire_permits() {
    std::vector<std::uint64_t> expired;
    for (auto& [call, silence] : silent_for_)
      if ((silence += renewal_period) > permit_lease) expired.push_back(call);
    for (const auto call : expired) release(call);
  }

  const permit_ptr lease_;
  std::map<std::uint64_t, reply_promise> waiting_;
  std::map<std::uint64_t, duration> silent_for_;  ///< This has all running and waiting calls.
};

std::string limiter_name(const call_policy& policy) { return "limiter:" + policy.name(); }

}  // namespace

child cluster_limiter_child(const services& names, const call_policy& policy) {
  const auto make = [options = policy.options()](const permit_ptr& lease) {
    child limiter;
    limiter.spec.id = "limiter";
    limiter.spec.shutdown = shutdown_policy::brutal_kill();
    limiter.start = [options, lease](caf::actor_system& system, const caf::actor&) {
      return system.spawn<cluster_limiter>(options, lease);
    };
    return limiter;
  };
  return distributed_child(names, {.name = limiter_name(policy), .make = make});
}

caf::actor cluster_limiter_of(const services& names, const call_policy& policy) {
  auto found = names.whereis(placement::child_name(limiter_name(policy)));
  if (!found)
    throw std::runtime_error{"the limiter of \"" + policy.name() +
                             "\" cannot be looked up: " + error_text(found.error())};
  return *found;
}

}  // namespace bulwark::policy_actors

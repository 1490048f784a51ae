// SPDX-License-Identifier: BSD-3-Clause
#include "member_children.hpp"

#include <caf/all.hpp>
#include <chrono>
#include <future>
#include <mutex>
#include <utility>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "bulwark/consensus/log_store_actor.hpp"
#include "bulwark/supervision/messages.hpp"

namespace bulwark::consensus {

using namespace std::chrono_literals;

namespace {

/// How long a member may take to stop: an append to a slow disk is waited for.
constexpr auto stop_patience = 10s;

/// Lets an actor say "I serve" to its supervisor in its own name, though its options are made before it
/// exists.
class ready_report {
 public:
  explicit ready_report(const caf::actor& supervisor)
      : supervisor_{caf::actor_cast<caf::actor_addr>(supervisor)} {}

  std::function<void()> callback() {
    return [born = born_, supervisor = supervisor_] {
      const auto self = caf::actor_cast<caf::actor>(born->get_future().get());
      const auto whom = caf::actor_cast<caf::actor>(supervisor);
      if (self && whom) send_from(self, whom, child_ready{});
    };
  }

  caf::actor born(caf::actor actor) {
    born_->set_value(caf::actor_cast<caf::actor_addr>(actor));
    return actor;
  }

 private:
  caf::actor_addr supervisor_;
  std::shared_ptr<std::promise<caf::actor_addr>> born_ = std::make_shared<std::promise<caf::actor_addr>>();
};

}  // namespace

supervisor_options member_tree(std::string name, restart_strategy strategy, std::vector<child> children,
                               event_sink sink) {
  return {.name = std::move(name),
          .flags = {.strategy = strategy, .intensity = 30, .period = 60s},
          .children = std::move(children),
          .sink = std::move(sink)};
}

child member_child(std::string id, caf::actor ref,
                   std::function<caf::actor(caf::actor_system&, const caf::actor&)> start) {
  child made;
  made.spec.id = std::move(id);
  made.spec.delays = member_delays();
  made.ref = std::move(ref);
  made.start = std::move(start);
  return made;
}

child log_child(const caf::actor& ref, std::function<std::unique_ptr<log_store>()> open) {
  auto made = member_child("log", ref,
                           [open = std::move(open), in_use = std::make_shared<std::mutex>()](
                               caf::actor_system& system, const caf::actor& supervisor) {
                             ready_report report{supervisor};
                             log_store_actor_options one{.open = open, .on_ready = report.callback()};
                             one.in_use = in_use;
                             one.detached = !is_simulated();
                             return report.born(spawn_log_store(system, std::move(one)));
                           });
  made.reports_ready = true;
  return made;
}

child replica_child(const caf::actor& ref, replica_actor_options settings) {
  auto made =
      member_child("replica", ref,
                   [settings = std::move(settings)](caf::actor_system& system, const caf::actor& supervisor) {
                     ready_report report{supervisor};
                     auto one = settings;
                     one.on_ready = [tell = report.callback(), then = settings.on_ready] {
                       tell();
                       if (then) then();
                     };
                     return report.born(spawn_replica(system, std::move(one)));
                   });
  made.reports_ready = true;
  return made;
}

std::string link_name(std::uint32_t peer) { return "link-n" + std::to_string(peer); }

child link_child(const link_options& link, const caf::actor& ref) {
  return member_child(link_name(link.peer), ref, [link](caf::actor_system& system, const caf::actor&) {
    return spawn_link(system, link);
  });
}

child front_child(std::string id, const caf::actor& ref, const caf::actor& replica,
                  group_member::front_factory make) {
  return member_child(std::move(id), ref,
                      [replica, make = std::move(make)](caf::actor_system& system, const caf::actor&) {
                        return make(system, replica);
                      });
}

void stop_and_wait(caf::actor_system& system, const caf::actor& root) {
  caf::scoped_actor self{system};
  self->monitor(root);
  ask_to_stop(root);
  bool ended = false;
  self->receive([&ended](const caf::down_msg&) { ended = true; }, caf::after(stop_patience) >> [] {});
  if (!ended) kill_now(root);
}

}  // namespace bulwark::consensus

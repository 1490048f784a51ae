// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/services.hpp"

#include <caf/all.hpp>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/proxy_actor.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "services_messages.hpp"
#include "services_state.hpp"

namespace bulwark {

namespace {

/// Takes the place of a key host on a node that has stopped. Callers may repeat their requests elsewhere.
class stopped_key_host final : public proxy_actor {
 public:
  explicit stopped_key_host(caf::actor_config& config) : proxy_actor{config} {}

  using proxy_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr element, actor_host) override {
    refuse(*element, caf::make_error(service_error::not_handled, std::string{"the node is shutting down"}));
  }

  const char* name() const override { return "bulwark.stopped_key_host"; }
};

caf::error unavailable_in_isolation(const std::string& function) {
  return caf::make_error(caf::sec::invalid_argument, function + " is not available in an isolated process");
}

}  // namespace

std::string services_options::validate() const {
  if (self == 0) return "self is 0; expected the number of this node, 1 or more";
  if (!group.latest || !group.life || !group.speaker)
    return "the port to the group is not complete; expected latest, life and speaker";
  if (auto problem = claims.validate(); !problem.empty()) return problem;
  if (auto problem = lookup.validate(); !problem.empty()) return problem;
  if (gate.in_flight_max == 0) return "in_flight_max of the gate is 0; expected 1 or more";
  if (gate.answer_limit <= duration::zero()) return "answer_limit of the gate is not above zero";
  if (serve_on < duration::zero()) return "serve_on is below zero; expected 0 (not at all) or above";
  if (ask_loads_every < duration::zero()) return "ask_loads_every is below zero; expected 0 (never) or above";
  if (!(anomalous_weight > 0 && anomalous_weight <= 1))
    return "anomalous_weight is " + std::to_string(anomalous_weight) + "; expected above 0 and at most 1";
  return {};
}

services::services(caf::actor_system& system, services_options options) {
  if (const auto problem = options.validate(); !problem.empty())
    throw std::invalid_argument{"services: " + problem};
  state_ = std::make_shared<services_state>(system, std::move(options));
}

child services::as_child() const {
  child made;
  made.spec.id = "services";
  made.spec.delays = {.initial = std::chrono::milliseconds{50}, .max = std::chrono::seconds{2}};
  made.ref = state_->envoy();
  made.start = [state = state_](caf::actor_system& system, const caf::actor&) {
    return spawn_services_actor(system, state);
  };
  return made;
}

const caf::actor& services::envoy() const { return state_->envoy(); }
void services::look() const { state_->look(); }

caf::error services::publish(const std::string& name, const caf::actor& service) const {
  if (state_->find_in_parent) return unavailable_in_isolation("publish()");
  return state_->publish(name, service);
}

void services::withdraw(const std::string& name) const { state_->withdraw(name, 0, true); }

void services::withdraw_all() const {
  state_->retire();
  for (const auto& [name, what] : state_->all_serving())
    if (what.is_claimed) withdraw(name);
}

bool services::is_used() const { return state_->is_used(); }

void services::begin_drain() const { state_->is_draining = true; }
bool services::is_draining() const { return state_->is_draining; }
std::shared_ptr<const void> services::hold_drain() const { return state_->drain_hold; }
bool services::is_drain_held() const { return state_->drain_hold.use_count() > 1; }

caf::actor services::own_state(const std::string& name) const {
  const auto& all = state_->options().everywhere;
  const auto found = all.find(name);
  return found == all.end() ? caf::actor{} : found->second;
}

caf::actor services::local(const std::string& name) const {
  auto ref = state_->locals().find_or_make(state_->system(), name);
  if (state_->find_in_parent && ref_stats(ref).state == ref_state::holding)
    bind(ref, state_->find_in_parent(child_processes::receiver_kind::local, name));
  return ref;
}

keyed_ref services::keyed(const std::string& name) const {
  if (auto host = state_->locals().find(keyed_ref::host_name(name))) return keyed_ref{std::move(host)};
  if (state_->find_in_parent) return keyed_ref{local(keyed_ref::host_name(name))};
  if (state_->locals().was_cleared(keyed_ref::host_name(name)))
    return keyed_ref{make_proxy<stopped_key_host>(state_->system())};
  throw std::invalid_argument{"there is no keyed service \"" + name +
                              "\"; expected keyed_service() of that name among the parts of the application"};
}

caf::expected<caf::actor> services::whereis(const std::string& name) const {
  if (state_->find_in_parent) return state_->find_in_parent(child_processes::receiver_kind::service, name);
  auto found = state_->reference(name, true);
  // Key hosts and topic brokers find each other by name, but are not services of the application.
  if (found && !name.starts_with(keyed_ref::host_name({})) && !name.starts_with("bulwark."))
    meter_as_service(*found, name.substr(0, name.find('/')));
  return found;
}

bool services::is_served(const std::string& name) const {
  const auto group = state_->options().group.latest();
  return group && group->names().whereis(name);
}

std::map<std::string, std::uint64_t> services::instances(const std::string& service) const {
  std::map<std::string, std::uint64_t> found;
  const auto group = state_->options().group.latest();
  if (!group) return found;
  const auto prefix = service + '/';
  const auto& names = group->names().all();
  for (auto entry = names.lower_bound(prefix); entry != names.end() && entry->first.starts_with(prefix);
       ++entry)
    found.emplace(entry->first, entry->second.token);
  return found;
}

std::shared_ptr<void> services::attachment(const std::string& name, std::shared_ptr<void> initial) const {
  return state_->locals().find_or_attach(name, std::move(initial));
}

std::uint32_t services::node() const { return state_->options().self; }

caf::error services::watch(const std::string& name, const caf::actor& watcher) const {
  if (state_->find_in_parent) return unavailable_in_isolation("watch()");
  return state_->watch(name, watcher);
}

router_options patient_router() {
  router_options options;
  options.rules.bounds.rule = when_full::block;
  options.rules.bounds.waiting_limit = lookup_options{}.patience;
  return options;
}

caf::expected<caf::actor> services::router(const std::string& service, router_options options) const {
  if (state_->find_in_parent) return state_->find_in_parent(child_processes::receiver_kind::router, service);
  auto found = state_->router(service, std::move(options));
  if (found) meter_as_service(*found, service);
  return found;
}

std::map<std::string, caf::actor> services::routers() const { return state_->all_routers(); }

void services::set_anomalous(std::uint32_t node, bool on) const { state_->set_anomalous(node, on); }

std::uint64_t services::fenced() const { return state_->exports().refused(); }

void services::close() const {
  state_->locals().clear();
  state_->close();
}

child published(const services& where, std::string name, child one) {
  const bool is_template = one.start_with || one.ref_of_each;
  if (!one.ref && !is_template) one.ref = make_stable_ref(where.state()->system(), {.name = name});
  const auto publish = [where, name, ref = one.ref](start_result made) {
    if (made.handle) {
      // An incarnation that cannot be published is of no use to those who wait for it: a failed start.
      if (auto problem = where.publish(name, ref ? ref : made.handle)) {
        anon_send_exit(made.handle, caf::exit_reason::kill);
        throw std::runtime_error{"cannot be published as " + name + ": " + error_text(problem)};
      }
    }
    return made;
  };
  if (one.start)
    one.start = [publish, start = std::move(one.start)](caf::actor_system& system, const caf::actor& above) {
      return publish(start(system, above));
    };
  if (one.start_with)
    one.start_with = [publish, start = std::move(one.start_with)](
                         caf::actor_system& system, const caf::actor& above, const caf::message& with) {
      return publish(start(system, above, with));
    };
  one.gone = [where, name, gone = std::move(one.gone)](bool for_good) {
    where.withdraw(name);
    if (gone) gone(for_good);
  };
  return one;
}

void add_services_messages(caf::actor_system_config& config) {
  add_messages<caf::id_block::bulwark_services>(config);
  add_messages<caf::id_block::bulwark_services_wire>(config);
}

}  // namespace bulwark

BULWARK_DEFINE_BLOCK(bulwark_services)
BULWARK_DEFINE_BLOCK(bulwark_services_wire)

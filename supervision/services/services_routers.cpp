// SPDX-License-Identifier: BSD-3-Clause
#include "services_routers.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <iterator>
#include <optional>
#include <utility>

#include "bulwark/actors/router.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/stable_ref.hpp"

namespace bulwark {

namespace {

/// More means as much; what a node says must not overflow what is added to it.
constexpr std::int64_t load_max = 1'000'000'000;

}  // namespace

void services_routers::reset() {
  instances_.clear();
  for (const auto& [service, router] : state_.all_routers())
    for (const auto& one : worker_loads(router)) remove_worker(router, one.worker);
  for (const auto& [name, ref] : state_.all_references()) state_.drop_reference(name);
}

void services_routers::follow(const membership_group* group, const service_lookup& lookup,
                              const seeker& seek) {
  if (!group) return;
  for (const auto& [service, router] : state_.all_routers())
    follow_one(service, router, *group, lookup, seek);
}

void services_routers::follow_one(const std::string& service, const caf::actor& router,
                                  const membership_group& group, const service_lookup& lookup,
                                  const seeker& seek) {
  auto& known = instances_[service];
  for (auto one = known.begin(); one != known.end();) {
    const bool is_over = !group.names().whereis(one->first) && give_up(one->first, one->second, router, seek);
    one = is_over ? known.erase(one) : std::next(one);
  }
  const auto& names = group.names().all();
  const auto prefix = service + '/';
  for (auto name = names.lower_bound(prefix); name != names.end() && name->first.starts_with(prefix);
       ++name) {
    if (!is_instance_of(service, name->first)) continue;
    auto& one = known[name->first];
    if (!one.ref) {
      auto ref = state_.reference(name->first, false);
      if (!ref) {
        known.erase(name->first);
        if (!std::exchange(complained_, true))
          spdlog::warn("services: no reference is left for {}: {}", name->first, error_text(ref.error()));
        continue;
      }
      one.ref = *ref;
      seek(finding::wanted{name->first});
    }
    one.owner = name->second.owner;
    one.start = name->second.start;
    const auto* owner = group.nodes().find(one.owner.node);
    update(router, name->first, one, lookup.bound_to(name->first) == name->second.token,
           owner && owner->draining);
  }
}

std::pair<caf::actor, services_routers::instance*> services_routers::find_worker(const std::string& name) {
  const auto service = instances_.find(name.substr(0, name.rfind('/')));
  if (service == instances_.end()) return {};
  const auto found = service->second.find(name);
  if (found == service->second.end() || !found->second.is_worker) return {};
  return {state_.find_router(service->first), &found->second};
}

void services_routers::take_out(const std::string& name) {
  const auto [router, one] = find_worker(name);
  if (one) one->is_worker = false;
  if (router) remove_worker(router, one->ref);
}

void services_routers::ended(const caf::actor_addr& who) {
  for (auto& [service, known] : instances_)
    for (auto& [name, one] : known)
      if (one.here == who) one.has_ended = true;
}

std::map<std::uint32_t, std::vector<std::string>> services_routers::workers_elsewhere() const {
  std::map<std::uint32_t, std::vector<std::string>> all;
  for (const auto& [service, known] : instances_)
    for (const auto& [name, one] : known)
      if (one.is_worker && one.owner.node != state_.options().self) all[one.owner.node].push_back(name);
  return all;
}

void services_routers::report(const node_life& owner, const std::string& name, std::uint64_t start,
                              std::int64_t load) {
  const auto [router, one] = find_worker(name);
  if (router && one->owner == owner && one->start == start)
    report_load(router, one->ref, std::clamp<std::int64_t>(load, 0, load_max));
}

/// What is under way to another node is answered by its gate, in any case. What the reference holds came
/// when the way was lost already, and nobody will answer it.
bool services_routers::give_up(const std::string& name, instance& one, const caf::actor& router,
                               const seeker& seek) {
  if (std::exchange(one.is_worker, false)) remove_worker(router, one.ref);
  if (!one.has_ended && ref_stats(one.ref).held == 0 && awaits_answers(router, one.ref)) return false;
  if (!state_.drop_reference(name)) return true;  // a user has it as well
  seek(finding::dropped{name});
  state_.shut_gate(name);
  return true;
}

double services_routers::preference_of(const std::string& name, const instance& one) const {
  const auto less = state_.options().anomalous_weight;
  const bool is_here = one.owner.node == state_.options().self;
  return (less < 1 && state_.is_anomalous(one.owner.node) ? less : 1) *
         (is_here ? 1 : state_.remote_weight_in(name.substr(0, name.rfind('/'))));
}

void services_routers::update(const caf::actor& router, const std::string& name, instance& one, bool is_bound,
                              bool drains) {
  if (is_bound && !one.is_worker) {
    add_worker(router, one.ref, 1, name);
    const auto serving = one.owner.node == state_.options().self ? state_.serving(name) : std::nullopt;
    one.here = serving ? serving->handle.address() : caf::actor_addr{};
    one.has_ended = false;
    one.drains = false;
    one.preference = 1;
  } else if (!is_bound && one.is_worker) {
    remove_worker(router, one.ref);
  }
  one.is_worker = is_bound;
  if (is_bound && drains != one.drains) drain_worker(router, one.ref, drains);
  one.drains = drains;
  const auto preference = preference_of(name, one);
  if (is_bound && preference != one.preference) set_preference(router, one.ref, preference);
  one.preference = preference;
}

}  // namespace bulwark

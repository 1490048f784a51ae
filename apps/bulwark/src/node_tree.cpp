// SPDX-License-Identifier: BSD-3-Clause
#include "node_tree.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <chrono>
#include <mutex>
#include <thread>
#include <utility>
#include <vector>

#include "backups/node/backup_operations.hpp"
#include "backups/node/node_backups.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/peer_directory.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/tls.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "bulwark/consensus/node_branches.hpp"
#include "bulwark/consensus/own_status.hpp"
#include "bulwark/supervision/messages.hpp"
#include "bulwark/supervision/supervisor.hpp"
#include "dashboard/monitor_port.hpp"
#include "dashboard/page_tokens.hpp"
#include "dashboard/status_collector.hpp"
#include "enrollment/admin_requests.hpp"
#include "enrollment/enrollment_context.hpp"
#include "enrollment/registry_machine.hpp"
#include "net/slow_port.hpp"
#include "node/audit/audit_actor.hpp"
#include "node/audit/audit_machine.hpp"
#include "node/branch_options.hpp"
#include "node/control.hpp"
#include "node/drain_times.hpp"
#include "node/process_end.hpp"
#include "node/release_roles.hpp"
#include "node/storage_options.hpp"
#include "parts/part_operations.hpp"

namespace bulwark::node {

using namespace std::chrono_literals;
using consensus::member_child;
using consensus::member_tree;

namespace {

/// The maximum number of roles of a member.
constexpr std::size_t roles_max = 16;

}  // namespace

struct node_tree::impl {
  impl(caf::actor_system& sys, node_parts given)
      : system{sys},
        parts{std::move(given)},
        partitions{system, partition_options()},
        branches{system, partitions.extend(branch_options())},
        primary{parts.primary->make({*parts.options, *parts.facts, branches, parts.own.get(), own_host()})} {}

  consensus::node_partitions_options partition_options() const {
    consensus::node_partitions_options settings{.storage = make_storage(*parts.options)};
    if (const auto& count = parts.options->partitions)
      settings.wanted = {*count, parts.options->partition_copies};
    if (parts.own)
      settings.placement_of = [registry = parts.own](std::uint32_t node) -> consensus::node_placement {
        const auto file = registry->file();
        const auto found = file->known.nodes.find(node);
        if (found == file->known.nodes.end()) return {};
        return {found->second.at.zone, found->second.is >= enrolment::standing::leaving};
      };
    return settings;
  }

  /// The callbacks run only after the tree has started, when `primary` exists.
  consensus::node_branches_options branch_options() {
    auto settings = to_branch_options(*parts.options, *parts.app, *parts.data, parts.facts);
    settings.tls = parts.tls;
    if (parts.primary->store.has_store) settings.roles.insert(settings.roles.begin(), "kv");
    settings.machine = [this] {
      // backups::with_platform_machines() has the same layers.
      return with_registry(with_audit_log(continuous_backups.extend(primary->make_machine())),
                           [own = parts.own](const enrolment::node_registry& known) {
                             if (own) own->apply(known);
                           });
    };
    if (parts.own) {
      settings.peers = parts.own->peers();
      settings.roles.emplace_back(registry_role);
      settings.announced = to_string(parts.options->address);
      settings.has_chosen_voters = [this] { return has_chosen_voters(); };
    }
    for (const auto* role : {extended_store_role, third_rules_role, typed_store_role}) {
      if (settings.roles.size() < roles_max)
        settings.roles.emplace_back(role);
      else
        spdlog::warn(
            "this node has too many roles to announce its release ({}), so newer features stay off; give it "
            "at most 11 roles",
            role);
    }
    settings.on_group = [](const membership_group&) { backups::node_backups::on_group_known(); };
    settings.lookout = collector;
    settings.serves_at = [this] { return primary->announced_address(); };
    settings.on_serves_at = [this](std::uint32_t peer, const std::string& address) {
      primary->set_peer_address(peer, address);
    };
    return settings;
  }

  /// Must be called before any transport opens.
  void fill_operation_table(const std::shared_ptr<impl>& self) {
    operations->add(node_operations());
    operations->add(page_token_operations(parts.data->path()));
    operations->add(dashboard_operations([this] { end(false); }));
    operations->add(part_operations());
    operations->add(audit_operations());
    operations->add(backups::backup_operations());
    if (parts.own) operations->add(enrollment_operations(enrollment(self)));
  }

  enrollment_context enrollment(const std::shared_ptr<impl>& self) const {
    return {parts.own,
            &branches,
            parts.facts,
            [self](bool restarts) { self->end(restarts); },
            primary,
            parts.primary->store,
            operations.get(),
            &partitions,
            audit};
  }

  control_options control_settings(const std::weak_ptr<impl>& weak) {
    control_options settings;
    settings.directory = parts.data->path();
    settings.facts = parts.facts;
    settings.node = parts.options->id;
    settings.root = [weak]() -> caf::actor {
      const auto strong = weak.lock();
      if (!strong) return {};
      const std::lock_guard guard{strong->root_mutex};
      return strong->root;
    };
    settings.replica = branches.replica();
    settings.heartbeats = branches.heartbeats();
    settings.speaker = branches.speaker();
    settings.board = branches.board();
    settings.names = branches.services();
    settings.events = parts.events;
    settings.primary = primary;
    settings.operations = operations;
    settings.partitions = &partitions;
    settings.open_asks = open_asks;
    settings.drain = parts.drain;
    settings.finalize_upgrade = [this] { return branches.finalize_upgrade(); };
    settings.has_chosen_voters = [this] { return has_chosen_voters(); };
    settings.audit = audit;
    settings.add_backups = [this](nlohmann::json& status, bool is_brief) {
      continuous_backups.add_status(status, is_brief);
    };
    return settings;
  }

  child audit_branch() const {
    return member_child("audit", audit, [this](caf::actor_system& sys, const caf::actor&) {
      return spawn_audit(sys, branches.replica(), parts.data->path(), parts.facts->id);
    });
  }

  child control_branch(const std::weak_ptr<impl>& weak) {
    return member_child("control", control, [this, weak](caf::actor_system& sys, const caf::actor&) {
      return spawn_control(sys, control_settings(weak));
    });
  }

  child collector_branch(const std::weak_ptr<impl>& weak) {
    return member_child("collector", collector, [this, weak](caf::actor_system& sys, const caf::actor&) {
      return spawn_status_collector(sys, {.node = control_settings(weak),
                                          .control = control,
                                          .peers = branches.peers(),
                                          .host = own_host(),
                                          .timeout = std::clamp<duration>(parts.options->timeout, 300ms, 2s),
                                          .primary = primary});
    });
  }

  bool has_chosen_voters() const { return parts.own && parts.own->applied().voters != 0; }

  /// A launcher would start again what ends by itself.
  void end(bool restarts) const {
    if (!cluster::launcher_link::of_process().exists()) {
      parts.facts->exit_code = restarts ? exit_to_restart : 0;
      return parts.drain();
    }
    const nlohmann::json order{
        {"do", restarts ? "restart" : "hold"}, {"node", parts.facts->id}, {"for_good", true}};
    std::thread{cluster::ask, cluster::control_question{parts.options->data / "..", order.dump()},
                std::chrono::minutes{1}}
        .detach();
  }

  /// Opens the port for administration, which keeps this until the process ends.
  std::vector<child> enrollment_branches(const std::shared_ptr<impl>& self) const {
    const auto& options = *parts.options;
    const auto shared = enrollment(self);
    set_doorkeeper(*parts.tls, [own = parts.own](std::uint32_t node, const std::string& key) {
      return cluster::objection_to(own->file()->known, node, key);
    });
    parts.facts->admin = to_string(cluster::admin_address_of({0, to_string(options.address)}));
    open_slow_port(
        {options.listen.host, static_cast<std::uint16_t>(options.listen.port + cluster::admin_above)},
        std::bind_front(serve_admin, shared));
    return {member_child("reconciler", {},
                         [shared](caf::actor_system& sys, const caf::actor&) {
                           return spawn_reconciler(sys, shared);
                         }),
            member_child("discovery", {}, [shared](caf::actor_system& sys, const caf::actor&) {
              return spawn_peer_discovery(sys, shared);
            })};
  }

  std::string own_host() const {
    const auto& options = *parts.options;
    return options.address.host.empty() ? options.listen.host : options.address.host;
  }

  caf::actor_system& system;
  node_parts parts;
  const std::shared_ptr<operation_table> operations = std::make_shared<operation_table>();
  const std::shared_ptr<std::atomic<std::size_t>> open_asks = std::make_shared<std::atomic<std::size_t>>(0);
  const caf::actor control = make_stable_ref(system, {.name = "control", .hold_max = 256});
  const caf::actor collector = make_stable_ref(system, {.name = "collector", .hold_max = 256});
  const caf::actor audit = make_stable_ref(system, {.name = "audit", .hold_max = 256});
  const backups::node_backups continuous_backups{system};
  consensus::node_partitions partitions;
  consensus::node_branches branches;
  const std::shared_ptr<primary_service> primary;
  std::mutex root_mutex;
  caf::actor root;
};

node_tree::node_tree(caf::actor_system& system, node_parts parts)
    : impl_{std::make_shared<impl>(system, std::move(parts))} {
  auto& node = *impl_;
  const std::weak_ptr<impl> weak_node = impl_;
  node.fill_operation_table(impl_);
  const auto& listen = node.parts.options->listen;
  const auto port = node.branches.listen(listen.host, listen.port);
  node.parts.facts->listen = to_string(endpoint{listen.host, port});
  auto root = member_tree("root", restart_strategy::one_for_one, node.branches.children(),
                          consensus::told_to(node.branches.status(), node.parts.sink));
  root.children.push_back(node.partitions.attach(node.branches));
  root.children.push_back(node.continuous_backups.attach(node.branches, node.parts.app->states));
  root.children.push_back(node.audit_branch());
  root.children.push_back(node.control_branch(weak_node));
  root.children.push_back(node.collector_branch(weak_node));
  if (const auto& options = *node.parts.options; options.monitor) {
    const auto chosen = open_monitor_port({*options.monitor, options.data, node.parts.facts->id,
                                           node.own_host(), node.collector, node.branches.peers(),
                                           options.insecure, options.monitor_allowed_hosts});
    node.parts.facts->monitor = to_string(endpoint{options.monitor->host, chosen});
  }
  if (node.parts.own) std::ranges::move(node.enrollment_branches(impl_), std::back_inserter(root.children));
  std::ranges::move(node.primary->children(), std::back_inserter(root.children));
  if (const auto& app = *node.parts.app; app.children)
    root.children.push_back(supervisor_child(
        {.name = "app", .flags = app.flags, .children = app.children(node.branches.services())}));
  root.parent = node.parts.parent;
  const std::lock_guard guard{node.root_mutex};
  node.root = spawn_supervisor(system, std::move(root));
}

node_tree::~node_tree() {
  const std::lock_guard guard{impl_->root_mutex};
  impl_->root = nullptr;
}

const caf::actor& node_tree::root() const { return impl_->root; }
const services& node_tree::services() const { return impl_->branches.services(); }
std::string node_tree::resp() const { return impl_->primary->address(); }
void node_tree::leave(duration patience) {
  if (impl_->parts.app->children) {
    caf::scoped_actor self{impl_->system};
    self->request(impl_->root, app_stop_timeout, terminate_child{"app"})
        .receive([](caf::ok_atom) {}, [](const caf::error&) {});  // then it is stopped with the tree
  }
  impl_->branches.leave(patience);
}
void node_tree::hand_leadership_over() {
  const auto& options = *impl_->parts.options;
  const duration one_try = options.interval + options.timeout + 200ms;
  consensus::hand_leadership_over(impl_->system, impl_->branches.replica(),
                                  std::max<duration>(one_try, options.drain / 2));
}
void node_tree::drain_clients() { impl_->primary->drain(); }
bool node_tree::is_asked() const { return *impl_->open_asks > 0; }
void node_tree::drain_services() { impl_->branches.services().withdraw_all(); }
bool node_tree::has_successor() const { return impl_->branches.has_successor(); }
bool node_tree::is_relieved() const { return !impl_->parts.app->children || impl_->branches.is_relieved(); }
std::size_t node_tree::connections() const { return impl_->primary->connections(); }

}  // namespace bulwark::node

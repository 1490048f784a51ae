// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/group_host.hpp"

#include <atomic>
#include <caf/all.hpp>
#include <mutex>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/data_directory.hpp"
#include "bulwark/consensus/file_log_store.hpp"
#include "bulwark/consensus/group_exchange.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "bulwark/supervision/messages.hpp"
#include "groups/group_table.hpp"
#include "log/random_not_zero.hpp"
#include "node/member_children.hpp"
#include "node/node_assembly.hpp"
#include "node/node_settings.hpp"

namespace bulwark::consensus {

using namespace std::chrono_literals;

namespace {

/// What a group waits for before it is forgotten: the end of its replica.
constexpr auto group_stop_patience = 10s;

}  // namespace

group_id group_id_of(std::string_view name) {
  std::uint32_t hash = 2166136261u;  // FNV-1a
  for (const char c : name) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619u;
  return group_id{hash == 0 ? 1 : hash};
}

struct group_host::impl {
  impl(caf::actor_system& sys, group_host_options given)
      : system{sys},
        options{std::move(given)},
        data{options.directory, {options.cluster, node_id{options.self}}},
        node{sys,
             {options.cluster, options.self, random_not_zero()},
             options.peers,
             tls_of_node(options),
             own_log()} {}

  /// A log that is kept elsewhere is beyond what the directory knows.
  [[nodiscard]] std::filesystem::path own_log() const { return options.open_log ? "" : data.log_path(); }

  [[nodiscard]] child exchange_child() const {
    group_exchange_options settings;
    for (const auto& [peer, ref] : node.links()) settings.links.emplace(node_id{peer}, ref);
    settings.routes = routes;
    settings.pulses = options.quiet_after > duration{0};
    settings.interval = options.interval;
    settings.timeout = options.timeout;
    return member_child("exchange", exchange, [settings](caf::actor_system& where, const caf::actor&) {
      return spawn_group_exchange(where, settings);
    });
  }

  [[nodiscard]] child consensus_branch() const {
    auto open = options.open_log;
    if (!open)
      open = [files = file_log_options{
                  .directory = data.log_path(), .cluster = options.cluster, .node = node_id{options.self}}] {
        return std::make_unique<file_log_store>(files);
      };
    return supervisor_child(
        member_tree("consensus", restart_strategy::rest_for_one,
                    {log_child(node.log(), std::move(open)), groups_child("groups", groups, table)}));
  }

  [[nodiscard]] replica_options core_of(group_id id) const {
    auto core = core_of_node(options, data);
    core.group = id;
    core.quiet_after = options.quiet_after;
    return core;
  }

  [[nodiscard]] child group_branch(const std::string& name, group_id id, const caf::actor& replica,
                                   const caf::actor& front, group_member::machine_factory machine,
                                   group_member::front_factory make_front) const {
    replica_actor_options settings;
    settings.core = core_of(id);
    settings.log = node.log();
    settings.disk = node.disk();
    settings.exchange = exchange;
    settings.machine = std::move(machine);
    settings.on_ready = [exchange = exchange, id] { caf::anon_send(exchange, replica_joined{id}); };
    auto made = supervisor_child(member_tree(name, restart_strategy::rest_for_one,
                                             {replica_child(replica, std::move(settings)),
                                              front_child("front", front, replica, std::move(make_front))}));
    made.spec.delays = member_delays();
    made.reports_ready = false;  // no group waits for another that recovers
    return made;
  }

  caf::actor_system& system;
  const group_host_options options;
  const data_directory data;
  const node_assembly node;
  const caf::actor exchange = node.make_ref("exchange");
  const caf::actor groups = node.make_ref("groups");
  const std::shared_ptr<group_routes> routes = std::make_shared<group_routes>();
  const std::shared_ptr<group_table> table = std::make_shared<group_table>();
  std::uint16_t port = 0;
  caf::actor root;
  std::atomic<bool> stopped{false};
};

struct hosted_group::impl {
  std::string name;
  group_id id{};
  caf::actor replica;
  caf::actor front;
  std::shared_ptr<group_host::impl> host;

  impl() = default;
  impl(const impl&) = delete;
  impl& operator=(const impl&) = delete;
  ~impl() {
    if (!host) return;
    host->routes->remove(id);
    host->table->remove(name);
    if (!host->stopped) {
      caf::scoped_actor self{host->system};
      self->request(host->groups, group_stop_patience, terminate_child{name})
          .receive([](caf::ok_atom) {}, [](const caf::error&) {});
      self->request(host->groups, group_stop_patience, delete_child{name})
          .receive([](caf::ok_atom) {}, [](const caf::error&) {});
    }
    close(replica, caf::exit_reason::normal);
    close(front, caf::exit_reason::normal);
  }
};

group_host::group_host(caf::actor_system& system, group_host_options options) {
  throw_if_invalid(validate_node_options(options));
  impl_ = std::make_shared<impl>(system, std::move(options));
  auto& it = *impl_;
  throw_if_invalid(it.core_of({}).validate());
  it.port = it.node.listen(it.options.listen);
  const std::vector parts{it.node.links_child({it.exchange, {}, {}}), it.exchange_child(),
                          it.consensus_branch()};
  it.root =
      spawn_supervisor(system, member_tree("host", restart_strategy::one_for_one, parts, it.options.sink));
}

group_host::~group_host() {
  impl_->stopped = true;
  stop_and_wait(impl_->system, impl_->root);
  impl_->root = nullptr;
}

hosted_group group_host::add(std::string name, group_member::machine_factory machine,
                             group_member::front_factory front, group_id id) {
  if (name.empty()) throw std::invalid_argument{"the name of a group is empty; expected at least a letter"};
  auto& it = *impl_;
  auto made = std::make_unique<hosted_group::impl>();
  made->name = std::move(name);
  made->id = id == group_id{} ? group_id_of(made->name) : id;
  made->replica = make_stable_ref(it.system, {.name = made->name + "/replica", .hold_max = group_mail_max});
  made->front = make_stable_ref(it.system, {.name = made->name + "/front", .hold_max = group_mail_max});
  const auto branch =
      it.group_branch(made->name, made->id, made->replica, made->front, std::move(machine), std::move(front));
  it.table->add(made->name, made->id, branch);
  it.routes->add(made->id, made->replica);
  // It may be in the table before the supervisor of the groups reads it, and so be started already: then this
  // is refused, as it should be.
  caf::anon_send(it.groups, start_child{branch});
  made->host = impl_;
  return hosted_group{std::move(made)};
}

const caf::actor& group_host::supervisor() const { return impl_->root; }
const caf::actor& group_host::exchange() const { return impl_->exchange; }
std::uint16_t group_host::port() const { return impl_->port; }

// -- one group ----------------------------------------------------------------------------------------

hosted_group::hosted_group(std::unique_ptr<impl> made) : impl_{std::move(made)} {}
hosted_group::~hosted_group() = default;
hosted_group::hosted_group(hosted_group&&) noexcept = default;
hosted_group& hosted_group::operator=(hosted_group&&) noexcept = default;
const std::string& hosted_group::name() const { return impl_->name; }
group_id hosted_group::id() const { return impl_->id; }
const caf::actor& hosted_group::front() const { return impl_->front; }
const caf::actor& hosted_group::replica() const { return impl_->replica; }

}  // namespace bulwark::consensus

// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/node_partitions.hpp"

#include <bit>

#include "backup/backup_service.hpp"
#include "bulwark/actors/message_schemas.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/group_machine.hpp"
#include "keyed/group_writer.hpp"
#include "migration/movable_tables.hpp"
#include "migration/seeding.hpp"
#include "migration/split_machine.hpp"
#include "migration/table_hooks.hpp"
#include "partitions/compaction.hpp"
#include "partitions/map_planning.hpp"
#include "partitions/overview.hpp"
#include "partitions/partition_manager.hpp"
#include "partitions/partition_messages.hpp"
#include "partitions/storage_endpoint.hpp"
#include "partitions/storage_monitor.hpp"

namespace bulwark::consensus {

namespace {

using partitions::context_ptr;
using partitions::root_index;

bool declare_partition_messages() {
  bulwark::detail::add_message_schema<partitions::partition_call>();
  bulwark::detail::add_message_schema<placement::node_summary>();
  return bulwark::detail::declare_block<partitions::bulwark_messages>("bulwark's partitions") &&
         bulwark::detail::declare_block<placement::bulwark_messages>("bulwark's placement");
}

[[maybe_unused]] const bool knows_partition_messages = declare_partition_messages();

constexpr retry_options admin_retries{
    .tries = 8,
    .delays = {.initial = std::chrono::milliseconds{50}, .max = std::chrono::milliseconds{500}},
    .is_repeatable = true};

/// Returns what stands for a table on this node, wherever its data is.
caf::actor route_table(const partitions::partition_context& context, const partitions::movable_table& table,
                       const caf::actor& in_root) {
  context.directory->add_local(root_index, {{table.name, in_root}});
  const auto queries = table.has_keys ? context.query_routers.at(table.name) : caf::actor{};
  return make_relay(in_root->home_system(),
                    [directory = context.directory, name = table.name, in_root, queries](letter message) {
                      if (directory->moved_shards(name) == 0)
                        post_letter(in_root, std::move(message));
                      else if (queries)
                        post_letter(queries, std::move(message));
                      else
                        directory->send_to_leader(directory->shards().jobs(), name, std::move(message));
                    });
}

/// Returns what receives the messages of other nodes.
caf::actor make_endpoint(const partitions::partition_context& context) {
  return make_relay(context.manager->home_system(), [directory = context.directory, manager = context.manager,
                                                     backups = context.local_backups](letter message) {
    if (message.content.match_elements<placement::node_summary>())
      return post_letter(manager, std::move(message));
    if (!message.content.match_elements<partitions::partition_call>())
      return post_letter(backups(), std::move(message));
    const auto& call = message.content.get_as<partitions::partition_call>(0);
    directory->send_local(call.partition, call.table, {std::move(message.sender), message.id, call.content});
  });
}

auto machine_maker(const partitions::partition_context& context) {
  return [storage = context.options.storage, directory = context.directory, manager = context.manager](
             std::uint32_t group, const rows::replica_place& place, const machine_builder& build) {
    if (!storage) return build({});
    const auto observe = [=](const splits::split_state& state) {
      directory->set_splits(group, state);
      if (state.has_begun()) caf::anon_send(manager, partitions::partitions_changed{});
    };
    return storage->make_machine(place, [&](rows::row_access& rows) {
      return splits::with_splits(build, rows::hooks_for_tables(rows, storage->status()), rows,
                                 {group == root_index, observe});
    });
  };
}

/// These children run only once the node uses its disk for keys.
std::vector<child> storage_children(const context_ptr& context,
                                    const std::shared_ptr<partitions::local_replicas>& replicas) {
  return {
      member_child("disk-mover", {},
                   [context](caf::actor_system& system, const caf::actor&) {
                     return partitions::spawn_disk_mover(system, context);
                   }),
      member_child("storage-monitor", {}, [context, replicas](caf::actor_system& system, const caf::actor&) {
        return partitions::spawn_storage_monitor(system, context, replicas);
      })};
}

/// Returns a function that adds children to a supervisor, which refuses those that it has already.
std::function<void()> starter_of(std::vector<child> children, const caf::actor& supervisor) {
  return [children = std::move(children), address = supervisor.address()] {
    if (const auto alive = caf::actor_cast<caf::actor>(address))
      for (const auto& added : children) caf::anon_send(alive, start_child{added});
  };
}

child backup_child(const context_ptr& context) {
  return member_child("backups", context->backups, [context](caf::actor_system& system, const caf::actor&) {
    return partitions::spawn_backup_service(system, context);
  });
}

/// Starts the backup service on demand, under the current incarnation of the branch's supervisor.
class backup_starter {
 public:
  explicit backup_starter(const context_ptr& context) : context_{context} {}

  void set_supervisor(const caf::actor& supervisor) {
    const std::lock_guard guard{mutex_};
    supervisor_ = supervisor.address();
  }

  [[nodiscard]] caf::actor start() const {
    const auto context = context_.lock();
    if (!context) return {};
    if (ref_stats(context->backups).state == ref_state::bound) return context->backups;
    const std::lock_guard guard{mutex_};
    if (const auto alive = caf::actor_cast<caf::actor>(supervisor_))
      caf::anon_send(alive, start_child{backup_child(context)});
    return context->backups;
  }

 private:
  const std::weak_ptr<const partitions::partition_context> context_;
  mutable std::mutex mutex_;
  caf::actor_addr supervisor_;
};

/// These children run only in a partitioned cluster.
std::vector<child> partitioned_children(const context_ptr& context,
                                        const partitions::local_replicas& replicas) {
  auto children = replicas.children();
  const auto add = [&](std::string id, caf::actor reference, auto spawn, const auto&... arguments) {
    children.push_back(member_child(
        std::move(id), std::move(reference),
        [=](caf::actor_system& system, const caf::actor&) { return spawn(system, arguments...); }));
  };
  children.push_back(backup_child(context));
  for (const auto& table : context->tables)
    add("mover-" + table.name, {}, partitions::spawn_table_mover, context, table);
  for (const auto& [table, router] : context->query_routers)
    add("queries-" + table, router, partitions::spawn_query_router, context->directory, table);
  return children;
}

}  // namespace

std::string partition_request::validate() const {
  if (count > partitions::partitions_max || std::popcount(count) > 1)
    return "the number of partitions is " + std::to_string(count) + "; expected 1, 2, 4, 8, 16, 32 or 64";
  if (copies != 3 && copies != 5)
    return "the number of copies is " + std::to_string(copies) + "; expected 3 or 5";
  return {};
}

/// More partitions than nodes only make the batches smaller.
std::uint32_t partition_request::count_for(std::size_t nodes) const {
  return count > 0 ? count : std::bit_ceil(static_cast<std::uint32_t>(std::max<std::size_t>(nodes, 9) - 1));
}

node_partitions::node_partitions(caf::actor_system& system, node_partitions_options options)
    : system_{system}, context_{std::make_shared<partitions::partition_context>()} {
  context_->options = std::move(options);
  for (auto* reference :
       {&context_->manager, &context_->exchange, &context_->log, &context_->replicas, &context_->backups})
    *reference = make_stable_ref(system, {.name = "partitions", .hold_max = group_mail_max});
  vacate(context_->exchange);
}

/// A supervisor that was killed has not closed these references, which would keep their actors alive.
node_partitions::~node_partitions() {
  for (const auto& reference :
       {context_->manager, context_->exchange, context_->log, context_->replicas, context_->backups})
    close(reference, caf::exit_reason::normal);
  for (const auto& [table, router] : context_->query_routers) close(router, caf::exit_reason::normal);
  if (context_->directory) context_->directory->close();
  if (const auto& storage = context_->options.storage) storage->status()->when_used({});
}

node_branches_options node_partitions::extend(node_branches_options options) {
  const auto directory = context_->directory =
      std::make_shared<partitions::partition_directory>(options.self.node);
  directory->writer = make_stable_ref(system_, {.name = "writer", .hold_max = group_mail_max});
  context_->node = options;
  for (const auto& state : options.states) {
    const auto& storage = context_->options.storage;
    if (storage && storage->moves_keys() && rows::may_have_rows(state.name)) storage->status()->note_used();
    const auto table = partitions::find_movable_table(state.name);
    if (table) context_->tables.push_back(*table);
    if (table && table->has_keys)
      context_->query_routers[state.name] = make_stable_ref(system_, {.name = state.name});
  }
  const placement::root_observer observer{
      .on_layout =
          [directory, manager = context_->manager](const placement::cluster_layout& layout) {
            directory->set_layout(layout);
            caf::anon_send(manager, partitions::partitions_changed{});
          },
      // Otherwise the root's snapshots would keep the data, and hand it to every new node.
      .on_table_migrated =
          [directory, tables = context_->tables](const placement::cluster_layout& layout) {
            const auto has_left = [&](const auto& table) {
              return layout.migrated_tables.contains(table.name);
            };
            if (std::ranges::all_of(tables, has_left))
              directory->send_local(root_index, {}, {.content = caf::make_message(renew_snapshots{})});
          },
      .on_cut = [directory](std::uint64_t cut) { directory->cuts[root_index] = cut; }};
  options.machine = [make_service = options.machine, observer] {
    return placement::with_layout(make_service ? make_service() : no_service(), observer);
  };
  context_->make_machine = machine_maker(*context_);
  context_->seed_replica = splits::seed_replica;
  options.wrap_machine = std::bind_front(context_->make_machine, root_index,
                                         rows::root_place(options.log, options.self.cluster));
  options.partition_exchange = context_->exchange;
  options.route_state = [this](const std::string& name, const caf::actor& proxy) {
    const auto table = partitions::find_movable_table(name);
    return table ? route_table(*context_, *table, proxy) : proxy;
  };
  return options;
}

child node_partitions::attach(const node_branches& branches) {
  context_->names = branches.services();
  context_->peers = branches.peers();
  context_->board = branches.board();
  context_->disk = branches.disk();
  context_->root_log = branches.log();
  const auto backups = std::make_shared<backup_starter>(context_);
  context_->local_backups = [backups] { return backups->start(); };
  context_->directory->context = context_;
  context_->directory->attach_to(branches.services(), branches.board());
  context_->directory->add_local(root_index, {{"", branches.replica()}});
  context_->directory->endpoints().offer(partitions::partition_endpoint, make_endpoint(*context_));
  if (context_->options.storage) partitions::connect_storage(context_);

  const auto replicas = partitions::local_replicas::open(context_);
  replicas_ = replicas;
  context_->log_group_of = [weak = std::weak_ptr{replicas}](std::uint32_t group) -> std::optional<group_id> {
    const auto alive = weak.lock();
    const auto groups = alive ? alive->groups() : std::map<std::uint32_t, group_id>{};
    return groups.contains(group) ? std::optional{groups.at(group)} : std::nullopt;
  };
  const auto children = partitioned_children(context_, *replicas);
  const auto manager = member_child(
      "manager", context_->manager,
      [context = context_, replicas, children, backups](caf::actor_system& system,
                                                        const caf::actor& supervisor) {
        backups->set_supervisor(supervisor);
        if (const auto& storage = context->options.storage)
          storage->status()->when_used(starter_of(storage_children(context, replicas), supervisor));
        return partitions::spawn_partition_manager(system, context, replicas,
                                                   starter_of(children, supervisor));
      });
  std::optional<child> writer;
  if (!context_->query_routers.empty())
    writer = member_child("writer", context_->directory->writer,
                          [directory = context_->directory](caf::actor_system& system, const caf::actor&) {
                            return keys::spawn_group_writer(system, directory);
                          });
  const auto current_branch = [replicas, children, manager, writer] {
    auto options = member_tree("partitions", restart_strategy::one_for_one);
    if (replicas->is_prepared()) options.children = children;
    options.children.push_back(manager);
    if (writer) options.children.push_back(*writer);
    return supervisor_child(std::move(options));
  };
  auto branch = current_branch();
  branch.start = [current_branch](caf::actor_system& system, const caf::actor& parent) {
    return current_branch().start(system, parent);
  };
  branch.gone = [current_branch](bool is_permanent) { current_branch().gone(is_permanent); };
  return branch;
}

bool node_partitions::is_partitioned() const { return context_->directory->count() > 0; }

partition_overview node_partitions::overview() const { return partitions::overview_of(*context_); }

caf::actor node_partitions::replica_of(std::uint32_t partition) const {
  return context_->directory->find_local(partition, {});
}

std::string node_partitions::critical_zone(const std::vector<std::uint32_t>& voters) const {
  std::vector<node_id> nodes;
  nodes.reserve(voters.size());
  for (const auto voter : voters) nodes.push_back(node_id{voter});
  return placement::critical_zone(nodes, partitions::current_view(*context_));
}

std::vector<std::uint32_t> node_partitions::needed_nodes() const {
  std::set<std::uint32_t> nodes;
  // A node that is down adds nothing to a partition that works without it.
  for (const auto& partition : overview().partitions)
    for (const auto& [node, health] : partition.replicas)
      if (health != replica_health::down || partition.leader == 0) nodes.insert(node);
  return {nodes.begin(), nodes.end()};
}

later<done> node_partitions::enable(const partition_request& request) const {
  if (const auto problem = request.validate(); !problem.empty())
    return caf::make_error(caf::sec::invalid_argument, problem);
  const auto attempt = [context = context_, request] {
    if (context->directory->count() == 0) return partitions::create_map(context, request);
    return partitions::grow_map(context, request.count);
  };
  return later<done>{done{}}.reads_only().then(attempt).retry(admin_retries);
}

later<done> node_partitions::drop_state(const std::string& name) const {
  if (!is_partitioned()) return done{};
  // A new partition would keep the state if it had been cloned before its parent dropped that.
  const auto require_no_split = [directory = context_->directory,
                                 count = context_->directory->count()]() -> later<done> {
    const auto splits = directory->layout()->map.splits;
    if (directory->count() == count && splits.wanted_count <= count && splits.unfinished.empty())
      return done{};
    return partitions::temporary_error("the partitions are splitting");
  };
  std::vector tasks{context_->control(root_index, placement::set_migrated_command(name, false))};
  for (std::uint32_t partition = 0; partition <= context_->directory->count(); ++partition)
    tasks.push_back(context_->submit_to(partition, drop_state_command(name))
                        .then([](const std::string& reply) -> later<done> {
                          if (reply.empty()) return done{};
                          return partitions::temporary_error("a backup is being taken");
                        }));
  const auto drop_all = when_all(std::move(tasks)).then([](const std::vector<done>&) {}).retry(admin_retries);
  return require_no_split().then([drop_all] { return later<done>{drop_all}; }).then(require_no_split);
}

later<snapshot_id> node_partitions::save_backup(backup_options options) const {
  if (!is_partitioned())
    return caf::make_error(caf::sec::invalid_argument, std::string{"the cluster has no partitions"});
  return ask(context_->backups, std::chrono::minutes{60}, partitions::take_backup{std::move(options)});
}

later<log_positions> node_partitions::find_log_ends() const {
  return partitions::find_log_ends(context_, *replicas_);
}

later<std::string> node_partitions::compact_step(const log_positions& up_to) const {
  return partitions::compact_step(context_, *replicas_, up_to);
}

std::vector<std::string> node_partitions::find_leftovers() const {
  return partitions::find_leftovers(*context_, *replicas_);
}

const rows::node_storage* node_partitions::used_storage() const {
  const auto& storage = context_->options.storage;
  return storage && storage->status()->is_used() ? storage.get() : nullptr;
}

}  // namespace bulwark::consensus

// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/local_replicas.hpp"

#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/data_directory.hpp"
#include "bulwark/consensus/group_machine.hpp"
#include "bulwark/consensus/log_store_actor.hpp"
#include "bulwark/consensus/node_health.hpp"
#include "bulwark/supervision/messages.hpp"
#include "log/disk_identity_store.hpp"
#include "log/random_not_zero.hpp"
#include "node/member_children.hpp"
#include "partitions/partition_messages.hpp"

namespace bulwark::consensus::partitions {

namespace {

constexpr duration replica_stop_timeout = std::chrono::seconds{10};

/// The replicas of a node share what the root's options allow for one.
replica_options core_of_partition(replica_options root, std::uint32_t partition, std::uint32_t count) {
  root.accept_quorum = 0;
  root.priority = 0;
  root.lost = {};
  root.cached_bytes /= count;
  root.waiting_bytes /= 2;
  // Partitions grow evenly, so equal thresholds would make them all save their snapshots at once.
  for (auto* threshold : {&root.snapshot_bytes, &root.cheap_snapshot_bytes}) {
    *threshold /= std::max(count / 2, 1U);
    *threshold += *threshold * partition / (2 * std::size_t{count});
  }
  return root;
}

}  // namespace

std::shared_ptr<local_replicas> local_replicas::open(context_ptr context) {
  const auto stored = replica_file::load(context->log_directory());
  context->directory->note_shards({stored.partition_count, stored.partition_count});
  for (const auto& [partition, replica] : stored.replicas)
    if (!replica.record.founders.empty())
      context->directory->note_shards({stored.partition_count, partition});
  context->directory->is_recovering = !stored.replicas.empty();
  auto replicas = std::make_shared<local_replicas>(std::move(context));
  replicas->file_ = stored;
  for (const auto& [partition, replica] : stored.replicas)
    if (!replica.record.founders.empty()) replicas->add_branch(partition, replica);
  return replicas;
}

replica_file local_replicas::file() const {
  const std::lock_guard guard{mutex_};
  return file_;
}

void local_replicas::save(replica_file next) {
  next.save(context_->log_directory());
  const std::lock_guard guard{mutex_};
  file_ = std::move(next);
  std::erase_if(observed_, [this](const auto& entry) { return !file_.replicas.contains(entry.first); });
}

bool local_replicas::is_prepared() const {
  const std::lock_guard guard{mutex_};
  return file_.partition_count > 0;
}

void local_replicas::prepare() {
  data_directory::raise_format(context_->node.log.parent_path());
  save({context_->directory->shards().first_count});
}

std::vector<child> local_replicas::children() const {
  const group_exchange_options exchange{
      .links = {}, .routes = routes_, .channel = partition_channel, .changing_peers = context_->peers};
  auto files =
      log_options_of_node(context_->log_directory(), context_->node.self.cluster, context_->node.core.self);
  files.is_erased = [self = shared_from_this()](group_id group) {
    return std::ranges::none_of(self->file().replicas,
                                [group](const auto& entry) { return entry.second.log_group() == group; });
  };
  const auto log = log_child(context_->log, [files] { return std::make_unique<file_log_store>(files); });
  return {member_child("exchange", context_->exchange,
                       [exchange](caf::actor_system& system, const caf::actor&) {
                         return spawn_group_exchange(system, exchange);
                       }),
          supervisor_child(member_tree("storage", restart_strategy::rest_for_one,
                                       {log, groups_child("groups", context_->replicas, branches_)}))};
}

std::optional<placement::replica_record> local_replicas::record_of(std::uint32_t partition) const {
  const std::lock_guard guard{mutex_};
  if (!file_.replicas.contains(partition)) return std::nullopt;
  return file_.replicas.at(partition).record;
}

std::map<std::uint32_t, observed_replica> local_replicas::observed() const {
  const std::lock_guard guard{mutex_};
  return observed_;
}

std::map<std::uint32_t, group_id> local_replicas::groups() const {
  std::map<std::uint32_t, group_id> listed{{root_index, context_->node.core.group}};
  for (const auto& [partition, replica] : file().replicas)
    if (!replica.record.founders.empty()) listed.emplace(partition, replica.log_group());
  return listed;
}

void local_replicas::observe(std::uint32_t partition, const replica& core) {
  const auto status = core.status();
  const auto self = core.options().self;
  const placement::replica_summary summary{
      .leader = status.has_quorum ? number(status.leader.node) : 0,
      .round = status.leader.round,
      .votes = core.group().is_voter(self) && status.disk == disk_vote::given,
      .applied = number(status.applied),
      .snapshot_bytes = status.snapshot_bytes_received};
  std::unique_lock guard{mutex_};
  if (!file_.replicas.contains(partition)) return;
  auto& known = observed_[partition];
  const bool has_changed = known.summary.leader != summary.leader || known.group.at != core.group().at;
  known.summary = summary;
  known.group = core.group();
  known.at = steady_now();
  guard.unlock();
  if (has_changed) caf::anon_send(context_->manager, partitions_changed{});
}

replica_actor_options local_replicas::replica_settings(std::uint32_t partition, const stored_replica& stored,
                                                       const std::vector<replicated_state>& states) {
  const auto& directory = context_->directory;
  replica_actor_options settings;
  settings.core = placement::with_identity(
      core_of_partition(context_->node.core, partition, std::max(directory->count(), partition)),
      stored.record);
  settings.core.group = stored.log_group();
  settings.wire_group = group_id{partition};
  settings.name = "partition " + directory->name_of(partition);
  settings.log = context_->log;
  settings.exchange = context_->exchange;
  settings.disk = context_->disk;
  settings.health = &node_health::of(directory->self());
  if (context_->node.prompt) settings.spare_pause = std::chrono::milliseconds{2};
  settings.derive_disk = [stored](disk_id node_disk) { return stored.disk_under(node_disk); };
  settings.on_ready = [exchange = context_->exchange, partition] {
    caf::anon_send(exchange, replica_joined{group_id{partition}});
  };
  settings.observe = [weak = weak_from_this(), partition](const replica& core) {
    if (const auto self = weak.lock()) self->observe(partition, core);
  };
  const auto build = [states, directory, partition](state_hooks hooks) {
    std::map<std::string, named_machines::factory> factories;
    for (const auto& state : states) factories.emplace(state.name, state.machine);
    auto tables = std::make_unique<named_machines>(no_service(), std::move(factories),
                                                   named_machines::observer{}, wire_bytes_max,
                                                   unclaimed_backlog_bytes_max, nullptr, std::move(hooks));
    return placement::with_pauses(
        std::move(tables), bytes(1, static_cast<char>(machine_answer::paused)),
        [directory, partition](std::uint64_t cut) { directory->cuts[partition] = cut; });
  };
  settings.machine = [make = context_->make_machine, partition, build,
                      place = context_->place_of(partition, stored.log_group())] {
    return make(partition, place, build);
  };
  return settings;
}

child local_replicas::add_branch(std::uint32_t partition, const stored_replica& stored) {
  const auto name = context_->directory->name_of(partition);
  const bool has_keys = partition != context_->directory->shards().jobs();
  std::vector<replicated_state> states;
  for (const auto& table : context_->tables)
    if (table.has_keys == has_keys) states.push_back(table.make_state(table.name));

  partition_directory::local_actors actors;
  const auto add_reference = [&](const std::string& table) {
    return actors[table] = make_stable_ref(context_->manager->home_system(),
                                           {.name = name + '/' + table, .hold_max = group_mail_max});
  };
  const auto replica = add_reference({});
  std::vector children{replica_child(replica, replica_settings(partition, stored, states))};

  for (const auto& state : states)
    children.push_back(front_child("table-" + state.name, add_reference(state.name), replica, state.front));
  auto branch = supervisor_child(member_tree(name, restart_strategy::rest_for_one, std::move(children)));
  branch.spec.delays = member_delays();
  branch.reports_ready = false;

  branches_->add(branch.spec.id, stored.log_group(), branch);
  routes_->add(group_id{partition}, replica);
  context_->directory->add_local(partition, std::move(actors));
  return branch;
}

void local_replicas::create(std::uint32_t partition, const placement::assignment& assigned) {
  // A replica that is listed without a log counts as lost.
  if (!has_log(context_->log_directory())) return;
  auto next = file();
  next.replicas[partition] = {placement::new_record(assigned, disk_id{random_not_zero()}),
                              context_->disk->id()};
  save(std::move(next));
}

void local_replicas::start(std::uint32_t partition, const std::vector<placement::assignment>& founders) {
  auto next = file();
  next.replicas.at(partition).record.founders = founders;
  save(next);
  caf::anon_send(context_->replicas, start_child{add_branch(partition, next.replicas.at(partition))});
}

later<done> local_replicas::seed(std::uint32_t partition, std::vector<placement::assignment> founders) {
  return context_->seed_replica(context_, partition, file().replicas.at(partition).log_group())
      .then([self = shared_from_this(), partition, founders = std::move(founders)]() -> later<done> {
        try {
          self->start(partition, founders);
          return done{};
        } catch (const std::system_error& problem) {
          return caf::make_error(caf::sec::runtime_error, std::string{problem.what()});
        }
      });
}

std::vector<std::filesystem::path> local_replicas::abandoned_rows() const {
  if (!is_prepared()) return {};
  // A replica is listed before it has rows, so the directory must be read first.
  auto names = system_files().list(context_->log_directory());
  for (const auto& [partition, replica] : file().replicas) std::erase(names, rows_name(replica.log_group()));
  std::vector<std::filesystem::path> paths;
  for (const auto& name : names)
    if (name.starts_with(rows_prefix)) paths.push_back(context_->log_directory() / name);
  return paths;
}

later<done> local_replicas::erase(std::uint32_t partition) {
  const auto name = context_->directory->name_of(partition);

  // The replica must not start again once the log may drop its records.
  branches_->remove(name);
  routes_->remove(group_id{partition});
  context_->directory->remove_local(partition);
  auto next = file();
  const auto group = next.replicas.extract(partition).mapped().log_group();
  save(std::move(next));
  spdlog::info("partition {}: this node's replica is erased", name);
  return ask<caf::ok_atom>(context_->replicas, replica_stop_timeout, terminate_child{name})
      .then([context = context_, name, group](caf::ok_atom) {
        caf::anon_send(context->replicas, delete_child{name});
        caf::anon_send(context->log, log_erase{group});
      });
}

}  // namespace bulwark::consensus::partitions

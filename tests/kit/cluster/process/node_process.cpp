// SPDX-License-Identifier: BSD-3-Clause
#include "node_process.hpp"

#include <cctype>

#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/relay.hpp"
#include "bulwark/consensus/data_directory.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "bulwark/consensus/holder_identity.hpp"
#include "bulwark/consensus/own_status.hpp"
#include "bulwark/consensus/partitioned_backup.hpp"
#include "log/disk_identity_store.hpp"
#include "node/branch_options.hpp"
#include "node/member_children.hpp"
#include "storage/actors/node_storage.hpp"
#include "storage/simulated_engine.hpp"
#include "tree_inspection.hpp"

namespace bulwark::testkit::detail {

node_process::node_process(cluster_environment& environment, const machine& host)
    : virtual_process{node_name(host.id), environment.world, host.clocks,
                      environment.world.stream("process of " + node_name(host.id), host.starts)},
      environment_{environment},
      host_{host},
      release_{host.release},
      disk_{host.disk} {
  const process_scope scope{*this};
  local<consensus::mounted_disk>().files = disk_.get();
  consensus::set_process_lock_identity(name() + " after boot " + std::to_string(host.boots));
  // A restored cluster is a new one.
  if (const auto& backup = environment.options.backup; !backup.empty())
    options_.cluster = "restored-" + std::to_string(stable_hash_of(backup));
  options_.id = host.id;
  options_.voters = host.initial_voters;
  facts_->incarnation = static_cast<std::uint64_t>(system_time().time_since_epoch().count()) + host.starts;
  facts_->started = steady_time();
  runtime_.emplace(*this, environment.world, *disk_, environment.watchdog, release_.app.configure);
  runtime_->network().attach(environment.network, host.id);
}

node_process::~node_process() {
  const process_scope scope{*this};
  freeze();
  runtime_->kill_all_actors();
  if (branches_) branches_->services().close();
  root_ = nullptr;
  ready_listener_ = nullptr;
  branches_.reset();
  partitions_.reset();
  runtime_.reset();
}

void node_process::start(const std::vector<std::uint32_t>& nodes, std::function<void()> on_exit) {
  const process_scope scope{*this};
  set_nodes(nodes);
  environment_.watchdog.run([this] { return "the start of " + name(); }, [this] { start_tree(); });
  root_->attach_functor([this, on_exit = std::move(on_exit)] {
    if (!has_ended_) environment_.world.after({}, on_exit);
  });
}

void node_process::start_tree() {
  auto& recorder = environment_.recorder;
  const auto& app = release_.app;
  const consensus::data_directory data{"/simulated/" + name(), {options_.cluster, consensus::node_id{id()}}};
  if (host_.restores_backup && host_.starts == 1) restore_backup(data.log_path());
  auto settings = node::to_branch_options(options_, app, data, facts_);
  settings.prompt = false;  // Running inline saves real time, and depends on it.
  settings.starts_unfinalized = environment_.options.starts_unfinalized;
  settings.core.snapshot_bytes = environment_.options.snapshot_bytes;
  settings.core.cheap_snapshot_bytes = environment_.options.snapshot_bytes;
  const auto record = [&recorder, node = id()](const auto& event) { recorder.record(node, event); };
  settings.on_verdict = record;
  settings.on_group = record;
  const auto placement_of = [&retiring = environment_.retiring_nodes](std::uint32_t node) {
    return consensus::node_placement{.is_retiring = retiring.contains(node)};
  };
  partitions_.emplace(runtime_->system(), consensus::node_partitions_options{.placement_of = placement_of,
                                                                             .storage = make_storage()});
  branches_.emplace(runtime_->system(), partitions_->extend(std::move(settings)));
  branches_->listen("simulated", static_cast<std::uint16_t>(id()));

  auto root = consensus::member_tree("root", restart_strategy::one_for_one, branches_->children(),
                                     consensus::told_to(branches_->status(), record));
  root.children.push_back(partitions_->attach(*branches_));
  if (app.children)
    root.children.push_back(supervisor_child(
        {.name = "app", .flags = app.flags, .children = app.children(branches_->services())}));
  ready_listener_ = make_relay(runtime_->system(), [this](const letter& message) {
    if (message.content.match_elements<child_ready>() && phase() == node::node_phase::starting)
      set_phase(node::node_phase::up);
  });
  root.parent = ready_listener_;
  root_ = spawn_supervisor(runtime_->system(), std::move(root));
}

std::shared_ptr<consensus::rows::node_storage> node_process::make_storage() const {
  constexpr consensus::rows::memory_budget memory{256u << 20};
  const bool moves_keys =
      environment_.options.moves_keys_to_disk || std::getenv("BULWARK_KEYS_ON_DISK") != nullptr;
  const auto delay = [disk = disk_] {
    return std::chrono::microseconds{100} + std::min<duration>(disk->wait_time(), std::chrono::seconds{1});
  };
  return std::make_shared<consensus::rows::node_storage>(consensus::rows::storage_options{
      consensus::rows::make_simulated_engine(*disk_), memory, moves_keys, delay});
}

void node_process::restore_backup(const std::filesystem::path& log_directory) const {
  consensus::file_log_store log{
      consensus::log_options_of_node(log_directory, options_.cluster, consensus::node_id{id()})};
  const auto snapshot = log.begin_snapshot({}, consensus::slot{1});
  const auto place = consensus::rows::root_place(log_directory, options_.cluster);
  const auto read = [this](const consensus::piece_sink& take) { take(environment_.options.backup); };
  const consensus::rows::row_location rows{consensus::rows::make_simulated_engine(*disk_), disk_.get(),
                                           place.path, place.owner};
  consensus::restored_partitions partitions{
      environment_.options.partitions, 3, {id()}, id(), environment_.options.moves_keys_to_disk};
  for (const auto& [peer, address] : options_.peers) partitions.nodes.push_back(peer);
  if (partitions.count > 0 && partitions.nodes.size() >= partitions.copies) {
    consensus::restore_into_partitions(read, *snapshot, rows, partitions);
  } else {
    consensus::restore_backup(read, *snapshot, rows);
  }
  log.finish_snapshot({}, *snapshot, true);
  consensus::disk_identity_store::open(log_directory)->note_standing(consensus::disk_standing::sound);
}

void node_process::set_nodes(const std::vector<std::uint32_t>& nodes) {
  const process_scope scope{*this};
  options_.peers.clear();
  for (const auto node : nodes)
    if (node != id()) options_.peers[node] = {"simulated", static_cast<std::uint16_t>(node)};
  if (branches_) branches_->set_peers(options_.peers);
}

void node_process::after(duration delay, std::function<void()> task) {
  environment_.world.after(delay, [this, task = std::move(task)] {
    runtime_->network().post([this, task] {
      if (!has_ended_) task();
    });
  });
}

void node_process::run_turn() {
  runtime_->run_turn(host_.message_time > duration::zero());
  computes_until_ = environment_.world.now() + host_.message_time;
}

void node_process::freeze() {
  if (!std::exchange(has_ended_, true)) environment_.network.close_all(id());
}

caf::actor node_process::find(std::string_view path) const { return find_child(root_, path); }

std::vector<std::pair<std::string, std::string>> node_process::children() const {
  return child_states(root_);
}

void node_process::on_leader_changed(std::uint32_t leader) {
  const auto previous = std::exchange(leader_, leader);
  if (leader == id() && previous != id()) environment_.recorder.note(name() + " becomes the leader");
}

std::string node_process::portable_type_name(std::string type) const {
  if (release_.type_namespace.empty()) return type;
  const auto prefix = release_.type_namespace + "::";
  for (auto position = type.find(prefix); position != std::string::npos;
       position = type.find(prefix, position)) {
    const auto before = static_cast<unsigned char>(position > 0 ? type[position - 1] : ' ');
    if (std::isalnum(before) || before == '_') {
      position += prefix.size();
    } else {
      type.erase(position, prefix.size());
    }
  }
  return type;
}

}  // namespace bulwark::testkit::detail

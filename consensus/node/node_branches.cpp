// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/node_branches.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <chrono>
#include <optional>
#include <stdexcept>
#include <string_view>
#include <thread>
#include <utility>

#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/group_machine.hpp"
#include "bulwark/consensus/group_member.hpp"
#include "bulwark/consensus/group_speaker.hpp"
#include "bulwark/consensus/node_health.hpp"
#include "bulwark/consensus/own_status.hpp"
#include "bulwark/consensus/own_watch.hpp"
#include "bulwark/consensus/voter_keeper_actor.hpp"
#include "bulwark/supervision/core/placement.hpp"
#include "bulwark/supervision/distributed_child.hpp"
#include "bulwark/supervision/heartbeat_monitor.hpp"
#include "bulwark/supervision/process_meter.hpp"
#include "member_children.hpp"
#include "node_assembly.hpp"
#include "node_settings.hpp"
#include "node_upgrade.hpp"
#include "own_cluster.hpp"

namespace bulwark::consensus {

using namespace std::chrono_literals;

namespace {

constexpr std::size_t state_name_bytes_max = 255;

void require_names(const std::vector<replicated_state>& states) {
  for (std::size_t i = 0; i < states.size(); ++i) {
    const auto& name = states[i].name;
    if (name.empty() || name.size() > state_name_bytes_max || name.find('/') != std::string::npos)
      throw std::invalid_argument{"a replicated state is called \"" + name +
                                  "\"; expected 1 to 255 bytes without a slash"};
    for (std::size_t other = 0; other < i; ++other)
      if (states[other].name == name)
        throw std::invalid_argument{"two replicated states are called \"" + name + "\"; expected one"};
  }
}

std::vector<std::uint32_t> numbers_in(const std::map<std::uint32_t, peer_address>& peers) {
  std::vector<std::uint32_t> all;
  all.reserve(peers.size());
  for (const auto& [number, address] : peers) all.push_back(number);
  return all;
}

void report_claim(const std::string& name, named_machines::claim_status status) {
  node_warning warning{"unclaimed-state/" + name, warning_level::note,
                       "this program does not declare the replicated state \"" + name + '"'};
  if (status == named_machines::claim_status::gone) {
    process_warnings().clear(warning.about);
    return;
  }
  if (status == named_machines::claim_status::blocks_snapshots) {
    warning.level = warning_level::problem;
    warning.text +=
        ", which has too many commands to keep, so this node saves no snapshots and its log grows";
  } else {
    warning.text += ", which is kept, also in snapshots and backups";
  }
  warning.text += "; deploy a program that has it, or delete it with `states drop " + name + '`';
  if (process_warnings().warn(warning)) spdlog::warn("{}", warning.text);
}

std::unique_ptr<state_machine> compose(const node_branches_options& node,
                                       const std::shared_ptr<member_board>& board, state_hooks hooks) {
  std::map<std::string, named_machines::factory> named;
  for (const auto& state : node.states) named.emplace(state.name, state.machine);
  const auto tell_too_large = [](std::uint64_t bytes, std::uint64_t bytes_max) {
    spdlog::error(
        "the replicated states take {} bytes; expected at most {} in a snapshot. This node saves none, and "
        "its log grows, until they are smaller and it is started again",
        bytes, bytes_max);
  };
  auto all = std::make_unique<named_machines>(node.machine ? node.machine() : no_service(), std::move(named),
                                              named_machines::observer{{}, tell_too_large}, wire_bytes_max,
                                              unclaimed_backlog_bytes_max, report_claim, std::move(hooks));
  return std::make_unique<group_machine>(std::move(all), board);
}

}  // namespace

struct node_branches::impl {
  impl(caf::actor_system& sys, node_branches_options given)
      : system{sys}, options{std::move(given)}, base{sys,         options.self, options.peers,
                                                     options.tls, options.log,  options.architecture} {
    for (const auto& state : options.states) states.emplace(state.name, base.make_ref(state.name));
  }

  /// The board outlives this, in the hands of actors that end late.
  void make_services(const std::shared_ptr<impl>& self) {
    board = std::make_shared<member_board>(options.self.incarnation, [weak = std::weak_ptr{self}] {
      const auto strong = weak.lock();
      if (!strong || !strong->names) return;
      if (strong->options.on_group) strong->options.on_group(*strong->board->latest());
      tell_group_changed(strong->membership);
      strong->names->look();
    });
    record_cluster_version(*board, options.log.parent_path());
    followed_version = follow_cluster_version(board);
    own_cluster::of_process().id_hash = stable_hash_of(options.self.cluster);
    auto settings = options.services;
    settings.self = options.self.node;
    settings.everywhere = states;
    if (options.route_state)
      for (auto& [name, proxy] : settings.everywhere) proxy = options.route_state(name, proxy);
    settings.group.speaker = speaker;
    settings.group.latest = [shown = board] { return shown->latest(); };
    settings.group.life = [shown = board, node = options.self.node] {
      return node_life{node, shown->incarnation()};
    };
    names.emplace(system, std::move(settings));
    offer_newest_version(*names, system);
    status = std::make_shared<own_status>(options.self.node, board, options.phase);
    watch = std::make_shared<own_watch>(options.self.node, numbers_in(options.peers), board);
  }

  std::array<caf::actor, link_channels> subscribers() const {
    return {replica, heartbeats, membership, options.lookout, options.partition_exchange};
  }

  child links_part() const { return base.links_child(subscribers(), names->envoy()); }

  child heartbeats_part() const {
    heartbeat_options settings{.self = options.self.node,
                               .incarnation = options.self.incarnation,
                               .detector = options.detector,
                               .links = base.links()};
    settings.started = options.started;
    settings.heard = base.directory()->latest()->heard;
    settings.book = base.directory();
    settings.prompt = options.prompt && !options.on_verdict && !options.on_anomaly;
    settings.status = [told = status] { return told->now(); };
    settings.serves_at = options.serves_at;
    settings.on_serves_at = options.on_serves_at;
    settings.load = load_that_is_told();
    settings.watched = [list = watch] { return list->now(); };
    settings.on_watched = [shown = board](std::uint32_t peer, bool watched) {
      shown->set_watched(peer, watched);
    };
    settings.on_change = [shown = board, ref = membership,
                          told = options.on_verdict](const peer_change& change) {
      shown->set_verdict(change.peer, change.to);
      tell_verdict(ref, change);
      if (told) told(change);
    };
    settings.on_anomaly = [where = *names, told = options.on_anomaly](std::uint32_t peer,
                                                                      const anomaly_change& change) {
      where.set_anomalous(peer, change.anomalous);
      if (told) told(peer, change);
    };
    return member_child("heartbeats", heartbeats,
                        [settings, shown = board, where = *names](caf::actor_system& sys, const caf::actor&) {
                          // A monitor that starts has no opinion yet, and does not take back those of the one
                          // before.
                          const auto known = settings.book->latest();
                          for (const auto& [peer, link] : known->links) where.set_anomalous(peer, false);
                          shown->begin_hearing(steady_now());
                          return spawn_heartbeat_monitor(sys, settings);
                        });
  }

  /// What it measures for its heartbeats, of which the group hears now and then.
  std::function<vitals()> load_that_is_told() const {
    return [measure = measured_load({replica, base.log()}), report = load_report{options.load}, shown = board,
            where = *names, node = options.self.node, cores = std::thread::hardware_concurrency()]() mutable {
      const auto measured = measure();
      const auto group = shown->latest();
      const auto known = group ? group->children().reported_load({node, shown->incarnation()}) : 0;
      const auto word = report.step(load_permille(measured.cpu_permille, cores), known, steady_now());
      if (word) report_node_load(where, *word);
      return measured;
    };
  }

  child consensus_part() const {
    replica_actor_options settings;
    settings.core = options.core;
    settings.health = &node_health::of(options.self.node);
    settings.prompt = options.prompt && options.states.empty();
    if (options.prompt) {
      settings.spare_pause = std::chrono::milliseconds{2};
      settings.core.gather_max = std::chrono::milliseconds{3};
    }
    settings.machine = [node = options, shown = board] {
      const auto build = [&](state_hooks hooks) { return compose(node, shown, std::move(hooks)); };
      return node.wrap_machine ? node.wrap_machine(build) : build({});
    };
    std::vector<child> fronts;
    for (const auto& state : options.states)
      fronts.push_back(front_child("state-" + state.name, states.at(state.name), replica, state.front));
    return base.consensus_child(replica, options.log, std::move(settings), fronts);
  }

  child speaker_part() const {
    return member_child("speaker", speaker, [asked = replica](caf::actor_system& sys, const caf::actor&) {
      return spawn_group_speaker(sys, asked);
    });
  }

  child membership_part() const {
    membership_options settings;
    settings.self = options.self.node;
    settings.address = address;
    settings.roles = options.roles;
    settings.phase = options.phase;
    settings.board = board;
    settings.replica = replica;
    settings.book = base.directory();
    settings.interval = options.detector.interval;
    settings.timeout = options.detector.timeout;
    settings.founding_version = options.starts_unfinalized ? 0 : newest_cluster_version;
    return member_child("membership", membership, [settings](caf::actor_system& sys, const caf::actor&) {
      return spawn_membership(sys, settings);
    });
  }

  child voters_part() const {
    const voter_keeper_options settings{.replica = replica,
                                        .board = board,
                                        .look_every = std::max<duration>(options.detector.interval, 500ms),
                                        .patience = options.replace_after,
                                        .rests = options.has_chosen_voters};
    return member_child("voters", {}, [settings](caf::actor_system& sys, const caf::actor&) {
      return spawn_voter_keeper(sys, settings);
    });
  }

  [[nodiscard]] node_life life() const { return {options.self.node, board->incarnation()}; }

  /// This life has a name that begins so.
  [[nodiscard]] bool holds(std::string_view prefix) const {
    const auto seen = board->latest();
    return seen && std::ranges::any_of(seen->names().all(), [&](const auto& one) {
             return one.second.owner == life() && one.first.starts_with(prefix);
           });
  }

  /// The group knows that this life drains, and that it has no such name any more.
  [[nodiscard]] bool has_given_up(std::string_view prefix) const {
    const auto seen = board->latest();
    const auto* self = seen ? seen->nodes().find(options.self.node) : nullptr;
    return self && self->life == life() && self->draining && !holds(prefix);
  }

  /// Another node could take over: it is a member that does not drain, and is heard if this one watches it.
  [[nodiscard]] bool has_successor() const {
    const auto seen = board->latest();
    return seen && std::ranges::any_of(seen->nodes().all(), [&](const auto& entry) {
             const auto& [node, one] = entry;
             const bool is_in = one.state != member_state::down && one.state != member_state::removed;
             return node != options.self.node && is_in && !one.draining &&
                    board->verdict(node) != peer_state::down;
           });
  }

  caf::actor_system& system;
  const node_branches_options options;
  const node_assembly base;
  const caf::actor replica = base.make_ref("replica");
  const caf::actor heartbeats = base.make_ref("heartbeats");
  const caf::actor membership = base.make_ref("membership");
  const caf::actor speaker = base.make_ref("speaker");
  std::shared_ptr<own_watch> watch;
  std::map<std::string, caf::actor> states;
  std::shared_ptr<member_board> board;
  std::shared_ptr<const void> followed_version;
  std::shared_ptr<own_status> status;
  std::optional<bulwark::services> names;
  std::string address;
};

node_branches::node_branches(caf::actor_system& system, node_branches_options options) {
  require_names(options.states);
  throw_if_invalid(options.core.validate());
  impl_ = std::make_shared<impl>(system, std::move(options));
  impl_->make_services(impl_);
}

/// Here, as an actor may be the last to let go of the rest.
node_branches::~node_branches() {
  impl_->base.close_listener();
  impl_->followed_version.reset();
  // A supervisor that was killed has not closed these references. Their buffered messages would keep the
  // senders alive, which hold the references in turn.
  for (const auto& reference :
       {impl_->replica, impl_->heartbeats, impl_->membership, impl_->speaker, impl_->names->envoy()})
    close(reference, caf::exit_reason::normal);
  for (const auto& [peer, link] : impl_->base.links()) close(link, caf::exit_reason::normal);
}

std::uint16_t node_branches::listen(const std::string& host, std::uint16_t port) {
  const auto chosen = impl_->base.listen({host, port});
  const auto& told = impl_->options.announced;
  impl_->address = told.empty() ? to_string(peer_address{host, chosen}) : told;
  return chosen;
}

std::vector<child> node_branches::children() const {
  const auto& it = *impl_;
  std::vector<child> all{it.links_part(),   it.heartbeats_part(), it.consensus_part(),
                         it.speaker_part(), it.membership_part(), it.names->as_child()};
  if (it.options.replace_after > duration::zero()) all.push_back(it.voters_part());
  return all;
}

void node_branches::set_peers(const std::map<std::uint32_t, peer_address>& peers) const {
  const auto& it = *impl_;
  if (it.base.directory()->latest()->addresses == peers) return;
  it.watch->set_peers(numbers_in(peers));
  it.base.set_peers(peers, it.subscribers(), it.names->envoy());
}

std::shared_ptr<const peer_directory> node_branches::peers() const { return impl_->base.directory(); }
const services& node_branches::services() const { return *impl_->names; }
const std::shared_ptr<member_board>& node_branches::board() const { return impl_->board; }
const std::shared_ptr<own_status>& node_branches::status() const { return impl_->status; }
const caf::actor& node_branches::replica() const { return impl_->replica; }
const caf::actor& node_branches::heartbeats() const { return impl_->heartbeats; }
const caf::actor& node_branches::log() const { return impl_->base.log(); }
const caf::actor& node_branches::speaker() const { return impl_->speaker; }

const std::shared_ptr<disk_identity_store>& node_branches::disk() const { return impl_->base.disk(); }

node_life node_branches::life() const { return impl_->life(); }
bool node_branches::has_handed_over() const { return impl_->has_given_up(placement::child_name({})); }
bool node_branches::has_successor() const { return impl_->has_successor(); }
bool node_branches::is_relieved() const {
  return (impl_->has_given_up({}) && !impl_->names->is_used()) || !impl_->has_successor();
}

later<done> node_branches::finalize_upgrade() const {
  return consensus::finalize_upgrade(services(), board(), peers(), replica());
}

/// Whoever gets a name of a node that left begins at once. So a node on which a distributed child may still
/// run does not say that it leaves: it is found dead, and the next one waits until the lease is over.
void node_branches::leave(duration patience) const {
  impl_->names->close();
  if (!impl_->holds(placement::child_name({}))) leave_group(impl_->membership, patience);
}

}  // namespace bulwark::consensus

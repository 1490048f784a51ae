// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/partition_manager.hpp"

#include <algorithm>
#include <deque>

#include "bulwark/actors/link_backlog.hpp"
#include "bulwark/actors/next_tick.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/consensus/status_notes.hpp"
#include "partitions/map_planning.hpp"
#include "partitions/overview.hpp"
#include "partitions/partition_messages.hpp"
#include "partitions/splits/node_splits.hpp"

namespace bulwark::consensus::partitions {

namespace {

using namespace std::chrono_literals;

constexpr duration manager_tick = 100ms;
/// A partition ends the pause of a backup by itself after this time, well within the hosts' leases.
constexpr duration pause_max = 1s;
/// A transfer delays writes, so one that has failed is not repeated at once.
constexpr duration transfer_backoff = 500ms;
/// After this time, the other nodes no longer send to a node that has handed its partitions over.
constexpr duration handover_grace = 200ms;
constexpr duration replica_timeout = 6s;

class partition_manager final : public system_actor {
 public:
  partition_manager(caf::actor_config& config, context_ptr context, std::shared_ptr<local_replicas> replicas,
                    std::function<void()> start_children)
      : system_actor{config},
        context_{std::move(context)},
        replicas_{std::move(replicas)},
        start_children_{std::move(start_children)} {}

  const char* name() const override { return "bulwark.partition_manager"; }

  caf::behavior make_behavior() override {
    if (context_->options.wanted) create_wanted_partitions();
    send(this, partitions_changed{});
    return {[this](partitions_changed) {
              if (directory().count() == 0) return;
              if (std::exchange(is_ticking_, true))
                update();
              else
                tick();
            },
            [this](placement::node_summary& summary) { receive(std::move(summary)); }};
  }

  void on_exit() override {
    drain_hold_.reset();
    start_children_ = nullptr;
  }

 private:
  /// At most one task of each kind is in flight for a partition.
  enum class task : std::uint8_t { replica, report, change, transfer, resume, plan, status };

  [[nodiscard]] partition_directory& directory() const { return *context_->directory; }
  [[nodiscard]] node_id own_id() const { return node_id{directory().self()}; }

  /// Failures are ignored, because the next update() repeats whatever is still needed.
  template <class Result>
  void run_once(task kind, std::uint32_t partition, const later<Result>& work) {
    if (!running_.emplace(kind, partition).second) return;
    work.start(this, [=, this](const caf::expected<Result>&) { running_.erase({kind, partition}); });
  }

  void change_map(task kind, std::uint32_t partition, const placement::map_command& command) {
    run_once(kind, partition, context_->control(root_index, placement::change_map_command(command)));
  }

  void create_wanted_partitions() {
    create_map(context_, *context_->options.wanted)
        .start(this, [this](const caf::expected<bulwark::done>& result) {
          if (result) return set_status("partitions-wanted", {});
          if (clock().now() > started_at_ + 5s)
            set_status("partitions-wanted",
                       "the cluster is not partitioned yet: " + explanation_of(result.error()));
          bulwark::detail::wait_then(this, 200ms, [this] { create_wanted_partitions(); });
        });
  }

  void tick() {
    bulwark::detail::wait_then(this, next_tick(system(), manager_tick) - clock().now(), [this] { tick(); });
    run_once(task::status, root_index,
             ask<replica_report>(directory().find_local(root_index, {}), 1s, get_replica_status{})
                 .otherwise([](const caf::error&) { return replica_report{}; })
                 .then([this](const replica_report& report) { root_ = report; }));
    for (const auto node : context_->nodes()) {
      connect_to(node);
      // The node's next summary waits behind its requests, so the last one stays in force.
      if (const auto* summary = census_.find(node); summary && has_incoming_backlog(directory().self(), node))
        census_.add(*summary, clock().now());
    }
    census_.expire(clock().now());
    update();
  }

  void update() {
    const auto layout = directory().layout();
    maintain_replicas(layout->map);
    const auto observed = replicas_->observed();
    announce(observed);
    for (const auto& [partition, replica] : observed)
      if (directory().leads(partition)) lead(partition, replica, layout->map);
    directory().observe_moves(clock().now());
    plan();
    splits_.update();
    hold_drain();
    if (directory().is_recovering && has_recovered()) directory().is_recovering = false;
  }

  // -- the census

  void connect_to(std::uint32_t node) {
    if (node == directory().self()) return;
    seek_endpoint(*context_->names, node, partition_endpoint);
    if (!directory().endpoints().find(node, partition_endpoint)) census_.forget(node);
    for (const auto& table : context_->tables)
      if (table.has_keys) seek_endpoint(*context_->names, node, table.name);
  }

  static bool differs_in_roles(const placement::node_summary* before, const placement::node_summary& after) {
    const auto roles = [](const auto& entry) {
      return std::tuple{entry.first, entry.second.leader, entry.second.votes};
    };
    return !before || before->is_ready != after.is_ready ||
           !std::ranges::equal(before->replicas, after.replicas, {}, roles, roles);
  }

  void receive(placement::node_summary summary) {
    if (summary.is_serving) directory().last_contact = clock().now();
    const bool is_news = differs_in_roles(census_.find(summary.node), summary);
    census_.add(std::move(summary), clock().now());
    if (is_news) directory().set_census(census_);
  }

  [[nodiscard]] bool is_ready() const {
    const auto bars_leading = [](const node_warning& warning) {
      return warning.bars >= warning_bar::leading;
    };
    return context_->node.phase() == member_phase::up &&
           std::ranges::none_of(process_warnings().all(), bars_leading);
  }

  void announce(const std::map<std::uint32_t, observed_replica>& observed) {
    const auto now = clock().now();
    placement::node_summary summary{directory().self(), is_ready(), root_.leader != 0 && root_.quorum};
    for (const auto& [partition, replica] : observed) {
      if (now - replica.at > placement::summary_lifetime + context_->node.core.interval)
        continue;  // It has stopped.
      auto& listed = summary.replicas[partition] = replica.summary;
      listed.applied_earlier = earlier_summaries_.front().replicas[partition].applied;
      if (listed.leader == summary.node) {
        listed.data_bytes = directory().loads.size_of(partition);
        listed.requests_per_second = directory().loads.rate_of(partition, now);
      }
      summary.is_serving = summary.is_serving || listed.leader != 0;
    }
    const bool is_due = now >= next_summary_;
    if (is_due || differs_in_roles(census_.find(summary.node), summary))
      for (const auto node : context_->nodes())
        if (const auto gate = directory().endpoints().find(node, partition_endpoint))
          caf::anon_send(gate, summary);
    census_.add(summary, now);
    directory().set_census(census_);
    if (!is_due) return;
    next_summary_ = now + placement::summary_period - manager_tick / 2;
    earlier_summaries_.pop_front();
    earlier_summaries_.push_back(std::move(summary));
    directory().endpoints().expire(now);
    publish_metrics(overview_of(*context_), directory().self());
    measure_jobs();
  }

  /// The key hosts report the sizes of the other partitions.
  void measure_jobs() {
    const auto partition = directory().shards().jobs();
    if (!directory().leads(partition)) return;
    for (const auto& table : context_->tables)
      if (const auto local = directory().find_local(partition, table.name))
        request(local, replica_timeout, at_most{1s}, jobs::count{})
            .then(
                [this, partition, name = table.name](const jobs::counts& counted, const at_most&) {
                  directory().loads.note_size(partition, name, counted.unfinished_bytes);
                },
                [](const caf::error&) {});
  }

  // -- this node's replicas

  void maintain_replicas(const placement::partition_map& map) try {
    if (!replicas_->is_prepared()) replicas_->prepare();
    if (start_children_) std::exchange(start_children_, nullptr)();
    for (std::uint32_t partition = 0; partition < map.partitions.size(); ++partition)
      if (!running_.contains({task::replica, partition}) && !splits_.is_seeding(partition))
        maintain_replica(map, partition);
    set_status("partition-storage", {});
  } catch (const std::system_error& problem) {
    set_status("partition-storage",
               std::string{"this node cannot store its list of partitions: "} + problem.what(),
               warning_level::problem);
  }

  void maintain_replica(const placement::partition_map& map, std::uint32_t partition) {
    using placement::node_step;
    const auto stored = replicas_->record_of(partition);
    switch (placement::next_node_step(map, partition, own_id(), stored)) {
      case node_step::none: return;
      case node_step::create: return replicas_->create(partition, *map.partitions[partition].find(own_id()));
      case node_step::register_disk:
        return change_map(task::replica, partition, placement::register_replica{partition, stored->assigned});
      case node_step::start: return replicas_->start(partition, map.partitions[partition].founders);
      case node_step::seed: return splits_.seed(partition, map.partitions[partition].founders);
      case node_step::erase: return run_once(task::replica, partition, replicas_->erase(partition));
    }
  }

  /// A partition that has no leader does not keep the node from serving the others.
  [[nodiscard]] bool has_recovered() {
    const bool knows_leaders = clock().now() >= started_at_ + placement::summary_lifetime;
    for (std::uint32_t partition = 0; partition <= directory().count(); ++partition) {
      if (!replicas_->record_of(partition) || census_.is_in_sync(directory().self(), partition)) continue;
      if (!knows_leaders || directory().leader_of(partition) != 0) return false;
    }
    return true;
  }

  // -- the work of leaders

  void lead(std::uint32_t partition, const observed_replica& own, const placement::partition_map& map) {
    const auto replica = directory().find_local(partition, {});
    if (!replica) return;
    end_overdue_pause(partition);
    placement::leader_steps steps;
    const bool is_map_current = root_.leader != 0 && root_.quorum && root_.applied == root_.chosen;
    if (partition < map.partitions.size())
      steps = placement::next_leader_steps(map.partitions[partition],
                                           {own_id(), own.group, slot{own.summary.applied}, is_map_current});
    if (steps.report)
      change_map(task::report, partition, placement::report_configuration{partition, *steps.report});
    if (const auto& change = steps.change; change && !lacks_data(change->by, partition, own.group.at)) {
      const change_group request{
          static_cast<std::uint8_t>(change->kind), number(change->node), number(change->by), {}};
      run_once(task::change, partition,
               ask<group_change_result>(replica, replica_timeout,
                                        conditional_group_change{own.group.at, request}));
    }
    if (const auto successor = choose_successor(partition, number(steps.transfer_to)); successor != 0)
      run_once(task::transfer, partition,
               ask<transfer_result>(replica, replica_timeout, transfer_leadership{successor})
                   .then([](transfer_result) { return wait_for(transfer_backoff); }));
  }

  /// Paxos promotes a learner that is only a few slots behind, but a few slots of a migration may hold all
  /// the data.
  [[nodiscard]] bool lacks_data(node_id learner, std::uint32_t partition, slot added_at) const {
    const auto* summary = census_.find(number(learner), partition);
    return learner != node_id::none && (!summary || slot{summary->applied} < added_at);
  }

  /// A node that drains does not wait for the map, which cannot change while the root has no majority.
  [[nodiscard]] std::uint32_t choose_successor(std::uint32_t partition, std::uint32_t preferred) const {
    const auto candidates = census_.successors(partition, directory().self());
    if (std::ranges::contains(candidates, preferred)) return preferred;
    if (candidates.empty() || context_->node.phase() != member_phase::draining) return 0;
    return candidates[partition % candidates.size()];
  }

  void end_overdue_pause(std::uint32_t partition) {
    const std::uint64_t cut = directory().cuts[partition];
    auto& [known_cut, since] = pauses_[partition];
    if (std::exchange(known_cut, cut) != cut) since = clock().now();
    if (cut != 0 && clock().now() - since >= pause_max)
      run_once(task::resume, partition, context_->control(partition, placement::end_cut_command(cut)));
  }

  void plan() {
    directory().leads_root = root_.leader == directory().self();
    if (!directory().leads_root) return planner_.reset();
    if (!planner_) planner_.emplace(clock().now());
    if (const auto command = planner_->next(*context_, clock().now()))
      change_map(task::plan, root_index, *command);
  }

  void hold_drain() {
    for (std::uint32_t partition = 0; partition <= directory().count(); ++partition)
      if (directory().leads(partition) && !census_.successors(partition, directory().self()).empty())
        needed_until_ = clock().now() + handover_grace;
    if (clock().now() >= needed_until_)
      drain_hold_.reset();
    else if (!drain_hold_)
      drain_hold_ = context_->names->hold_drain();
  }

  const context_ptr context_;
  const std::shared_ptr<local_replicas> replicas_;
  std::function<void()> start_children_;
  const instant started_at_ = clock().now();
  bool is_ticking_ = false;
  std::set<std::pair<task, std::uint32_t>> running_;
  replica_report root_;
  placement::census census_;
  std::deque<placement::node_summary> earlier_summaries_ = std::deque<placement::node_summary>(3);
  instant next_summary_{};
  std::map<std::uint32_t, std::pair<std::uint64_t, instant>> pauses_;
  std::optional<map_planner> planner_;
  splits::node_splits splits_{*this, context_, replicas_};
  std::shared_ptr<const void> drain_hold_;
  instant needed_until_{};
};

}  // namespace

caf::actor spawn_partition_manager(caf::actor_system& system, context_ptr context,
                                   std::shared_ptr<local_replicas> replicas,
                                   std::function<void()> start_children) {
  return system.spawn<partition_manager>(std::move(context), std::move(replicas), std::move(start_children));
}

}  // namespace bulwark::consensus::partitions

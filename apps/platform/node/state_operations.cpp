// SPDX-License-Identifier: BSD-3-Clause
#include "node/state_operations.hpp"

#include <algorithm>

#include "admin/json_fields.hpp"
#include "admin/node_file.hpp"
#include "admin/partition_view.hpp"
#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/log_store_actor.hpp"
#include "bulwark/consensus/replica_actor.hpp"
#include "bulwark/consensus/saved_state.hpp"
#include "node/group_json.hpp"
#include "node/storage_operations.hpp"

namespace bulwark::node {

namespace {

constexpr duration hash_timeout = std::chrono::seconds{60};  ///< The state may be large.
constexpr duration save_timeout = std::chrono::minutes{60};  ///< The disk may also be slow.
constexpr duration drop_timeout = std::chrono::seconds{12};

std::string node_name_or_empty(std::uint32_t node) { return node == 0 ? "" : cluster::name_of_node(node); }

const char* health_name(consensus::replica_health health) {
  if (health == consensus::replica_health::in_sync) return "in_sync";
  return health == consensus::replica_health::down ? "down" : "catching_up";
}

void save_partitions(control_actor& self, const consensus::backup_options& options,
                     const reply_function& reply) {
  self.options().partitions->save_backup(options).start(
      &self, [=](const caf::expected<consensus::snapshot_id>& saved) {
        if (!saved)
          return reply(failure("the backup failed: " + consensus::partitions::explanation_of(saved.error())));
        reply({{"ok", true},
               {"slot", number(saved->at)},
               {"bytes", saved->total},
               {"consistent", !options.is_rescue}});
      });
}

template <class Callback>
void ask_state(control_actor& self, const caf::actor& replica, const consensus::get_state& query,
               duration timeout, const reply_function& reply, const Callback& on_state) {
  self.request(replica, timeout, query)
      .then(
          [reply, on_state](const consensus::replica_state& found) {
            if (found.found) return on_state(found);
            reply(failure(find_damage().value_or(
                "the replica is already past that slot, or the state cannot be saved")));
          },
          [reply](const caf::error& error) {
            if (const auto problem = consensus::text_of(error)) return reply(failure(*problem));
            reply(failure("the replica did not reach that slot in time"));
          });
}

}  // namespace

void handle_hash(control_actor& self, operation_call& call) {
  const auto& reply = call.reply;
  const auto at = call.argument("at");
  const auto wanted = at.is_number_unsigned() ? at.get<std::uint64_t>() : 0;
  const auto partition = cluster::field<std::uint32_t>(call.request, "partition");
  const auto replica = partition ? self.options().partitions->replica_of(*partition) : self.options().replica;
  if (!replica) return reply(failure("this node has no replica of that partition"));
  const auto timeout = std::max<duration>(
      hash_timeout,
      std::chrono::milliseconds{cluster::field<std::uint32_t>(call.request, "timeout_ms").value_or(0)});
  ask_state(self, replica, {consensus::slot{wanted}}, timeout, reply,
            [reply](const consensus::replica_state& found) {
              char text[32];
              std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(found.hash));
              reply({{"ok", true}, {"slot", number(found.at)}, {"hash", text}, {"bytes", found.size}});
            });
}

void handle_save_state(control_actor& self, operation_call& call) {
  const auto& reply = call.reply;
  const auto file = call.argument("file");
  if (!file.is_string() || !std::filesystem::path{file.get<std::string>()}.is_absolute())
    return reply(failure("expected an absolute path in \"file\""));
  const auto writer = [path = file.get<std::string>(),
                       cluster = self.options().facts->cluster](consensus::slot at) {
    return std::shared_ptr{consensus::make_saved_state_writer(path, cluster, at)};
  };
  const consensus::backup_options options{writer, call.argument("rescue") == true,
                                          call.argument("skip_lost") == true};
  if (self.options().partitions->is_partitioned()) return save_partitions(self, options, reply);
  ask_state(self, self.options().replica, {{}, writer}, save_timeout, reply,
            [&self, options, reply](const consensus::replica_state& found) {
              // Data may have left the root before its state was captured.
              if (self.options().partitions->is_partitioned()) return save_partitions(self, options, reply);
              reply({{"ok", true}, {"slot", number(found.at)}, {"bytes", found.size}});
            });
}

void handle_drop_state(control_actor& self, operation_call& call) {
  const auto& reply = call.reply;
  const auto state = call.argument("name");
  const auto name = state.is_string() ? state.get<std::string>() : std::string{};
  if (!std::ranges::contains(process_warnings().all(), "unclaimed-state/" + name, &node_warning::about))
    return reply(failure("expected the name of an unclaimed state in \"name\""));
  const auto not_confirmed = failure("the cluster did not confirm that the state was dropped");
  const consensus::submit command{static_cast<std::uint8_t>(consensus::request_kind::write),
                                  consensus::drop_state_command(name)};
  self.options()
      .partitions->drop_state(name)
      .then([replica = self.options().replica, command] {
        return ask<consensus::submit_result>(replica, drop_timeout, command);
      })
      .within(drop_timeout)
      .start(&self, [=](const caf::expected<consensus::submit_result>& result) {
        if (!result || consensus::outcome{result->outcome} != consensus::outcome::done)
          return reply(not_confirmed);
        reply({{"ok", true}, {"dropped", name}});
      });
}

void handle_partition(control_actor& self, operation_call& call) {
  const consensus::partition_request request{
      cluster::field<std::uint32_t>(call.request, "count").value_or(0),
      cluster::field<std::uint32_t>(call.request, "copies").value_or(3)};
  self.options().partitions->enable(request).start(
      &self, [reply = call.reply](const caf::expected<done>& result) {
        if (!result) return reply(failure(consensus::partitions::explanation_of(result.error())));
        reply({{"ok", true}});
      });
}

void handle_finalize_upgrade(control_actor& self, operation_call& call) {
  self.options().finalize_upgrade().start(&self, [reply = call.reply](const caf::expected<done>& result) {
    if (!result)
      return reply(
          failure("the upgrade is not finalized: " + consensus::partitions::explanation_of(result.error())));
    reply({{"ok", true}, {"cluster_version", consensus::newest_cluster_version}});
  });
}

void add_partitions(nlohmann::json& status, const consensus::node_partitions& partitions) {
  const auto overview = partitions.overview();
  if (overview.has_tables) status["has_keys_or_jobs"] = true;
  if (overview.is_recovering) status["ready"] = false;
  if (overview.partitions.empty()) return;
  cluster::partition_view view{overview.count,
                               overview.copies,
                               overview.is_balanced,
                               overview.migrating_tables,
                               {},
                               overview.wanted_count,
                               overview.forming_partitions};
  for (const auto& partition : overview.partitions) {
    view.list.push_back({partition.name,
                         node_name_or_empty(partition.leader),
                         {},
                         node_name_or_empty(partition.move_source),
                         node_name_or_empty(partition.move_target),
                         static_cast<std::uint64_t>(partition.move_age.count()),
                         partition.is_move_stuck,
                         partition.critical_zone,
                         partition.data_bytes,
                         partition.requests_per_second});
    for (const auto& [node, health] : partition.replicas)
      view.list.back().replicas[cluster::name_of_node(node)] = health_name(health);
  }
  status["partitions"] = view;
  status["reaches_partitions"] =
      std::ranges::any_of(overview.partitions, &consensus::partition_status::leader);
}

}  // namespace bulwark::node

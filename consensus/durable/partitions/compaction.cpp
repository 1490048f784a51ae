// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/compaction.hpp"

#include "bulwark/consensus/log_store_actor.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/consensus/replica_actor.hpp"
#include "storage/actors/row_actor.hpp"

namespace bulwark::consensus::partitions {

namespace {

constexpr duration compaction_query_timeout = std::chrono::seconds{5},
                   purge_timeout = std::chrono::seconds{50};

/// Yields what the node is busy with, or an empty string if the stage is complete.
using compaction_stage = later<std::string>;

struct compacted_group {
  std::uint32_t index = 0;
  std::string name;
  group_id in_log{};
  slot up_to{};
  caf::actor row_actor;  ///< This is null while the replica restarts, and on a node without storage for rows.
};

compaction_stage and_then(const compaction_stage& first, const compaction_stage& second) {
  return first.reads_only().then([second](std::string activity) {
    return activity.empty() ? second : compaction_stage{std::move(activity)};
  });
}

/// Once the log begins after a slot, both snapshots and the stored rows have the deletions up to that slot.
compaction_stage truncate_log(const context_ptr& context, const compacted_group& group) {
  const auto& log = group.index == root_index ? context->root_log : context->log;
  return ask<log_start>(log, compaction_query_timeout, log_find_start{group.in_log})
      .then([=](log_start start) -> compaction_stage {
        if (start.kept >= group.up_to) return "";
        if (group.row_actor) caf::anon_send(group.row_actor, rows::forget_silent_peers{});
        context->directory->send_local(group.index, {}, {.content = caf::make_message(renew_snapshots{})});
        // A snapshot follows a command. This one changes nothing, because no cut has the number 0.
        return context->submit_to(group.index, placement::end_cut_command(0))
            .then(
                [name = group.name](const std::string&) { return "saving snapshots of the group " + name; });
      })
      .otherwise([name = group.name](const caf::error&) {
        return "waiting for a leader and the log of the group " + name;
      });
}

compaction_stage rewrite_rows(const compacted_group& group) {
  using stage = rows::compaction_state::stage;
  const auto describe = [name = group.name](rows::compaction_state state) -> compaction_stage {
    switch (state.now) {
      case stage::finished: return "";
      case stage::lacks_space:
        return temporary_error("the disk has too little space to rewrite the keys of the group " + name);
      case stage::rewriting: return "rewriting the keys of the group " + name;
      case stage::awaiting_readers: return "waiting for a backup, hash or transfer of the group " + name;
      case stage::repairing: return "waiting for the repair of the group " + name;
      case stage::recovering: break;
    }
    return "waiting for the replica of the group " + name;
  };
  if (!group.row_actor) return describe({});
  return ask<rows::compaction_state>(group.row_actor, compaction_query_timeout,
                                     rows::compact_rows{group.up_to})
      .otherwise([](const caf::error&) { return rows::compaction_state{}; })
      .reads_only()
      .then(describe);
}

compaction_stage purge_log(const caf::actor& log) {
  return ask<log_purged>(log, purge_timeout, log_purge{}).then([](log_purged) { return std::string{}; });
}

later<done> add_log_end(const caf::actor& replica, const std::string& name,
                        const std::shared_ptr<log_positions>& ends) {
  const auto add = [=](const replica_report& report) -> later<done> {
    if (report.node == 0) return temporary_error("the replica of the group " + name + " is not running");
    (*ends)[name] = std::max(report.last, report.chosen);
    return done{};
  };
  if (!replica) return add({});
  return ask<replica_report>(replica, compaction_query_timeout, get_replica_status{})
      .otherwise([](const caf::error&) { return replica_report{}; })
      .reads_only()
      .then(add)
      .reads_only();
}

}  // namespace

later<log_positions> find_log_ends(const context_ptr& context, const local_replicas& replicas) {
  const auto& directory = *context->directory;
  const auto ends = std::make_shared<log_positions>();
  std::vector<later<done>> queries;
  for (const auto& [index, in_log] : replicas.groups())
    queries.push_back(add_log_end(directory.find_local(index, {}), directory.name_of(index), ends));
  return when_all(std::move(queries)).then([ends](const std::vector<done>&) { return *ends; });
}

later<std::string> compact_step(const context_ptr& context, const local_replicas& replicas,
                                const log_positions& up_to) {
  const auto& storage = context->options.storage;
  compaction_stage stages{""};
  for (const auto& [index, in_log] : replicas.groups()) {
    const auto name = context->directory->name_of(index);
    if (!up_to.contains(name))
      return temporary_error("the group " + name +
                             " was created after the command began; run it again when no split is left");
    const auto port = storage ? storage->port_of_group(name) : nullptr;
    const compacted_group group{index, name, in_log, slot{up_to.at(name)},
                                port ? port->disk_actor() : caf::actor{}};
    stages = and_then(stages, truncate_log(context, group));
    if (storage) stages = and_then(stages, rewrite_rows(group));
  }
  stages = and_then(stages, purge_log(context->root_log));
  return replicas.is_prepared() ? and_then(stages, purge_log(context->log)) : stages;
}

std::vector<std::string> find_leftovers(const partition_context& context, const local_replicas& replicas) {
  const auto abandoned = replicas.abandoned_rows();
  std::vector<std::string> paths(abandoned.begin(), abandoned.end());
  const auto add_all = [&](const std::filesystem::path& directory, std::string_view prefix) {
    for (const auto& name : system_files().list(directory))
      if (name.starts_with(prefix)) paths.push_back(directory / name);
  };
  add_all(context.node.log.parent_path(), "damaged-");
  if (replicas.is_prepared()) add_all(context.log_directory(), "backup-");
  return paths;
}

}  // namespace bulwark::consensus::partitions

// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/message_schemas.hpp"
#include "bulwark/consensus/core/merged_replies.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "keyed/hosted_table.hpp"
#include "migration/movable_tables.hpp"

namespace bulwark::consensus::partitions {

namespace {

constexpr duration routed_query_timeout = std::chrono::seconds{7};
constexpr retry_options routed_query_retries{
    .tries = 40, .delays = {.initial = std::chrono::milliseconds{5}, .max = std::chrono::milliseconds{100}}};

/// The tables' messages travel between nodes, and a later release may add fields at any depth of them.
template <caf::type_id_t First, class... Messages>
bool add_schemas_of(bulwark::detail::message_block<First, Messages...> /*block*/) {
  (bulwark::detail::add_message_schema<Messages>(), ...);
  return true;
}

[[maybe_unused]] const bool knows_table_schemas =
    add_schemas_of(keys::bulwark_messages{}) && add_schemas_of(key_listing::bulwark_messages{}) &&
    add_schemas_of(key_scan::bulwark_messages{}) && add_schemas_of(jobs::bulwark_messages{}) &&
    add_schemas_of(migration::bulwark_messages{}) && add_schemas_of(key_rows::bulwark_messages{}) &&
    add_schemas_of(disk_move::bulwark_messages{}) && add_schemas_of(key_data::bulwark_messages{});

class query_router final : public service_actor {
 public:
  query_router(caf::actor_config& config, std::shared_ptr<partition_directory> directory, std::string table)
      : service_actor{config}, directory_{std::move(directory)}, table_{std::move(table)} {}

  const char* name() const override { return "bulwark.query_router"; }

  caf::behavior make_behavior() override {
    return handlers(
        this, [this](const keys::count& query) { return ask_all(query); },
        [this](const keys::list_dead_reminders& query) { return ask_all(query); },
        [this](const key_listing::list_keys& query) { return ask_all(query); },
        [this](const key_scan::scan_query& query) { return ask_all(query); },
        [this](const key_data::read_indexes& query) { return ask_all(query); },
        [this](const key_data::find_entries& query) { return ask_all(query); },
        [this](const key_data::check_rows& query) { return ask_all(query); },
        [this](const key_data::read_elements& query) { return ask_all(query); },
        [this](const key_data::read_feed& query) { return ask_all(query); },
        [this](const key_data::declare_indexes& command) { return ask_all(command); },
        [this](const keys::delete_dead_reminder& command) { return ask_owner(command); });
  }

 private:
  template <class Message>
  later<answer_to<Message>> ask_group(std::uint32_t partition, const Message& message) {
    return ask(directory_->proxy_of(system(), partition, table_), routed_query_timeout, message);
  }

  /// Calls `attempt` with the shards that have left the root. The root refuses a request for one of those, so
  /// an outdated answer only causes a retry.
  template <class Attempt>
  auto with_moved_shards(Attempt attempt) {
    const auto find_moved = [this]() -> later<migration::shard_mask> {
      if (directory_->moved_shards(table_) == migration::all_shards) return migration::all_shards;
      return ask_group(root_index, migration::read_progress{}).then([](const migration::progress& root) {
        return root.moved;
      });
    };
    return later<bulwark::done>{bulwark::done{}}.then(find_moved).reads_only().then(std::move(attempt));
  }

  later<bool> ask_owner(const keys::delete_dead_reminder& command) {
    const auto attempt = [this, command](migration::shard_mask moved) {
      const auto shard = keys::shard_of(command.key);
      return ask_group(
          migration::contains(moved, shard) ? directory_->shards().partition_of(shard) : root_index, command);
    };
    return with_moved_shards(attempt).retry(routed_query_retries).within(routed_query_timeout);
  }

  template <class Query>
  later<answer_to<Query>> ask_all(const Query& query) {
    const auto attempt = [this, query](migration::shard_mask moved) {
      std::vector<later<answer_to<Query>>> parts;
      const auto add_part = [&](std::uint32_t partition, migration::shard_mask shards) {
        auto part = query;
        part.shards &= shards;
        if (part.shards != 0) parts.push_back(ask_group(partition, part).reads_only());
      };
      add_part(root_index, ~moved);
      const auto layout = directory_->shards();
      for (std::uint32_t partition = 0; partition <= layout.count; ++partition)
        add_part(partition, moved & layout.shards_of(partition));
      return when_all(std::move(parts)).then([query](const std::vector<answer_to<Query>>& replies) {
        return keys::merge_replies(query, replies);
      });
    };
    return with_moved_shards(attempt).reads_only().retry(routed_query_retries).within(routed_query_timeout);
  }

  const std::shared_ptr<partition_directory> directory_;
  const std::string table_;
};

}  // namespace

caf::actor spawn_query_router(caf::actor_system& system, std::shared_ptr<partition_directory> directory,
                              std::string table) {
  return system.spawn<query_router>(std::move(directory), std::move(table));
}

}  // namespace bulwark::consensus::partitions

// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/storage_monitor.hpp"

#include "bulwark/actors/part_metrics.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/status_notes.hpp"
#include "log/disk_watch.hpp"
#include "partitions/partition_messages.hpp"
#include "partitions/storage_endpoint.hpp"
#include "storage/actors/disk_notice.hpp"

namespace bulwark::consensus::partitions {

namespace {

constexpr duration storage_check_period = std::chrono::milliseconds{500};

using usage_by_group = std::map<std::string, rows::database_usage>;

class storage_monitor final : public service_actor {
 public:
  storage_monitor(caf::actor_config& config, context_ptr context,
                  std::shared_ptr<const local_replicas> replicas)
      : service_actor{config}, context_{std::move(context)}, replicas_{std::move(replicas)} {}

  const char* name() const override { return "bulwark.storage_monitor"; }

  caf::behavior make_behavior() override {
    rows::disk_notice::of_this_node().is_disk_used = true;
    send(this, partitions_changed{});
    return {[this](partitions_changed) {
      delayed_send(this, storage_check_period, partitions_changed{});
      remove_abandoned_rows();
      const auto usage = storage_.usage();
      add_up(usage);
      check_space();
      publish(usage);
    }};
  }

 private:
  void remove_abandoned_rows() const try {
    for (const auto& path : replicas_->abandoned_rows()) storage_.remove_rows(path);
  } catch (const log_failure& failure) {
    if (failure.code() != log_error::locked)
      complain("abandoned rows",
               std::string{"the rows of an erased replica cannot be deleted: "} + failure.what());
  } catch (const std::system_error& problem) {
    complain("abandoned rows",
             std::string{"the rows of erased replicas cannot be listed: "} + problem.what());
  }

  void add_up(const usage_by_group& usage) const {
    rows::database_usage total;
    for (const auto& [group, used] : usage) {
      total.file_bytes += used.file_bytes;
      total.compaction_bytes += used.compaction_bytes;
    }
    storage_.status()->file_bytes = total.file_bytes;
    storage_.status()->compaction_bytes = total.compaction_bytes;
  }

  void check_space() const {
    const auto space = is_simulated() ? std::nullopt : query_disk_space(context_->node.log);
    if (!space) return;
    storage_.status()->free_bytes = space->free_bytes;
    const bool is_short = rows::lacks_disk_reserve(space->free_bytes, storage_.status()->file_bytes);
    storage_.status()->is_disk_short = is_short;
    if (!is_short) return set_status("key-space", {});
    set_status("key-space",
               "the disk is almost full, so the keys that it stores cannot grow on any node; delete data, or "
               "give it more space",
               warning_level::problem);
    std::vector<std::string> groups;
    for (const auto& [group, in_log] : replicas_->groups())
      groups.push_back(context_->directory->name_of(group));
    announce_short_disk(*context_, std::move(groups));
  }

  void publish(const usage_by_group& usage) const {
    std::vector<metric_sample> samples;
    const auto add = [&](const char* metric, const char* help, const char* label, const std::string& of,
                         std::uint64_t value) {
      samples.push_back({metric, help, label, of, static_cast<double>(value)});
    };
    for (const auto& [group, used] : usage) {
      add("bulwark_storage_file_bytes", "The size of the files with a replica's keys.", "group", group,
          used.file_bytes);
      add("bulwark_storage_compaction_bytes", "An estimate of what compaction still has to rewrite.", "group",
          group, used.compaction_bytes);
    }
    const auto* const reads_help = "Records that key hosts have read from this node's replicas.";
    add("bulwark_storage_reads_total", reads_help, "source", "cache", storage_.status()->cached_reads);
    add("bulwark_storage_reads_total", reads_help, "source", "disk", storage_.status()->disk_reads);
    const auto* const memory_help =
        "The memory budget of keys on disk, and the changes in it that are not written yet.";
    add("bulwark_storage_memory_bytes", memory_help, "kind", "budget", storage_.memory().bytes);
    add("bulwark_storage_memory_bytes", memory_help, "kind", "changes", storage_.changes().used_bytes());
    add("bulwark_storage_repairs_total", "Damaged databases that this node has replaced.", "source", "peer",
        storage_.status()->repairs);
    publish_part_metrics("keys on disk", std::move(samples));
  }

  const context_ptr context_;
  const std::shared_ptr<const local_replicas> replicas_;
  const rows::node_storage& storage_ = *context_->options.storage;
};

}  // namespace

caf::actor spawn_storage_monitor(caf::actor_system& system, context_ptr context,
                                 std::shared_ptr<const local_replicas> replicas) {
  return system.spawn<storage_monitor>(std::move(context), std::move(replicas));
}

}  // namespace bulwark::consensus::partitions

// SPDX-License-Identifier: BSD-3-Clause
#include "node/storage_operations.hpp"

#include "admin/storage_view.hpp"
#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/messages.hpp"
#include "node/group_json.hpp"
#include "storage/actors/node_storage.hpp"

namespace bulwark::node {

std::optional<std::string> find_damage() {
  for (const auto& warning : process_warnings().all())
    if (warning.about.starts_with("damaged-rows")) return warning.text;
  return std::nullopt;
}

void handle_log_ends(control_actor& self, operation_call& call) {
  self.options().partitions->find_log_ends().start(
      &self, [reply = call.reply](const caf::expected<consensus::log_positions>& ends) {
        if (!ends) return reply(failure(consensus::partitions::explanation_of(ends.error())));
        reply({{"ok", true}, {"ends", *ends}});
      });
}

void handle_forget_answers(control_actor& self, operation_call& call) {
  const consensus::submit command{static_cast<std::uint8_t>(consensus::request_kind::write),
                                  self.options().primary->forget_answers_command()};
  if (command.payload.empty()) return call.reply({{"ok", true}});
  if (!consensus::is_upgrade_finalized())
    return call.reply(failure("the store cannot be compacted before `upgrade finalize`"));
  ask<consensus::submit_result>(self.options().replica, std::chrono::seconds{10}, command)
      .start(&self, [reply = call.reply](const caf::expected<consensus::submit_result>& result) {
        if (result && consensus::outcome{result->outcome} == consensus::outcome::done)
          return reply({{"ok", true}});
        reply(failure("the cluster has no majority, or is electing a leader"));
      });
}

void handle_compact(control_actor& self, operation_call& call) {
  const auto up_to = call.argument("up_to");
  if (!up_to.is_object() ||
      !std::all_of(up_to.begin(), up_to.end(), [](const auto& at) { return at.is_number_unsigned(); }))
    return call.reply(failure("expected a slot for each group in \"up_to\""));
  if (const auto damage = find_damage()) return call.reply(failure(*damage));
  const auto respond = [&self, reply = call.reply](const caf::expected<std::string>& activity) {
    if (!activity) return reply(failure(consensus::partitions::explanation_of(activity.error())));
    nlohmann::json response{{"ok", true}, {"activity", *activity}};
    try {
      if (activity->empty()) response["leftovers"] = self.options().partitions->find_leftovers();
    } catch (const std::system_error& problem) {
      response = failure(problem.what());
    }
    reply(std::move(response));
  };
  self.options().partitions->compact_step(up_to.get<consensus::log_positions>()).start(&self, respond);
}

void add_storage(nlohmann::json& status, const consensus::node_partitions& partitions) {
  const auto* const storage = partitions.used_storage();
  if (!storage) return;
  const auto& measured = *storage->status();
  status["storage"] = cluster::storage_view{.file_bytes = measured.file_bytes,
                                            .free_bytes = measured.free_bytes,
                                            .compaction_bytes = measured.compaction_bytes,
                                            .budget_bytes = storage->memory().bytes,
                                            .unwritten_bytes = storage->changes().used_bytes(),
                                            .cached_reads = measured.cached_reads,
                                            .disk_reads = measured.disk_reads};
}

}  // namespace bulwark::node

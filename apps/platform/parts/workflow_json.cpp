// SPDX-License-Identifier: BSD-3-Clause
#include "workflow_json.hpp"

#include "admin_service.hpp"

namespace bulwark {

namespace {

using consensus::workflows::journal_entry;

/// A child is shown by its ID.
std::string entry_name(const workflow_record& record, const journal_entry& entry) {
  if (entry.kind != consensus::workflows::entry_kind::child) return entry.name;
  return consensus::workflows::unique_name(entry.name, record.nonce, entry.number);
}

json_value describe_step(const workflow_record& record, std::size_t position) {
  const auto& entry = record.journal[position];
  const bool has_failed = record.is_compensating() || record.state == workflow_state::failed ||
                          record.state == workflow_state::cancelled;
  json_value task;
  if (entry.task_count > 0)
    task = {std::to_string(entry.task + 1) + " of " + std::to_string(entry.task_count)};
  return {json_value::object{
      {"entry", as_json(position + 1)},
      {"kind", {std::string{to_string(entry.kind)}}},
      {"name", {entry_name(record, entry)}},
      {"state", {std::string{to_string(entry.state)}}},
      {"failures", as_json(entry.failures)},
      {"due", json_time(entry.due_ms)},
      {"problem", {entry.problem}},
      {"started", json_time(entry.started_ms)},
      {"took_ms", entry.ended_ms == 0 ? json_value{} : as_json(entry.ended_ms - entry.started_ms)},
      {"is_compensation", {has_failed && position >= record.forward_end}},
      {"task", task}}};
}

}  // namespace

json_value::object workflow_summary(const std::string& id, const workflow_record& record) {
  auto problem = record.pause_reason.empty() ? record.problem : record.pause_reason;
  std::string position;
  for (const auto& entry : record.journal) {
    if (!entry.is_pending() || record.is_finished() || (!position.empty() && !entry.is_race)) continue;
    if (!position.empty()) position += " or ";
    position += to_string(entry.kind) + (entry.name.empty() ? "" : ' ' + entry_name(record, entry));
    if (problem.empty()) problem = entry.problem;
  }
  return {{"id", {id}},
          {"kind", {record.kind}},
          {"state", {std::string{to_string(record.state)}}},
          {"started", json_time(record.started_ms)},
          {"at", position.empty() ? json_value{} : json_value{position}},
          {"problem", {problem}},
          {"tags", as_json(record.tags)}};
}

json_value workflow_details(const std::string& id, const workflow_record& record,
                            const detail::workflow_types* types) {
  const auto decode = [](const detail::json_codec& codec, const packed& value) -> json_value {
    try {
      return codec.write(value);
    } catch (const std::exception&) {
      return {};  // The value comes from another version, or cannot be shown as JSON.
    }
  };
  auto fields = workflow_summary(id, record);
  fields.push_back({"input", types ? decode(types->input, record.input) : json_value{}});
  fields.push_back({"result", types && record.state == workflow_state::completed
                                  ? decode(types->result, record.result)
                                  : json_value{}});
  fields.push_back({"parent", {record.parent.id}});
  fields.push_back({"trace", json_trace_id(record.trace)});
  fields.push_back({"waiting_signals", as_json(record.signals.size())});
  fields.push_back({"compensations_left", as_json(record.compensations.size())});
  fields.push_back({"can_resume", {record.parent.id.empty() && check_resumable(record).empty()}});
  json_value::list steps;
  while (steps.size() < record.journal.size()) steps.push_back(describe_step(record, steps.size()));
  fields.push_back({"steps", {std::move(steps)}});
  return {std::move(fields)};
}

}  // namespace bulwark

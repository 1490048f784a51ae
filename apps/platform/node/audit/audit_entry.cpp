// SPDX-License-Identifier: BSD-3-Clause
#include "audit_entry.hpp"

#include <algorithm>

#include "bulwark/actors/certificates.hpp"
#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "node/group_json.hpp"
#include "node/job_admin_request.hpp"

namespace bulwark::node {

namespace {

using nlohmann::json;

constexpr std::size_t audit_text_bytes_max = 300;

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::contains(words, word);
}

void copy_fields(audit_entry& entry, const json& request, std::initializer_list<const char*> names) {
  for (const auto* name : names) {
    const auto& value = cluster::field_or_null(request, name);
    const auto text = value.is_string() ? value.get<std::string>() : cluster::compact(value);
    if (!value.empty() && !text.empty() && value != false)
      entry.object[name] = text.substr(0, audit_text_bytes_max);
  }
}

/// Lets many requests share an entry, so that they do not push others out of the log.
void share_id(audit_entry& entry, const std::string& subject) {
  entry.id = std::to_string(stable_hash_of(entry.who + '\n' + std::to_string(entry.local_user.value_or(0)) +
                                           '\n' + entry.action + '\n' + subject));
}

std::string minute_of(const audit_entry& entry) { return std::to_string(entry.time_ms / 60'000); }

/// Commands such as `keys delete` are messages to one of bulwark's own services. Returns whether it is a
/// change.
bool describe_part_change(audit_entry& entry, const json& request) {
  const std::map<std::string, std::string> commands{
      {job_admin_service_name, "jobs"},   {key_admin_name, "keys"},
      {outbox_admin_name, "outbox"},      {reminder_admin_name, "reminders"},
      {schedule_admin_name, "schedules"}, {transaction_admin_name, "transactions"},
      {workflow_admin_name, "workflows"}};
  const auto service = cluster::field<std::string>(request, "service").value_or("");
  const auto command = commands.find(service.substr(0, service.find('/')));  // It may name one instance.
  if (command == commands.end() || command->first == transaction_admin_name) return false;
  const auto body = read_shallow(cluster::field<std::string>(request, "text").value_or(""));
  const auto action =
      cluster::field<std::string>(body, command->second == "jobs" ? "what" : "action").value_or("");
  if (is_one_of(action, {"check_import", "count", "counts", "describe", "find", "indexes", "list", "services",
                         "show", "verify"}))
    return false;
  entry.action = command->second + ' ' + action.substr(0, 32);
  copy_fields(entry, body,
              {"service", "key", "prefix", "name", "id", "ids", "whom", "kind", "states", "signal",
               "receiver", "to_time"});
  if (is_one_of(action, {"import", "restore"})) entry.object.erase("states");
  if (is_one_of(action, {"import", "restore", "retry_page", "cancel_page"}))
    share_id(entry, cluster::compact(json(entry.object)) +
                        cluster::field<std::string>(request, "run").value_or(minute_of(entry)));
  return true;
}

/// Returns the command that users know, where an operation has another name.
std::string action_of(const std::string& operation) {
  const std::map<std::string, std::string> commands{
      {"backups_off", "backups off"},      {"backups_on", "backups on"},
      {"check_backups", "backups on"},     {"keep_state", "snapshot save"},
      {"note_verified", "backups verify"}, {"resume_work", "backups resume-work"},
      {"save_state", "snapshot save"},     {"set_audit_retention", "audit retention"},
      {"take_state", "snapshot restore"},  {"write_state", "snapshot restore"}};
  return commands.contains(operation) ? commands.at(operation) : operation;
}

std::optional<audit_entry> describe_request(const admin_operation& operation, const json& request,
                                            transport via) {
  audit_entry entry{
      draw_secret().substr(0, 16), cluster_time().likely_ms,
      cluster::field<std::string>(request, "caller").value_or("").substr(0, audit_text_bytes_max)};
  entry.via = via == transport::dashboard ? "dashboard" : entry.who.empty() ? "socket" : "admin port";
  if (entry.who.empty()) entry.local_user = cluster::field<std::uint32_t>(request, "local_user");
  if (operation.name == "ask")
    return describe_part_change(entry, request) ? std::optional{entry} : std::nullopt;
  entry.action = action_of(operation.name);
  entry.is_only_check = operation.name == "check_backups";
  copy_fields(entry, request,
              {"node",     "to",     "by",          "change",   "actor",    "person", "may",
               "count",    "copies", "uses",        "force",    "replaces", "name",   "file",
               "rescue",   "job",    "workflow",    "schedule", "enabled",  "names",  "seconds",
               "location", "key_id", "retention_s", "address",  "time",     "damage", "interval_s"});
  return entry;
}

}  // namespace

audit_entry audit_entry::answered_by(const json& response) const {
  const auto reply = unwrap_admin_response(response);
  auto finished = *this;
  finished.error = cluster::field<std::string>(reply, "error")
                       .value_or(cluster::field<std::string>(reply, "problem").value_or(""));
  if (finished.error.empty() && cluster::field<std::uint64_t>(reply, "changed") == 0U &&
      !action.ends_with("_page"))
    finished.error = "nothing was changed";
  finished.error.resize(std::min(finished.error.size(), audit_text_bytes_max));
  finished.outcome = finished.error.empty() ? "done" : "failed";
  if (cluster::field<bool>(response, "ask_another") == true || (is_only_check && finished.error.empty()))
    finished.outcome = "withdrawn";
  return finished;
}

std::optional<audit_entry> describe_change(const admin_operation& operation, const json& request,
                                           transport via) {
  if (operation.permission == enrolment::right::read ||
      is_one_of(operation.name, {"audit", "compact", "greet", "read_state", "write_state"}))
    return std::nullopt;
  if (operation.name == "save_state" && request.contains("caller"))
    return std::nullopt;  // It serves keep_state.
  return describe_request(operation, request, via);
}

std::optional<audit_entry> describe_denial(const admin_operation& operation, const json& request) {
  auto entry = describe_request(operation, request, transport::admin_port);
  if (!entry) return entry;
  entry->outcome = "denied";
  const auto action = std::exchange(entry->action, operation.name);
  share_id(*entry, "denied" + minute_of(*entry));
  entry->action = action;
  return entry;
}

}  // namespace bulwark::node

// SPDX-License-Identifier: BSD-3-Clause
#include "key_status.hpp"

#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/part_metrics.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/status_notes.hpp"

namespace bulwark::consensus::keys {

namespace {

struct host_statuses {
  std::mutex mutex;
  std::map<std::string, std::map<caf::actor_id, key_status>> by_service;
};

void add_to(key_status& total, const key_status& status) {
  for (const auto counter :
       {&table_usage::key_bytes, &table_usage::request_bytes, &table_usage::dead_reminders,
        &table_usage::prepared_keys, &table_usage::outbox_messages, &table_usage::dead_messages})
    total.usage.*counter += status.usage.*counter;
  if (status.usage.dead_reminders > 0) total.usage.first_dead_reminder = status.usage.first_dead_reminder;
  if (!status.schema_problem.empty()) total.schema_problem = status.schema_problem;
  if (!status.outbox_problem.empty()) total.outbox_problem = status.outbox_problem;
  total.keeps_old_default |= status.keeps_old_default;
  total.is_on_disk |= status.is_on_disk;
  total.awaits_version_2 |= status.awaits_version_2;
}

/// The size limits apply to each table, so the warnings go by the `fullest`.
void show_status(const keyed_kind& service, const key_status& status, const table_usage& fullest) {
  const auto& name = service.name;
  const auto& usage = status.usage;
  const auto subject = "the keyed service " + name;
  set_status("key-capacity/" + name,
             capacity_warning("the keys of " + subject, fullest.key_bytes,
                              size_limit(service.options.bytes_max, status.is_on_disk), service.size_option));
  set_status("request-capacity/" + name,
             capacity_warning("the idempotency keys of " + subject, fullest.request_bytes,
                              size_limit(service.options.request_bytes_max, status.is_on_disk),
                              "keyed_options::request_bytes_max"));
  std::string dead_letters, changed_default, schema, old_release;
  if (usage.dead_reminders > 0)
    dead_letters = one_line("the reminder \"" + usage.first_dead_reminder.name + "\" of the key \"" +
                            usage.first_dead_reminder.key + "\" of " + subject +
                            " crashed its nodes and is dead-lettered (" +
                            std::to_string(usage.dead_reminders) + " in all); see `reminders list`");
  if (status.keeps_old_default)
    changed_default = "the default state of " + subject +
                      " has changed, but not all keys that returned to the old default are recorded, so the "
                      "old default stays in use; undo the change, or set keyed_options::accepts_new_default";
  if (!status.schema_problem.empty())
    schema = "requests to " + subject + " have failed: " + status.schema_problem;
  if (status.awaits_version_2)
    old_release = subject +
                  " remembers only 16 idempotency keys per key until every member has run this release of "
                  "bulwark; upgrade, start or retire the others";
  set_status("dead-reminders/" + name, dead_letters);
  set_status("dead-messages/" + name,
             usage.dead_messages == 0 ? ""
                                      : "messages from the outboxes of " + subject +
                                            " crashed their nodes and are dead-lettered (" +
                                            std::to_string(usage.dead_messages) + " in all); see `outbox`");
  set_status("changed-default/" + name, changed_default, warning_level::problem);
  set_status("key-schema/" + name, schema);
  set_status("outbox/" + name, status.outbox_problem);
  set_status("key-format/" + name, old_release);

  const auto gauge = [&](const char* metric, const char* help, std::uint64_t value) {
    return metric_sample{metric, help, "service", name, static_cast<double>(value)};
  };
  publish_part_metrics(
      subject,
      {gauge("bulwark_keyed_bytes", "The size of all keys of the service.", usage.key_bytes),
       gauge("bulwark_keyed_on_disk", "1 once the keys of the service have moved to disk.",
             status.is_on_disk),
       gauge("bulwark_keyed_request_bytes", "The size of the service's idempotency keys and their replies.",
             usage.request_bytes),
       gauge("bulwark_keyed_dead_reminders", "Reminders that crashed their nodes and no longer run.",
             usage.dead_reminders),
       gauge("bulwark_keyed_dead_messages",
             "Outbox messages that crashed their nodes and are no longer sent.", usage.dead_messages),
       gauge("bulwark_keyed_prepared_keys", "Keys that wait for the decision of a transaction.",
             usage.prepared_keys),
       gauge("bulwark_keyed_outbox_messages", "Messages and jobs that are saved but not yet delivered.",
             usage.outbox_messages)});
}

}  // namespace

void publish_status(const keyed_kind& service, caf::actor_id host, const std::optional<key_status>& status) {
  auto& process = process_local<host_statuses>();
  const std::lock_guard guard{process.mutex};
  auto& hosts = process.by_service[service.name];
  if (status)
    hosts[host] = *status;
  else
    hosts.erase(host);
  key_status total;
  table_usage fullest;
  for (const auto& [id, of_host] : hosts) {
    add_to(total, of_host);
    fullest.key_bytes = std::max(fullest.key_bytes, of_host.usage.key_bytes);
    fullest.request_bytes = std::max(fullest.request_bytes, of_host.usage.request_bytes);
  }
  show_status(service, total, fullest);
}

}  // namespace bulwark::consensus::keys

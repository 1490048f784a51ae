// SPDX-License-Identifier: BSD-3-Clause
#include "outbox_transport.hpp"

#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "bulwark/consensus/job_queue.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "jobs/job_runner.hpp"
#include "topics/topic_broker.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration delivery_timeout = std::chrono::seconds{30};

later<done> submit_after_crash(const caf::actor& table, const caf::actor& runner, const outgoing& entry) {
  const auto now_ms = time_of_day_ms(table->home_system());
  jobs::submit command{.id = entry.key,
                       .kind = entry.type,
                       .input = without_schema(entry.value),
                       .now_ms = now_ms,
                       .due_ms = now_ms,
                       .update = jobs::job_update::after_crash,
                       .trace = entry.trace};
  add_schema_of(command.input, command.schemas);
  return jobs::submit_to(table, command, runner).then([](bool) {});
}

later<done> submit_from_outbox(const node_context& node, const outgoing& entry) {
  const auto [table, runner] = node.find_job_queue(entry.service);
  if (!table)
    return caf::make_error(service_error::not_handled, std::string{"this program has no job queue"});
  if (entry.crashes > 0) return submit_after_crash(table, runner, entry);
  submit_options options{.priority = entry.priority};
  if (entry.due_ms != 0) options.at.emplace(std::chrono::milliseconds{entry.due_ms});
  return job_queue{table, runner}
      .submit_packed(entry.key, entry.type, without_schema(entry.value), options)
      .then([](bool) {});
}

later<done> publish_from_outbox(const node_context& node, const std::string& sender,
                                const std::vector<outgoing>& entries) {
  std::vector<topics::publication> batch;
  batch.reserve(entries.size());
  for (const auto& entry : entries)
    batch.push_back({entry.key, entry.type, entry.value, sender, entry.position});
  return topics::publish(node.topic_broker, std::move(batch));
}

}  // namespace

caf::expected<caf::actor> find_key(const node_context& node, const std::string& service,
                                   const std::string& key) {
  if (auto host = node.find_key_host(service)) return keyed_ref{std::move(host)}[key];
  return caf::make_error(service_error::not_handled, "this program has no keyed service " + service);
}

caf::error check_transports(const node_context& node, const std::vector<outgoing>& entries) {
  for (const auto& entry : entries) {
    if (entry.kind == outgoing_kind::job && !node.find_job_queue(entry.service).first)
      return bulwark::detail::internal_error(
          "a job cannot be submitted; add durable_jobs() to the application's parts");
    if (entry.kind == outgoing_kind::publication && !node.topic_broker)
      return bulwark::detail::internal_error(std::string{topics::missing_part_problem});
  }
  return {};
}

later<done> transmit(const node_context& node, const std::string& sender,
                     const std::vector<outgoing>& entries, bool is_suspect) {
  using namespace key_control;
  const auto& entry = entries.front();
  if (entry.kind == outgoing_kind::publication) return publish_from_outbox(node, sender, entries);
  if (entry.kind == outgoing_kind::job) return submit_from_outbox(node, entry);
  const auto receiver = find_key(node, entry.service, entry.key);
  if (entry.kind == outgoing_kind::commit)
    return ask(receiver, delivery_timeout, lock_request{lock_step::commit, entry.attempt});
  if (entry.kind == outgoing_kind::idempotent_message)
    return ask(receiver, delivery_timeout, delivery{.type = entry.type, .value = entry.value});
  delivery message{sender, entry.position, entry.type, entry.value};
  if (!is_suspect) return ask(receiver, delivery_timeout, std::move(message));
  return ask(receiver, delivery_timeout,
             dead_letters::suspect_call{entry.position.serial, caf::make_message(std::move(message))});
}

}  // namespace bulwark::consensus::keys

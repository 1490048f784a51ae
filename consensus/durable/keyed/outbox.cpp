// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/outbox.hpp"

#include <map>
#include <mutex>

#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "bulwark/consensus/core/key_messages.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "bulwark/supervision/keyed_letter.hpp"
#include "lease/lease_holder.hpp"
#include "topics/topic_broker.hpp"

namespace bulwark::detail {

namespace {

struct key_host_names {
  struct entry {
    caf::actor_addr host;  ///< This keeps the host's address from being reused.
    std::string service;
  };

  std::mutex mutex;
  std::map<const caf::actor_control_block*, entry> by_host;
};

void require_name_length(const char* subject, const std::string& name) {
  if (name.empty() || name.size() > consensus::keys::key_bytes_max)
    throw std::invalid_argument{subject + (" has " + std::to_string(name.size())) +
                                " bytes; expected 1 to 255"};
}

}  // namespace

void name_key_host(const caf::actor& host, const std::string& service) {
  auto& names = process_local<key_host_names>();
  const std::lock_guard guard{names.mutex};
  names.by_host[host->ctrl()] = {host.address(), service};
}

std::set<std::string> keyed_service_names() {
  auto& names = process_local<key_host_names>();
  const std::lock_guard guard{names.mutex};
  std::set<std::string> found;
  for (const auto& [host, entry] : names.by_host) found.insert(entry.service);
  return found;
}

key_address address_of_key(const caf::actor& handle) {
  const auto* target = keyed_target_of(handle);
  auto& names = process_local<key_host_names>();
  const std::lock_guard guard{names.mutex};
  if (!target || !names.by_host.contains(target->host->ctrl()))
    throw std::invalid_argument{
        "the actor is not a key; expected a handle from names.keyed(SERVICE)[KEY] of this node"};
  require_name_length("the key", target->key);
  return {names.by_host.at(target->host->ctrl()).service, target->key};
}

consensus::keys::outgoing outgoing_message(const caf::actor& receiver, const caf::message& content) {
  auto [service, key] = address_of_key(receiver);
  auto [type, value] = store_message(receiver->home_system(), content);
  return {consensus::keys::outgoing_kind::message, std::move(service), std::move(key), std::move(type),
          std::move(value)};
}

consensus::keys::outgoing outgoing_publication(caf::actor_system& system, const std::string& topic_name,
                                               const caf::message& content) {
  auto message = consensus::topics::make_publication(system, topic_name, content);
  return {consensus::keys::outgoing_kind::publication, consensus::topics::broker_service, topic_name,
          std::move(message.type), std::move(message.value)};
}

consensus::keys::outgoing outgoing_job(caf::actor_system& system, const std::string& id, std::string kind,
                                       packed input, const submit_options& options) {
  require_name_length("the job ID", id);
  if (options.every != duration::zero())
    throw std::invalid_argument{
        "an outbox cannot submit a recurring job; use a schedule or job_queue::submit()"};
  std::int64_t due_ms = 0;
  if (options.after > duration::zero())
    due_ms = consensus::time_of_day_ms(system) + consensus::whole_ms(options.after);
  if (options.at) due_ms = std::max(due_ms, consensus::whole_ms(options.at->time_since_epoch()));
  return {consensus::keys::outgoing_kind::job,
          consensus::jobs::state_name,
          id,
          std::move(kind),
          with_schema(std::move(input)),
          due_ms,
          options.priority};
}

}  // namespace bulwark::detail

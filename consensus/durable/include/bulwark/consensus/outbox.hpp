// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <set>
#include <string>

#include "bulwark/consensus/core/key_extension.hpp"
#include "bulwark/consensus/job_queue.hpp"

/// These functions create the entries of outboxes, for keyed actors and transactions.
namespace bulwark::detail {

/// Names a key independently of any node.
struct key_address {
  std::string service;  ///< This is the service's stable name.
  std::string key;
  friend auto operator<=>(const key_address&, const key_address&) = default;  // NOLINT(*-use-nullptr)
};

/// Records which keyed service a host reference belongs to.
void name_key_host(const caf::actor& host, const std::string& service);
/// Lists the stable names of the keyed services of this process.
[[nodiscard]] std::set<std::string> keyed_service_names();

// The following functions throw std::invalid_argument.

[[nodiscard]] key_address address_of_key(const caf::actor& handle);
[[nodiscard]] consensus::keys::outgoing outgoing_message(const caf::actor& receiver,
                                                         const caf::message& content);
[[nodiscard]] consensus::keys::outgoing outgoing_job(caf::actor_system& system, const std::string& id,
                                                     std::string kind, packed input,
                                                     const submit_options& options);

[[nodiscard]] consensus::keys::outgoing outgoing_publication(caf::actor_system& system,
                                                             const std::string& topic_name,
                                                             const caf::message& content);

template <class Message>
[[nodiscard]] caf::message message_for_outbox(const Message& message) {
  static_assert(declared<Message> && std::is_class_v<Message>,
                "an outbox takes only structs that are named in BULWARK_MESSAGES");
  auto copy = message;
  return message_from(copy);
}

}  // namespace bulwark::detail

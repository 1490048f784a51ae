// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/topic_messages.hpp"
#include "bulwark/consensus/key_control.hpp"
#include "bulwark/supervision/services.hpp"

namespace bulwark::consensus::topics {

class subscriber_table;

/// This names the brokers, and a node's own broker and subscribers in its `services`.
inline constexpr const char* broker_service = "bulwark.topics";
inline constexpr const char* missing_part_problem =
    "the application has no topics; add topics() to its parts";

/// These return null if the application has no topics.
[[nodiscard]] caf::actor broker_of(const services& names);
[[nodiscard]] std::shared_ptr<subscriber_table> subscribers_of(const services& names);

[[nodiscard]] child broker_child(const services& names);

/// These two throw std::invalid_argument.
void require_topic_name(const std::string& name);
[[nodiscard]] publication make_publication(caf::actor_system& system, const std::string& topic_name,
                                           const caf::message& content);

later<done> publish(const caf::actor& broker, std::vector<publication> messages);

}  // namespace bulwark::consensus::topics

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::topics, 195, publication, topic_batch, publish_request)

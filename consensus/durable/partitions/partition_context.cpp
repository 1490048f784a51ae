// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/partition_context.hpp"

#include "bulwark/actors/error_names.hpp"
#include "bulwark/consensus/messages.hpp"

namespace bulwark::consensus::partitions {

namespace {

constexpr duration submit_timeout = std::chrono::seconds{3};

}  // namespace

caf::error temporary_error(const std::string& text) {
  return caf::make_error(service_error::not_handled, text);
}

std::string explanation_of(const caf::error& error) {
  return error.context().match_elements<std::string>() ? error.context().get_as<std::string>(0)
                                                       : error_sentence(error);
}

std::vector<std::uint32_t> partition_context::nodes() const {
  std::vector<std::uint32_t> listed{directory->self()};
  const auto group = board->latest();
  const auto known = peers->latest();
  for (const auto& [peer, link] : known->links) {
    const auto* member = group ? group->nodes().find(peer) : nullptr;
    if (!member || member->state != member_state::removed) listed.push_back(peer);
  }
  return listed;
}

later<std::string> partition_context::submit_to(std::uint32_t partition, bytes command) const {
  const auto group = "the group " + directory->name_of(partition);
  return ask<submit_result>(directory->proxy_of(manager->home_system(), partition, {}), submit_timeout,
                            submit{static_cast<std::uint8_t>(request_kind::write), std::move(command)})
      .reads_only()
      .then([group](const submit_result& result) -> later<std::string> {
        if (outcome{result.outcome} == outcome::done) return result.reply;
        return caf::make_error(caf::sec::request_timeout,
                               group + " has no majority, or is electing a leader");
      });
}

later<done> partition_context::control(std::uint32_t partition, bytes command) const {
  const auto group = "the group " + directory->name_of(partition);
  return submit_to(partition, std::move(command))
      .reads_only()
      .then([group](const std::string& reply) -> later<done> {
        if (reply == placement::control_applied) return done{};
        return temporary_error(group + " was too slow, or was busy with another such operation");
      });
}

}  // namespace bulwark::consensus::partitions

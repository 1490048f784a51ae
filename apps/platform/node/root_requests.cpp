// SPDX-License-Identifier: BSD-3-Clause
#include "node/root_requests.hpp"

#include "admin/json_fields.hpp"
#include "bulwark/actors/ask.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/core/replica.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/consensus/node_partitions.hpp"
#include "node/group_json.hpp"

namespace bulwark::node {

namespace {

later<std::string> ask_root(const caf::actor& replica, consensus::request_kind kind, std::string payload,
                            const char* feature) {
  const auto no_majority = caf::make_error(
      caf::sec::request_timeout, std::string{"the cluster has no majority, or is electing a leader"});
  if (consensus::cluster_version() == consensus::unknown_cluster_version) return no_majority;
  if (!consensus::is_upgrade_finalized())
    return caf::make_error(caf::sec::invalid_argument, consensus::unfinalized_text(feature));
  return ask<consensus::submit_result>(replica, std::chrono::seconds{5},
                                       consensus::submit{static_cast<std::uint8_t>(kind), std::move(payload)})
      .then([no_majority](const consensus::submit_result& result) -> later<std::string> {
        if (consensus::outcome{result.outcome} == consensus::outcome::done) return result.reply;
        return no_majority;
      });
}

}  // namespace

later<std::string> submit_to_root(const caf::actor& replica, std::string command, const char* feature) {
  return ask_root(replica, consensus::request_kind::write, std::move(command), feature);
}

later<std::string> query_root(const caf::actor& replica, std::string question, const char* feature) {
  return ask_root(replica, consensus::request_kind::read, std::move(question), feature);
}

void respond_with(service_actor& self, const later<std::string>& task, const reply_function& reply) {
  task.start(&self, [reply](const caf::expected<std::string>& text) {
    if (!text) return reply(failure(consensus::partitions::explanation_of(text.error())));
    auto response = cluster::parse_object(*text);
    response["ok"] = true;
    reply(std::move(response));
  });
}

}  // namespace bulwark::node

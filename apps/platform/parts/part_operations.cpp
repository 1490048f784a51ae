// SPDX-License-Identifier: BSD-3-Clause
#include "part_operations.hpp"

#include <caf/all.hpp>

#include "node/control_actor.hpp"
#include "node/group_json.hpp"
#include "node/job_admin_request.hpp"

namespace bulwark::node {

namespace {

void handle_retry_job(control_actor& self, operation_call& call) {
  const auto on_response = [reply = call.reply](const nlohmann::json& wrapped) {
    const auto response = unwrap_job_admin_response(wrapped);
    if (response.contains("error")) return reply(failure(cluster::refusal_in(response)));
    if (cluster::field<std::uint64_t>(response, "changed") > 0) return reply({{"ok", true}});
    reply(failure("there is no such job that is waiting or dead-lettered"));
  };
  const auto job_id = cluster::field<std::string>(call.request, "job").value_or("");
  operation_call retry{wrap_job_admin_request({{"what", "retry"}, {"whom", job_id}}), on_response};
  self.dispatch(retry);
}

}  // namespace

std::vector<admin_operation> part_operations() {
  return {
      {"retry_job", enrolment::right::operate, transport::dashboard, handle_retry_job,
       dashboard_route::this_node},
  };
}

}  // namespace bulwark::node

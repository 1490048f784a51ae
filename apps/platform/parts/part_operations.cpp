// SPDX-License-Identifier: BSD-3-Clause
#include "part_operations.hpp"

#include <caf/all.hpp>

#include "node/control_actor.hpp"
#include "node/group_json.hpp"
#include "node/job_admin_request.hpp"

namespace bulwark::node {

namespace {

/// Fails with `unchanged_error` if the admin service has found nothing to change.
void request_admin_change(control_actor& self, nlohmann::json request, const reply_function& reply,
                          const char* unchanged_error) {
  const auto on_response = [reply, unchanged_error](const nlohmann::json& wrapped) {
    const auto response = unwrap_admin_response(wrapped);
    if (response.contains("error")) return reply(failure(cluster::refusal_in(response)));
    if (cluster::field<std::uint64_t>(response, "changed") > 0) return reply({{"ok", true}});
    reply(failure(unchanged_error));
  };
  operation_call change{.request = std::move(request), .reply = on_response, .is_audited = true};
  self.dispatch(change);
}

actor_handler job_change_handler(const char* action, const char* unchanged_error) {
  return [=](control_actor& self, operation_call& call) {
    const auto id = cluster::field<std::string>(call.request, "job").value_or("");
    request_admin_change(self, wrap_admin_request(job_admin_service_name, {{"what", action}, {"whom", id}}),
                         call.reply, unchanged_error);
  };
}

actor_handler workflow_change_handler(const char* action, const char* unchanged_error) {
  return [=](control_actor& self, operation_call& call) {
    const auto id = cluster::field<std::string>(call.request, "workflow").value_or("");
    request_admin_change(self, wrap_admin_request(workflow_admin_name, {{"action", action}, {"id", id}}),
                         call.reply, unchanged_error);
  };
}

actor_handler schedule_change_handler(const char* action, const char* unchanged_error) {
  return [=](control_actor& self, operation_call& call) {
    const auto name = cluster::field<std::string>(call.request, "schedule").value_or("");
    request_admin_change(self, wrap_admin_request(schedule_admin_name, {{"action", action}, {"name", name}}),
                         call.reply, unchanged_error);
  };
}

}  // namespace

std::vector<admin_operation> part_operations() {
  const auto row = [](const char* name, actor_handler handler) {
    return admin_operation{name, enrolment::right::operate, transport::dashboard, std::move(handler),
                           dashboard_route::this_node};
  };
  return {
      row("retry_job", job_change_handler("retry", "there is no such job that is waiting or dead-lettered")),
      row("cancel_job", job_change_handler("cancel", "there is no such job")),
      row("retry_workflow",
          workflow_change_handler("resume", "there is no such workflow that can be retried")),
      row("start_workflow_over",
          workflow_change_handler("start_over", "there is no such workflow that can start over")),
      row("pause_schedule", schedule_change_handler("pause", "the schedule is paused already")),
      row("resume_schedule", schedule_change_handler("resume", "the schedule is not paused")),
      row("run_schedule", schedule_change_handler("run", "the schedule has not started a run")),
      row("cancel_workflow",
          workflow_change_handler("cancel", "there is no such workflow that can be cancelled")),
  };
}

}  // namespace bulwark::node

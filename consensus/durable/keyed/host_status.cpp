// SPDX-License-Identifier: BSD-3-Clause
#include "host_status.hpp"

#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/error_names.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration status_period = std::chrono::seconds{1};
constexpr duration agreement_time = std::chrono::seconds{10};
constexpr duration schema_problem_shown = std::chrono::minutes{5};
constexpr duration outbox_problem_shown = std::chrono::minutes{1};
/// Fewer failures than this are normal while a node is being replaced.
constexpr std::uint32_t failures_before_warning = 8;

}  // namespace

void host_status::note_schema_problem(std::string problem, instant now) {
  status_.schema_problem = std::move(problem);
  schema_problem_until_ = now + schema_problem_shown;
}

void host_status::note_failed_delivery(const outgoing& entry, const caf::error& cause, std::uint32_t failures,
                                       instant now) {
  if (failures < failures_before_warning) return;
  status_.outbox_problem =
      one_line("an outbox of the keyed service " + kind_.name + " keeps retrying to deliver to " +
               entry.service + " (see `outbox`): " + error_sentence(cause));
  outbox_problem_until_ = now + outbox_problem_shown;
}

void host_status::on_view(const view& reply, bool keeps_old_default, bool is_on_disk, instant now) {
  if (!first_view_at_) first_view_at_ = now;
  if (now < next_update_) return;
  next_update_ = now + status_period;
  status_.usage = reply.usage;
  status_.is_on_disk = is_on_disk;
  if (now >= schema_problem_until_) status_.schema_problem.clear();
  if (now >= outbox_problem_until_ || reply.usage.outbox_messages == 0) status_.outbox_problem.clear();
  status_.keeps_old_default = keeps_old_default;
  status_.awaits_version_2 =
      !kind_.needs_version_3 && !reply.is_version_2 && now >= *first_view_at_ + agreement_time;
  publish_status(kind_, host_, status_);
}

}  // namespace bulwark::consensus::keys

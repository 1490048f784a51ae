// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

namespace bulwark {

/// The service that answers the command `jobs` and the dashboard. Its JSON is not a public interface.
inline constexpr const char* job_admin_service_name = "job-desk";
/// These services answer the commands `keys`, `outbox`, `reminders`, `schedules`, `transactions` and
/// `workflows`.
inline constexpr const char* key_admin_name = "key-admin";
inline constexpr const char* outbox_admin_name = "bulwark.outbox-admin";
inline constexpr const char* reminder_admin_name = "reminder-admin";
inline constexpr const char* schedule_admin_name = "schedule-admin";
inline constexpr const char* transaction_admin_name = "transaction-admin";
inline constexpr const char* workflow_admin_name = "workflow-admin";

[[nodiscard]] inline bool is_admin_service(std::string_view name) {
  return name == job_admin_service_name || name == key_admin_name || name == outbox_admin_name ||
         name == reminder_admin_name || name == schedule_admin_name || name == transaction_admin_name ||
         name == workflow_admin_name;
}

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
#pragma once

namespace bulwark {

/// The service that answers the command `jobs` and the dashboard. Its JSON is not a public interface.
inline constexpr const char* job_admin_service_name = "job-desk";
/// The service that answers the command `reminders`.
inline constexpr const char* reminder_admin_name = "reminder-admin";

}  // namespace bulwark

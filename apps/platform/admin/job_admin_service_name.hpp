// SPDX-License-Identifier: BSD-3-Clause
#pragma once

namespace bulwark {

/// The service that the command `jobs` and the page ask. Its JSON is no interface for others.
inline constexpr const char* job_admin_service_name = "job-desk";
/// The service that answers the command `reminders`.
inline constexpr const char* reminder_admin_name = "reminder-admin";

}  // namespace bulwark

// SPDX-License-Identifier: BSD-3-Clause
// The backend of a delivery company. See README.md.
#include "fleet.hpp"

int main(int argc, char** argv) {
  fleet::settings config;
  if (const char* cron = std::getenv("FLEET_INVOICE_CRON")) config.invoice_cron = cron;
  return bulwark::run_program(argc, argv, fleet::fleet_application(config));
}

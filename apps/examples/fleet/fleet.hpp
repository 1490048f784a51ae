// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/bulwark.hpp"
#include "messages.hpp"

namespace fleet {
using namespace bulwark;
using namespace std::chrono_literals;

struct settings {
  string partner_url = "http://127.0.0.1:9000", payment_secret_file{}, web_dir{}, invoice_cron = "30 2 * * *";
  int pickup_seconds = 1800;
  std::uint32_t requests_per_second = 50;
  password_options passwords{};
  http_client http{};
};

/// Each source file adds its share of the application to this.
struct backend {
  std::vector<application_part> parts{};
  std::vector<call_policy> policies{};
  std::vector<workflow_kind> workflows{};
  std::vector<http_offer> customer_routes{};  ///< These have a rate limit. Anonymous callers share one.
  std::vector<http_offer> staff_routes{};
};
void add_customers(backend& app, const settings& config);
void add_orders(backend& app, const settings& config);
void add_dispatch(backend& app, const settings& config);
void add_invoices(backend& app, const settings& config);

later<string> authenticate(const services& names, const http_request& request);
inline bool is_staff(const string& identity) { return identity.starts_with("staff:"); }

/// The options of the application refer to `config`.
application fleet_application(settings& config);

}  // namespace fleet

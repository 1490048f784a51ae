// SPDX-License-Identifier: BSD-3-Clause
#include "fleet.hpp"

namespace fleet {
namespace {

std::vector<application_part> parts_of(const settings& config) {
  const call_policy per_customer{"customers",
                                 {.rate = {.calls = config.requests_per_second, .per_caller = true}}};
  backend app{.policies = {per_customer}};
  for (const auto add : {add_customers, add_orders, add_dispatch, add_invoices}) add(app, config);
  std::vector<http_offer> routes{rest::files("/", config.web_dir)};
  for (const auto& route : app.customer_routes) routes.push_back(route.with_policy(per_customer));
  for (const auto& route : app.staff_routes)
    routes.push_back(route.allow_if([](const rest::request& call) { return is_staff(call.identity); }));
  app.parts.insert(app.parts.begin(), call_policies(app.policies));
  app.parts.push_back(durable_workflows(app.workflows));
  app.parts.push_back(http_front(routes, {.authenticate = authenticate}));
  return app.parts;
}

}  // namespace

application fleet_application(settings& config) {
  return {.name = "fleet",
          .options =
              {bind_option("partner-url", config.partner_url, "the server for payments, tokens and traffic"),
               bind_option("payment-secret-file", config.payment_secret_file, "the key for payments"),
               bind_option("web-dir", config.web_dir, "a directory of static files"),
               bind_option("invoice-cron", config.invoice_cron, "when the invoices are written"),
               bind_option("pickup-seconds", config.pickup_seconds, "how long an order waits for its pickup"),
               bind_option("requests-per-second", config.requests_per_second, "the limit of a customer")},
          .parts = parts_from_options([&config] { return parts_of(config); }),
          .version = "1.0.0"};
}

}  // namespace fleet

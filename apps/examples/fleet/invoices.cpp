// SPDX-License-Identifier: BSD-3-Clause
// Each night, every customer gets an invoice for the orders of the last 24 hours.
#include "fleet.hpp"

namespace fleet {
namespace {

caf::behavior invoicing(keyed_actor<invoice>* self) {
  return handlers(self, [self](const invoice& written) { self->kept() = written; });
}

later<invoice> add_up(const services& names, const key_query<order>& query, const invoice& earlier = {}) {
  return find_keys(names, "order", query).then([=](const scan_page<order>& page) -> later<invoice> {
    auto sum = earlier;
    for (const auto& [id, placed] : page.entries)
      if (placed.status != order_status::failed) sum = {sum.orders + 1, sum.cents + placed.cents};
    if (page.next.empty()) return sum;
    return add_up(names, query.after(page.next), sum);
  });
}

later<done> write_invoice(const services& names, const string& customer, unix_time until) {
  const auto query =
      key_query<order>{}.where(&order::customer, customer).at_least(&order::created, until - 24h);
  const auto stored =
      names.keyed("invoice")[customer + '/' + from_json<string>(as_json(until)).substr(0, 10)];
  return add_up(names, query.below(&order::created, until)).then([=](const invoice& sum) {
    return ask(stored, 8s, sum);
  });
}

/// Handles one page of customers, and then starts again with an empty journal.
void run_invoices(workflow& flow, const invoice_run& run) {
  flow.parallel_for(run.customers, 8, [&](const string& customer) {
    return step_task("invoice", std::bind_front(write_invoice, flow.names(), customer, run.until));
  });
  if (!run.customers.empty() && run.next.empty()) return;
  const auto following = flow.step("list customers", [&] {
    return scan_keys<account>(flow.names(), "account", {.after = run.next})
        .then([run](const scan_page<account>& page) {
          invoice_run listed{run.until, {}, page.next};
          for (const auto& entry : page.entries) listed.customers.push_back(entry.key);
          return listed;
        });
  });
  if (!following.customers.empty() || !following.next.empty()) flow.restart_with(following);
}

}  // namespace

void add_invoices(backend& app, const settings& config) {
  const auto first_run = [](std::chrono::sys_seconds time) { return invoice_run{time}; };
  app.parts.push_back(keyed_service("invoice", invoicing));
  // In UTC, the runs are always 24 hours apart. None may be skipped, or its orders would have no invoice.
  const schedule nightly{"invoices",
                         config.invoice_cron,
                         "UTC",
                         scheduled_workflow(first_run),
                         {.missed = missed_runs::run_all, .overlap = overlapping_runs::wait}};
  app.parts.push_back(schedules({nightly}));
  app.workflows.push_back(workflow_for<invoice_run>(run_invoices));
  app.staff_routes.emplace_back(rest::scan<invoice>("GET /export/invoices", "invoice"));
}

}  // namespace fleet

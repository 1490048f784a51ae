// SPDX-License-Identifier: BSD-3-Clause
// Orders, with their history, photos and live updates.
#include "fleet.hpp"

namespace fleet {
namespace {

caf::behavior ordering(keyed_actor<order>* self, int pickup_seconds, const services& names) {
  const auto record = [self](const order_event& event) {
    auto& kept = self->kept();
    const unix_time now{std::chrono::milliseconds{unix_ms()}};
    if (kept.history.empty()) kept.created = now;
    kept.status = event.status;
    kept.history.push_back({event.status, event.by.substr(0, 100), now});
    self->publish_when_saved("order/" + kept.customer + '/' + kept.id, kept);
  };
  return handlers(
      self, record,
      [=](const create_order& request) -> later<order> {
        if (request.cents <= 0 || self->key().size() > 100 || request.address.size() > 1000)
          return refuse(400, "expected a positive price, a short ID and a short address");
        if (self->kept().id.empty()) {
          self->kept() = {self->key(), request.customer, request.address, request.cents};
          record({order_status::created, request.customer});
          const dispatch task{self->key(), request.cents, pickup_seconds};
          workflow_client{names}.start_when_saved(self, "order-" + self->key(), task);
        }
        if (self->kept().customer != request.customer) return refuse(409, "this order ID is taken");
        return self->kept();
      },
      [self](const read_order& request) -> later<order> {
        const bool is_allowed = request.customer == self->kept().customer || is_staff(request.customer);
        if (self->kept().id.empty() || !is_allowed) return refuse(404, "there is no such order");
        return self->kept();
      });
}

later<bool> may_read_order(const rest::request& call) {
  const auto found = ask(call.names.keyed("order")[call.key], 8s, read_order{call.identity});
  return found.reads_only().then([](const order&) { return true; });
}

later<order_page> find_orders(const order_search& search, const rest::request& call) {
  auto query =
      key_query<order>{}.order_by(&order::created).descending().limit(search.limit).after(search.after);
  if (!is_staff(call.identity)) query = query.where(&order::customer, call.identity);
  if (search.status) query = query.where(&order::status, *search.status);
  if (!search.day.empty()) {
    const auto midnight = from_json<unix_time>({search.day + "T00:00:00Z"});
    query = query.at_least(&order::created, midnight).below(&order::created, midnight + 24h);
  }
  return find_keys(call.names, "order", query).then([](const scan_page<order>& page) {
    order_page found{.next = page.next};
    for (const auto& entry : page.entries) found.orders.push_back(entry.state);
    return found;
  });
}

}  // namespace

void add_orders(backend& app, const settings& config) {
  const keyed_options options{.indexes = {index_by(&order::created),
                                          index_by(&order::customer, &order::created),
                                          index_by(&order::status, &order::created),
                                          index_by(&order::customer, &order::status, &order::created)}};
  app.parts.insert(app.parts.end(),
                   {topics(), keyed_service("order", ordering, options, config.pickup_seconds)});
  const auto estimate_arrival = [config] {
    const auto report = config.http.send_for<traffic>({.url = config.partner_url + "/traffic"});
    return request_tracing::in_span("traffic", report).then([](traffic jam) { return jam.minutes; });
  };
  app.customer_routes.insert(
      app.customer_routes.end(),
      {rest::keyed<create_order>("PUT /orders/{key}", "order").identity_in("customer").status(201),
       rest::keyed<read_order>("GET /orders/{key}", "order").identity_in("customer"),
       rest::route("GET /orders", find_orders),
       rest::route("GET /orders/{key}/eta", estimate_arrival).allow_if(may_read_order),
       rest::events<order>("GET /orders/{key}/events", "order/{identity}/{key}"),
       rest::file("GET /orders/{key}/{name}", "order").allow_if(may_read_order)});
  app.staff_routes.emplace_back(rest::file("PUT /orders/{key}/{name}", "order").allow_if(may_read_order));
  app.staff_routes.emplace_back(rest::scan<order>("GET /export/orders", "order"));
}

}  // namespace fleet

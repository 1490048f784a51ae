// SPDX-License-Identifier: BSD-3-Clause
// Vehicles, and the workflow that takes an order from its payment to its delivery.
#include <csignal>
#include <fstream>

#include "fleet.hpp"

namespace fleet {
namespace {

const call_policy payments{"payments", {.concurrency = {.calls = 5}, .scope = policy_scope::cluster}};

caf::behavior driving(keyed_actor<vehicle>* self) {
  return handlers(
      self,
      [self](const reading& report) {
        self->kept().last = report;
        self->items<reading>("readings", {.age_max = 24h}).append(report);
      },
      [self](const reserve_vehicle& request) {
        if (self->kept().order.empty()) self->kept().order = request.order;
        return self->kept().order == request.order;
      },
      [self](const release_vehicle& request) {
        if (self->kept().order == request.order) self->kept().order.clear();
      });
}

later<std::vector<stored_item<reading>>> latest_readings(const rest::request& call) {
  return read_items<reading>(call.names, "vehicle", call.key, "readings", {.descending = true})
      .then([](const item_page<reading>& page) { return page.items; });
}

/// This stands for a native library that can crash, so it runs in a process of its own.
caf::behavior planning(service_actor* self) {
  return handlers(self, [](const plan_route& request) {
    if (request.stops < 0) std::raise(SIGSEGV);
    return 1200 * std::min(request.stops, 1000);
  });
}

later<int> plan(const plan_route& request, const rest::request& call) {
  return ask(call.names.router("planner"), 8s, request).otherwise([](const caf::error& error) {
    return outcome_of(error) == request_outcome::unknown ? refuse(422, "the route library has failed")
                                                         : error;
  });
}

/// Yields a random one of the charged vehicles without an order, so that concurrent orders rarely collide.
later<string> find_free_vehicle(const services& names) {
  const auto battery = field_of(&vehicle::last, &reading::battery);
  return find_keys(names, "vehicle", key_query<vehicle>{}.where(&vehicle::order, "").at_least(battery, 20))
      .then([](const scan_page<vehicle>& page) {
        return page.entries.empty() ? string{} : page.entries[random_source{}() % page.entries.size()].key;
      });
}

/// A step that fails is retried, so a declined card (status 402) is a result instead of an error.
bool pay(workflow& flow, const settings& config, const string& path, const dispatch& task) {
  const auto call = [&] {
    string secret;
    std::getline(std::ifstream{config.payment_secret_file}, secret);
    const outgoing_request request{.method = "POST",
                                   .url = config.partner_url + '/' + path,
                                   .body = http_client::json_body(as_json(task)),
                                   .headers = {{"Authorization", "Bearer " + secret}},
                                   .idempotency_key = flow.idempotency_key(),
                                   .accepts_any_status = true};
    return config.http.send(request).then([](const incoming_response& response) -> later<bool> {
      if (response.status == 200 || response.status == 402) return response.status == 200;
      return caf::make_error(caf::sec::runtime_error, "status " + std::to_string(response.status));
    });
  };
  return flow.step(path, call, {.policy = payments});
}

void run_dispatch(const settings& config, workflow& flow, const dispatch& task) {
  const auto note = [&](order_status status, const string& by = "dispatch") {
    flow.call(flow.keyed("order")[task.order], order_event{status, by});
  };
  flow.on_failure([&] { note(order_status::failed); });
  string van;
  for (int round = 0;; ++round) {
    van = flow.step("find vehicle", [&] { return find_free_vehicle(flow.names()); });
    if (!van.empty() && flow.call(flow.keyed("vehicle")[van], reserve_vehicle{task.order})) break;
    if (round == 10) throw workflow_failed{"no vehicle is free"};
    if (van.empty()) flow.sleep(30s);
  }
  const auto release = [&] { flow.call(flow.keyed("vehicle")[van], release_vehicle{task.order}); };
  flow.on_failure(release);
  note(order_status::assigned);

  // Even a failed charge may have gone through.
  flow.on_failure([&] { pay(flow, config, "refunds", task); });
  if (!pay(flow, config, "charges", task)) throw workflow_failed{"the card was declined"};
  note(order_status::paid);

  const auto pickup = flow.wait_for<picked_up>(std::chrono::seconds{task.pickup_seconds});
  if (!pickup) throw workflow_failed{"nobody has picked the order up"};
  note(order_status::picked_up, pickup->driver);
  note(order_status::delivered, flow.wait_for<delivered>().driver);
  release();
}

}  // namespace

void add_dispatch(backend& app, const settings& config) {
  const auto free_and_charged = index_by(&vehicle::order, field_of(&vehicle::last, &reading::battery));
  app.parts.insert(app.parts.end(), {keyed_service("vehicle", driving, {.indexes = {free_and_charged}}),
                                     isolated_service("planner", planning)});
  app.policies.push_back(payments);
  app.workflows.push_back(
      workflow_for<dispatch, picked_up, delivered>(std::bind_front(run_dispatch, config)));
  app.staff_routes.insert(
      app.staff_routes.end(),
      {rest::keyed<reading>("POST /vehicles/{key}/readings", "vehicle"),
       rest::route("GET /vehicles/{key}/readings", latest_readings),
       rest::signal_workflow<dispatch, picked_up>("POST /orders/{key}/pickup", "order-{key}"),
       rest::signal_workflow<dispatch, delivered>("POST /orders/{key}/delivery", "order-{key}"),
       rest::route("POST /routes", plan), rest::scan<vehicle>("GET /export/vehicles", "vehicle")});
}

}  // namespace fleet

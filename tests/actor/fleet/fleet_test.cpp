// SPDX-License-Identifier: BSD-3-Clause
// Goal: in the fleet example, orders, vehicles, payments and invoices agree, also under faults.
// Method: the unchanged application runs in a simulated cluster, with a fake payment service.
#include "fleet/fleet.hpp"

#include <gmock/gmock.h>

#include "bulwark/testkit/test_cluster.hpp"
#include "tier.hpp"

namespace fleet {
namespace {

using namespace bulwark::testkit;

struct company {
  company() {
    for (const string name : {"ada", "staff:bo"})
      tell("session", rest::token_digest(name), open_session{name});
    tell("account", "ada", open_account{"ada@example.org"});
  }

  template <class Message>
  answer_to<Message> tell(const string& service, const string& key, const Message& message) {
    return cluster.await_with_retries(
        [&](const services& names) { return ask(names.keyed(service)[key], 5s, message); });
  }

  template <class State>
  std::vector<scan_entry<State>> all(const string& service) {
    return cluster.await_with_retries([&](const services& names) { return scan_keys<State>(names, service); })
        .entries;
  }

  /// Repeats a request until its outcome is known, and returns its status.
  unsigned send(const string& method, const string& target, const string& user, const string& body) {
    const http_request request{method, target, body, target, {{"Authorization", "Bearer " + user}}};
    for (int attempt = 0; attempt < 50; ++attempt) {
      const auto node = cluster.any_live_node();
      const auto answer = node.try_await(node.http(request));
      if (answer && answer->status != 0 && answer->status < 500) return answer->status;
      cluster.advance(500ms);
    }
    return 0;
  }

  later<incoming_response> take_payment(const outgoing_request& request) {
    running_max = std::max(running_max, ++running);
    payments[request.url.substr(request.url.rfind('/') + 1)].insert(request.idempotency_key);
    const bool is_declined = request.url.ends_with("charges") && request.body.find(":666,") != string::npos;
    return wait_for(1s).then([this, is_declined] {
      --running;
      return incoming_response{is_declined ? 402u : 200u};
    });
  }

  std::map<string, std::set<string>> payments;
  int running = 0, running_max = 0;
  settings config{.invoice_cron = "* * * * *",
                  .pickup_seconds = 20,
                  .passwords = {.memory_bytes = 8 << 10, .passes = 1},
                  .http = http_client::fake(std::bind_front(&company::take_payment, this))};
  test_cluster cluster{3, fleet_application(config)};
};

TEST(fleet_example, five_payments_run_at_once_and_missed_pickups_are_refunded) {
  company world;
  for (int number = 0; number < 8; ++number)
    world.tell("vehicle", std::to_string(number), reading{.battery = 90});
  for (int number = 0; number < 8; ++number)
    EXPECT_EQ(world.send("PUT", "/orders/" + std::to_string(number), "ada", R"({"cents": 500})"), 201u);
  EXPECT_EQ(world.send("POST", "/orders/0/pickup", "ada", "{}"), 403u);
  EXPECT_EQ(world.send("POST", "/orders/0/pickup", "staff:bo", "{}"), 200u);
  world.cluster.advance(65s);
  EXPECT_EQ(world.running_max, 5);
  EXPECT_EQ(world.payments["charges"].size(), 8u);
  EXPECT_EQ(world.payments["refunds"].size(), 7u);
  EXPECT_EQ(world.all<invoice>("invoice").at(0).state.cents, 500);
}

TEST(fleet_example, a_declined_card_fails_its_order_at_once) {
  company world;
  world.tell("vehicle", "a", reading{.battery = 90});
  EXPECT_EQ(world.send("PUT", "/orders/o", "ada", R"({"cents": 666})"), 201u);
  world.cluster.advance(10s);
  EXPECT_EQ(world.all<order>("order").at(0).state.status, order_status::failed);
  EXPECT_EQ(world.all<vehicle>("vehicle").at(0).state.order, "");
}

TEST(fleet_faults, orders_vehicles_and_payments_agree) {
  explore({.seeds = bulwark::test::sized(2u, 20u)}, [] {
    company world;
    for (const string van : {"a", "b"}) world.tell("vehicle", van, reading{.battery = 90});
    world.cluster.under_faults([&] {
      for (const string id : {"kept", "missed"})
        EXPECT_EQ(world.send("PUT", "/orders/" + id, "ada", R"({"cents": 500})"), 201u);
      for (const string step : {"pickup", "delivery"})
        EXPECT_EQ(world.send("POST", "/orders/kept/" + step, "staff:bo", "{}"), 200u);
    });
    world.cluster.advance(100s);
    const auto orders = world.all<order>("order");
    EXPECT_EQ(orders.at(1).state.status, order_status::failed);
    // If the faults have delayed the pickup for too long, that order has failed as well.
    const bool was_delivered = orders.at(0).state.status == order_status::delivered;
    EXPECT_EQ(world.payments["charges"].size(), 2u);
    EXPECT_EQ(world.payments["refunds"].size(), was_delivered ? 1u : 2u);
    for (const auto& van : world.all<vehicle>("vehicle")) EXPECT_EQ(van.state.order, "");
  });
}

}  // namespace
}  // namespace fleet

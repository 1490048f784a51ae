// SPDX-License-Identifier: BSD-3-Clause
// The code of docs/workflows.md that is in no example.
#include "bulwark/parts/durable_workflows.hpp"

namespace travel {
struct journey {
  std::string city{};
  std::vector<std::string> guests{};
};
struct approved {};
struct rejected {};
struct hotel_booking {
  using answer = std::string;
  std::string city{};
};
struct subscription {
  int month = 0;
};
}  // namespace travel
BULWARK_MESSAGES(travel, 1000, journey, hotel_booking, subscription, approved, rejected)

using namespace bulwark;
using namespace travel;
using namespace std::chrono_literals;

int book_flight(const journey& trip);
void cancel_flight(const journey& trip);
void check_visa(const journey& trip);
void invite(const std::string& guest);
void send_bill(const subscription& plan);

void book(workflow& flow, const journey& trip) {
  if (flow.has_change("visa-check")) flow.step("visa", [&] { check_visa(trip); });
  const auto [flight, hotel] =
      flow.parallel(step_task("flight", [&] { return book_flight(trip); }).undone_by([&] {
        flow.step("cancel", [&] { cancel_flight(trip); });
      }),
                    child_task(hotel_booking{trip.city}));
  const auto event = flow.first_of(on_signal<approved>(), on_signal<rejected>(), on_timer(48h));
  if (!std::holds_alternative<approved>(event)) throw workflow_failed{"not approved"};
  flow.parallel_for(trip.guests, 8, [&](const std::string& guest) {
    return step_task("invite", [guest] { invite(guest); });
  });
}

void bill_monthly(workflow& flow, subscription plan) {
  for (;; ++plan.month) {
    if (flow.should_restart()) flow.restart_with(plan);
    flow.step("bill", [&] { send_bill(plan); });
    flow.sleep(30 * 24h);
  }
}

application_part travel_workflows() {
  return durable_workflows(
      {workflow_for<journey, approved, rejected>(book), workflow_for<subscription>(bill_monthly)});
}

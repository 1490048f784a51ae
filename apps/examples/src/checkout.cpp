// SPDX-License-Identifier: BSD-3-Clause
// A checkout that survives crashes, and undoes its steps if it fails. docs/tutorial.md runs it in step 9.
#include <iostream>

#include "bulwark/parts.hpp"
#include "bulwark/parts/durable_workflows.hpp"

namespace store {
struct shelf {
  std::int64_t pieces = 10;
};
struct reserve {
  using answer = shelf;
  std::uint32_t pieces = 0;
};
struct release {
  std::uint32_t pieces = 0;
};
struct receipt {
  std::string payment{}, parcel{};
};
struct order {
  using answer = receipt;
  std::string item{};
  std::uint32_t pieces = 1;
};
struct confirmed {};
}  // namespace store
BULWARK_MESSAGES(store, 1000, shelf, reserve, release, receipt, order, confirmed)

using namespace bulwark;
using namespace store;
using namespace std::chrono_literals;

caf::behavior stocking(keyed_actor<shelf>* self) {
  return handlers(
      self,
      [self](const reserve& request) -> later<shelf> {
        if (request.pieces > self->kept().pieces)
          return caf::make_error(caf::sec::invalid_argument, "out of stock");
        self->kept().pieces -= request.pieces;
        return self->kept();
      },
      [self](const release& request) { self->kept().pieces += request.pieces; });
}

// These three stand for calls to a payment provider and a carrier.

std::string charge_card(const order& placed, const std::string& idempotency_key) {
  std::cout << "charging for " << placed.pieces << " pieces" << std::endl;
  return "payment " + idempotency_key;
}

void refund(const std::string& payment) { std::cout << "refunding " << payment << std::endl; }

receipt ship(const order& placed, const std::string& payment) {
  return {payment, "a parcel of " + placed.item};
}

receipt checkout(workflow& flow, const order& placed) {
  const auto stock = flow.keyed("stock");
  flow.call(stock[placed.item], reserve{placed.pieces});
  flow.on_failure([&] { flow.call(stock[placed.item], release{placed.pieces}); });
  const auto payment = flow.step("charge", [&] { return charge_card(placed, flow.idempotency_key()); });
  flow.on_failure([&] { flow.step("refund", [&] { refund(payment); }); });
  if (!flow.wait_for<confirmed>(24h)) throw workflow_failed{"not confirmed"};
  return flow.step("ship", [&] { return ship(placed, payment); });
}

int main(int argc, char** argv) {
  return run_program(
      argc, argv,
      {.name = "checkout",
       .parts = {keyed_service("stock", stocking), transactions(),
                 durable_workflows({workflow_for<order, confirmed>(checkout)}),
                 http_front({offer_workflow<order, confirmed>(), offer_keyed<reserve>("stock")})}});
}

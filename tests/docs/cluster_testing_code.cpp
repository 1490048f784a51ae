// SPDX-License-Identifier: BSD-3-Clause
// This file only compiles the code of docs/cluster-testing.md; see code_is_compiled.
#include "bulwark/testkit/test_cluster.hpp"

using namespace bulwark;
using namespace bulwark::testkit;

namespace v1 {
struct add {
  using answer = int;
  int amount = 0;
};
application shop_application();
}  // namespace v1
BULWARK_MESSAGES(v1, 1000, add)

namespace v2 {
application shop_application();
}

using namespace v1;

void place_orders(test_cluster& cluster);
int pieces_sold(test_cluster& cluster);
int pieces_paid(test_cluster& cluster);

struct counter {
  int total = 0;
  int apply(const add& request) { return total += request.amount; }
  bool operator==(const counter&) const = default;
};

void checks() {
  test_cluster cluster{3, v1::shop_application(), {.release = "v1"}};
  cluster.rolling_upgrade(v2::shop_application(), "v2");

  cluster.crash("n2/app/pricer");
  cluster.kill(2);
  EXPECT_THAT(cluster, EventuallySees(InOrder(Restarted("n2/app/pricer"), NodeDown(2))));

  history<counter> calls;
  for (int amount = 1; amount <= 20; ++amount) {
    calls.record(add{amount},
                 cluster.start(cluster.any_live_node().services().keyed("counter")["a"], add{amount}));
    cluster.wait_for_calls(2);
  }
  cluster.wait_for_calls();
  EXPECT_TRUE(calls.is_linearizable());
}

void exploration() {
  explore({.seeds = 200}, [] {
    test_cluster cluster{3, shop_application()};
    cluster.under_faults([&] { place_orders(cluster); });
    EXPECT_EQ(pieces_sold(cluster), pieces_paid(cluster));
  });
}

// SPDX-License-Identifier: BSD-3-Clause
// The code of docs/logins.md and client.md, and that about coroutines in asking.md.
#include <iostream>

#include "bulwark/bulwark.hpp"
#include "bulwark/client.hpp"

namespace depot {
struct new_order {
  using answer = int;
  int pieces = 0;
};
struct stock {
  using answer = int;
};
struct memberships {
  std::vector<std::string> groups{};
};
}  // namespace depot
BULWARK_MESSAGES(depot, 1000, new_order, stock, memberships)

using namespace bulwark;
using namespace depot;
using namespace std::chrono_literals;

application with_logins(const std::vector<http_offer>& routes) {
  return {.parts = {identity_providers({{.issuer = "https://login.example/realms/shop", .audience = "shop"}}),
                    http_front(routes, {.authenticate = jwt_bearer})}};
}

later<bool> is_admin(const rest::request& call) {
  return verify_jwt(call.names, call.headers.bearer_token()).then([](const jwt_claims& claims) {
    return std::ranges::count(claims.as<memberships>().groups, "admin") > 0;
  });
}

void place_order(const std::string& token) {
  const cluster_client shop{{.urls = {"http://10.0.0.1:8200", "http://10.0.0.2:8200"}, .token = token}};
  try {
    const int id = shop.call("POST /orders", new_order{.pieces = 2});
    std::cout << "order " << id << '\n';
  } catch (const call_failed& failure) {
    std::cerr << failure.what() << " (" << to_string(failure.outcome) << ")\n";
  }
}

#if BULWARK_HAS_COROUTINES
caf::behavior ordering(service_actor* self, const caf::actor& shelves, const caf::actor& orders) {
  return handlers(self, [=](depot::new_order request) -> later<int> {
    const int pieces = co_await ask(shelves, 1s, depot::stock{}).reads_only().retry();
    if (pieces < request.pieces) co_return refuse(409, "the stock is too low");
    co_return co_await ask(orders, 5s, request);
  });
}
#endif

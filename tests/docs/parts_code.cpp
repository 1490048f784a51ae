// SPDX-License-Identifier: BSD-3-Clause
// The code of docs/asking.md, jobs.md, keyed.md and of the parts in other pages; code_is_compiled looks for
// it.
#include <gmock/gmock.h>

#include "bulwark/consensus/cluster_node.hpp"
#include "bulwark/consensus/node_in_memory.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "bulwark/parts.hpp"
#include "bulwark/testkit/observed_tree.hpp"
#include "bulwark/testkit/started.hpp"

namespace depot {
struct item {
  std::string name{};
  int pieces = 1;
};
BULWARK_FIELDS(item)

struct reserve {
  using answer = bool;
  std::vector<item> items{};
};
struct stock {
  using answer = int;
  std::string name{};
};
}  // namespace depot
BULWARK_MESSAGES(depot, 1000, reserve, stock, std::vector<item>)

namespace post {
struct parcel {
  using answer = std::string;
  std::string order{};
};
}  // namespace post
BULWARK_MESSAGES(post, 1100, parcel)

namespace carts {
struct cart {
  int pieces = 0;
};
struct add {
  int pieces = 1;
};
}  // namespace carts
BULWARK_MESSAGES(carts, 1200, cart, add)

namespace parts_code {

using namespace bulwark;
using namespace bulwark::testkit;
using namespace std::chrono_literals;

caf::behavior reserving(service_actor* self, const caf::actor& shelves, const caf::actor& orders) {
  return handlers(self, [=](const depot::reserve& request) {
    std::vector<later<int>> lookups;
    // NOLINTBEGIN(performance-inefficient-vector-operation)
    for (const auto& item : request.items)
      lookups.push_back(ask(shelves, 1s, depot::stock{item.name}).reads_only().retry());
    // NOLINTEND(performance-inefficient-vector-operation)
    return when_all(lookups)
        .then([=](const std::vector<int>& counts) -> later<bool> {
          if (std::ranges::count(counts, 0) > 0) return false;
          return ask(orders, 5s, request);
        })
        .within(8s);
  });
}

caf::behavior rejecting(service_actor* self) {
  return handlers(self, [](const depot::stock& request) -> later<int> {
    if (request.name.empty())
      return caf::make_error(caf::sec::invalid_argument, std::string{"the name is empty"});
    return 12;
  });
}

std::vector<http_route> stock_routes(const services& names) {
  const auto get_stock = [names](const http_call& request) {
    return ask(names.router("depot"), 5s, depot::stock{request.key}).then([](int count) {
      return as_json(count);
    });
  };
  return {{.method = "GET", .path = "/stock/{key}", .answer_schema = json_schema<int>(), .call = get_stock}};
}

std::string ship(const post::parcel&);

application_part shipping() {
  return durable_jobs({worker_for<post::parcel>(ship, {.workers = 8, .tries = 5, .time_limit = 30s})});
}

auto submitting(const services& names, std::chrono::system_clock::time_point midnight) {
  const job_queue jobs{names};
  return when_all(jobs.submit("o-17", post::parcel{"o-17"}, {.priority = 5}),
                  jobs.submit("o-18", post::parcel{"o-18"}, {.after = 10min}),
                  jobs.submit("nightly", post::parcel{"all"}, {.at = midnight, .every = 24h}));
}

caf::behavior shopping(keyed_actor<carts::cart>* self) {
  return handlers(
      self,
      [self](const carts::add& request) {
        self->remind("abandoned", 24h);
        return self->kept().pieces += request.pieces;
      },
      [self](const reminder&) { self->kept() = {}; });
}

void in_virtual_time() {
  deterministic_system world{consensus::add_cluster_messages};
  consensus::node_in_memory node{world.system(), {durable_jobs({worker_for<post::parcel>(ship)})}};
  observed_tree tree{world, node.tree()};
  const job_queue jobs{node.names()};
  started(world.system(), jobs.submit("o-17", post::parcel{}, {.after = 1min}));
  const auto result = started(world.system(), jobs.result<post::parcel>("o-17", 2min));
  tree.advance(2min);
  EXPECT_TRUE(result->value);
}

int cents_each = 25;
const metric_counter sold{"shop_sold_total", "Pieces that were sold."};

caf::behavior pricing(service_actor* self, int cents) {
  log_info("a piece costs " + std::to_string(cents));
  return handlers(self, [cents](int pieces) {
    sold.add(pieces);
    return pieces * cents;
  });
}

int main(int argc, char** argv) {
  return run_program(argc, argv,
                     {.name = "shop",
                      .options = {bind_option("cents-each", cents_each, "the price of a piece")},
                      .parts = {service("pricer", pricing, std::ref(cents_each))}});
}

}  // namespace parts_code

// SPDX-License-Identifier: BSD-3-Clause
// The code of README.md and of the pages on the library, within what it takes to compile it; see
// code_is_compiled. None of it is run: the programs in apps/examples are.
#include <caf/all.hpp>
#include <chrono>
#include <cstdint>
#include <string>
#include <system_error>
#include <vector>

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/actors/router.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/consensus/cluster_node.hpp"
#include "bulwark/consensus/group_host.hpp"
#include "bulwark/consensus/replicated.hpp"
#include "bulwark/program.hpp"
#include "bulwark/supervision/actor_child.hpp"
#include "bulwark/supervision/distributed_child.hpp"
#include "bulwark/supervision/failure_rules.hpp"
#include "bulwark/supervision/routed_child.hpp"
#include "bulwark/supervision/sized_pool.hpp"
#include "bulwark/supervision/supervisor.hpp"

using namespace bulwark;
using namespace std::chrono_literals;

namespace scheduling {

caf::behavior booking(service_actor*, const std::string& file) {
  return {[file](int) { return file; }};
}
child declared() {
  auto ledger = actor_child("ledger", {.blocking = true}, booking, "ledger.db");
  ledger.spec.progress_limit = 2s;
  return ledger;
}

}  // namespace scheduling

namespace states {

using namespace bulwark::consensus;

struct accounts {
  using commands = message_list<std::int64_t>;
  using queries = message_list<>;
  std::int64_t apply(std::int64_t amount) { return total += amount; }
  std::int64_t total = 0;
};
BULWARK_FIELDS(accounts)

void groups(caf::actor_system& system, const peer_address& n2, const peer_address& n3) {
  group_host host{
      system, {.self = 1, .listen = {"127.0.0.1", 7001}, .peers = {{2, n2}, {3, n3}}, .directory = "data"}};
  replicated<accounts> accounts_a{host, "accounts a"};
  replicated<accounts> accounts_b{host, "accounts b"};
}

void library(caf::actor_system& system, const caf::actor& my_actor) {
  cluster_node node{
      system,
      {.self = 2, .listen = {"127.0.0.1", 7002}, .peers = {{1, {"127.0.0.1", 7001}}}, .directory = "n2"}};
  node.services().publish("inventory", my_actor);
  const auto inventory = node.services().whereis("inventory");
  node.services().router("pricer", {.policy = {routing_kind::p2c}});
}

}  // namespace states

namespace versions {

struct place {
  std::string id;
  std::uint32_t pieces = 0;
  std::string note;
};

}  // namespace versions
BULWARK_MESSAGES(versions, 1300, place)

namespace across_nodes {

using inventory_actor = caf::typed_actor<caf::result<int>(int)>;

caf::behavior pricing(service_actor*, int cents_each) {
  return {[=](int pieces) { return pieces * cents_each; }};
}
caf::behavior selling(service_actor*, const services&) {
  return {[](int pieces) { return pieces; }};
}
struct ledger {
  using commands = consensus::message_list<std::int64_t>;
  using queries = consensus::message_list<>;
  std::int64_t apply(std::int64_t cents) { return total += cents; }
  std::int64_t total = 0;
};
BULWARK_FIELDS(ledger)

std::vector<child> counters(const services& names) {
  const auto number = std::to_string(names.node());
  return {published(names, "pricer/" + number, actor_child("pricer", pricing, 25)),
          published(names, "till/" + number, actor_child("till", selling, names))};
}
int main(int argc, char** argv) {
  return run_program(argc, argv,
                     {.name = "shop",
                      .children = counters,
                      .states = {consensus::replicate<ledger>("ledger")},
                      .configure = [](auto&) {}});
}

void use(const caf::actor& my_actor, caf::event_based_actor* self, int order) {
  node_config config;
  consensus::add_cluster_messages(config);
  caf::actor_system system{config};
  consensus::cluster_node node{system,
                               {.self = 2,
                                .listen = {"127.0.0.1", 7002},
                                .peers = {{1, {"127.0.0.1", 7001}}},
                                .roles = {"worker"},
                                .directory = "n2"}};
  const auto& names = node.services();

  names.publish("inventory", my_actor);
  const auto inventory = names.whereis("inventory");
  self->request(*inventory, 1s, order).then([](int) {});
  names.whereis_typed<inventory_actor>("inventory");
  names.watch("inventory", self);
  names.router("pricer", {.policy = {routing_kind::p2c_ewma}});
  names.withdraw("inventory");
}

child ledger_child(const permit_ptr&);

void on_one_node(consensus::cluster_node_options& options) {
  distributed_child_options ledger;
  ledger.name = "ledger";
  ledger.role = "worker";
  ledger.make = [](const permit_ptr& permit) { return ledger_child(permit); };
  options.children = [=](const services& names) { return std::vector{distributed_child(names, ledger)}; };
}

}  // namespace across_nodes

namespace supervision {

using my_error = caf::pec;

void rules(child_spec& spec) {
  spec.rules = {
      rule_for_exception<std::system_error>(directive::stop),
      rule_for_error(caf::sec::bad_function_call, directive::resume),
      rule_for_category<my_error>(directive::escalate),
  };
}

}  // namespace supervision

namespace routing {

child pricer(std::string id);

void workers(caf::actor_system& system, supervisor_options& tree, int order) {
  router_options options;
  options.policy = {routing_kind::p2c};
  options.rules.bounds = {.per_worker = 50, .rule = when_full::block, .waiting_limit = 2s};
  const auto router = make_router(system, options);

  tree.children.push_back(routed_child(router, pricer("pricer1")));
  caf::anon_send(router, order);
  counts_of(router);
}

void pool(const caf::actor& router, supervisor_options& tree, const child& pricer) {
  sized_pool_options options;
  options.name = "prices";
  options.rules.size = {.min = 2, .max = 16};
  tree.children.push_back(sized_pool(router, pricer, options));
}

}  // namespace routing

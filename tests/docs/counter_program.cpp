// SPDX-License-Identifier: BSD-3-Clause
// The program of docs/library.md.
#include <bulwark/actors/error_names.hpp>
#include <bulwark/actors/node_config.hpp>
#include <bulwark/consensus/replicated.hpp>
#include <caf/all.hpp>
#include <iostream>

struct add {
  std::int64_t amount = 0;
};
struct read_total {};
BULWARK_OBJECT(add, BULWARK_FIELD(amount))
BULWARK_EMPTY_OBJECT(read_total)

struct counter {
  using commands = bulwark::consensus::message_list<add>;
  using queries = bulwark::consensus::message_list<read_total>;
  std::int64_t apply(const add& what) { return total += what.amount; }
  std::int64_t answer(const read_total&) const { return total; }
  std::int64_t total = 0;
};
BULWARK_OBJECT(counter, BULWARK_FIELD(total))

CAF_BEGIN_TYPE_ID_BLOCK(counting, caf::first_custom_type_id + 1000)
CAF_ADD_TYPE_ID(counting, (add))
CAF_ADD_TYPE_ID(counting, (read_total))
CAF_END_TYPE_ID_BLOCK(counting)

int main() {
  bulwark::node_config config;
  bulwark::consensus::add_replicated_messages(config);
  bulwark::add_messages<caf::id_block::counting>(config);
  caf::actor_system system{config};
  bulwark::consensus::replicated<counter> service{
      system,
      {.self = 1,
       .listen = {"127.0.0.1", 7001},
       .peers = {{2, {"127.0.0.1", 7002}}, {3, {"127.0.0.1", 7003}}},
       .directory = "n1"}};
  caf::scoped_actor self{system};
  self->request(service.ref(), std::chrono::seconds{10}, add{5})
      .receive([](std::int64_t total) { std::cout << total << "\n"; },
               [&](const caf::error& why) { std::cerr << bulwark::error_sentence(why) << "\n"; });
}

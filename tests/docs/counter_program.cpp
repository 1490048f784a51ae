// SPDX-License-Identifier: BSD-3-Clause
// The program of docs/library.md.
#include <bulwark/actors/declared_messages.hpp>
#include <bulwark/actors/error_names.hpp>
#include <bulwark/actors/node_config.hpp>
#include <bulwark/consensus/replicated.hpp>
#include <caf/all.hpp>
#include <iostream>

namespace counting {
struct add {
  std::int64_t amount = 0;
};
struct read_total {};

struct counter {
  using commands = bulwark::consensus::message_list<add>;
  using queries = bulwark::consensus::message_list<read_total>;
  std::int64_t apply(const add& command) { return total += command.amount; }
  std::int64_t answer(const read_total&) const { return total; }
  std::int64_t total = 0;
};
BULWARK_FIELDS(counter)  // The state is serialized, but it is not a message.
}  // namespace counting
BULWARK_MESSAGES(counting, 1000, add, read_total)

int main() {
  bulwark::node_config config;
  bulwark::consensus::add_replicated_messages(config);
  caf::actor_system system{config};
  bulwark::consensus::replicated<counting::counter> service{
      system,
      {.self = 1,
       .listen = {"127.0.0.1", 7001},
       .peers = {{2, {"127.0.0.1", 7002}}, {3, {"127.0.0.1", 7003}}},
       .directory = "n1"}};
  caf::scoped_actor self{system};
  self->request(service.ref(), std::chrono::seconds{10}, counting::add{5})
      .receive([](std::int64_t total) { std::cout << total << "\n"; },
               [&](const caf::error& error) { std::cerr << bulwark::error_sentence(error) << "\n"; });
}

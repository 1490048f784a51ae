// SPDX-License-Identifier: BSD-3-Clause
// A cluster whose nodes are a shop, as a whole program:
//
//     example_shop up --nodes 3      in one terminal; in another:
//     example_shop ask till 4        4 pieces, please
//     example_shop services          who serves what, and where
//     example_shop kill n1           and ask again
#include <caf/all.hpp>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/reply_promise.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/program.hpp"
#include "bulwark/supervision/actor_child.hpp"

namespace shop {

using namespace std::chrono_literals;

struct sale {
  std::int32_t cents = 0;
};

}  // namespace shop

BULWARK_MESSAGES(shop, 1000, sale)

namespace shop {

/// What all nodes keep in common, and no crash of a minority loses.
struct ledger {
  using commands = bulwark::consensus::message_list<sale>;
  using queries = bulwark::consensus::message_list<>;
  std::int64_t apply(const sale& one) { return total += one.cents; }
  std::int64_t total = 0;
};
BULWARK_FIELDS(ledger)

caf::behavior pricing(bulwark::service_actor*, std::int32_t cents_each) {
  return {[cents_each](std::int32_t pieces) { return pieces * cents_each; }};
}

/// Asks any pricer of the cluster, and writes the sale down.
caf::behavior selling(bulwark::service_actor* self, const bulwark::services& names) {
  const auto pricers = names.router("pricer").value();
  const auto book = names.whereis("ledger").value();
  return {[=](const std::string& text) {
    const std::int32_t pieces = std::stoi(text);  // what is no number is answered with the exception
    bulwark::reply_promise answer{self};
    const auto fail = [answer](const caf::error& why) mutable { answer.deliver(why); };
    self->request(pricers, 5s, pieces)
        .then(
            [=](std::int32_t cents) {
              const auto thank = [=](std::int64_t total) mutable {
                answer.deliver(std::to_string(cents) + " cents, please; " + std::to_string(total) +
                               " in all");
              };
              self->request(book, 5s, sale{cents}).then(thank, fail);
            },
            fail);
    return answer.later();
  }};
}

std::vector<bulwark::child> counters(const bulwark::services& names) {
  const auto number = std::to_string(names.node());
  return {published(names, "pricer/" + number, bulwark::actor_child("pricer", pricing, 25)),
          published(names, "till/" + number, bulwark::actor_child("till", selling, names))};
}

}  // namespace shop

int main(int argc, char** argv) {
  return bulwark::run_program(argc, argv,
                              {.name = "example_shop",
                               .children = shop::counters,
                               .states = {bulwark::consensus::replicate<shop::ledger>("ledger")}});
}

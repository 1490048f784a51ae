// SPDX-License-Identifier: BSD-3-Clause
// The nodes for the benchmarks of transactions and workflows.
#include <sstream>

#include "bulwark/parts.hpp"
#include "bulwark/parts/durable_workflows.hpp"

namespace bench {
struct account {
  std::int64_t cents = 10'000;
};
struct change {
  using answer = std::int64_t;
  std::int64_t cents = 0;
  bool needs_funds = false;
};
struct transfer {
  using answer = std::int64_t;
  std::string name{}, from{}, to{};
};
/// One of the six transactions of SmallBank (Alomari et al. 2008, with the payment that H-Store added).
struct smallbank {
  using answer = std::int64_t;
  std::string name{}, kind{}, customer{}, other{};
};
struct checkout {
  using answer = int;
  int amount = 0;
  bool sleeps = false;
};
}  // namespace bench
BULWARK_MESSAGES(bench, 1000, account, change, transfer, smallbank, checkout)

using namespace bench;
using namespace bulwark;

namespace {

using balance = later<std::int64_t>;

caf::behavior banking(keyed_actor<account>* self) {
  return handlers(self, [self](const change& request) -> later<std::int64_t> {
    if (request.needs_funds && self->kept().cents + request.cents < 0)
      return caf::make_error(caf::sec::invalid_argument, "insufficient funds");
    return self->kept().cents += request.cents;
  });
}

balance sum_of(const balance& first, const balance& second) {
  return when_all(first, second).then([](std::int64_t left, std::int64_t right) { return left + right; });
}

balance run_transfer(const services& names, const transfer& request) {
  const auto from = names.keyed("checking")[request.from], to = names.keyed("checking")[request.to];
  return transact(names, request.name, {from, to}, [=](const transaction& current) {
    return sum_of(current.ask(from, change{-1, true}), current.ask(to, change{1}));
  });
}

balance run_smallbank(const services& names, const smallbank& request) {
  if (request.kind == "payment") return run_transfer(names, {request.name, request.customer, request.other});
  const auto checking = names.keyed("checking")[request.customer],
             savings = names.keyed("savings")[request.customer];
  const auto total = [=](const transaction& current) {
    return sum_of(current.ask(checking, change{}), current.ask(savings, change{}));
  };
  if (request.kind == "balance") return transact_read_only(names, {checking, savings}, total);
  if (request.kind == "check") {
    return transact(names, request.name, {checking, savings}, [=](const transaction& current) {
      return total(current).then(
          [=](std::int64_t cents) { return current.ask(checking, change{cents < 5 ? -6 : -5}); });
    });
  }
  if (request.kind == "amalgamate") {
    const auto target = names.keyed("checking")[request.other];
    return transact(names, request.name, {checking, savings, target}, [=](const transaction& current) {
      const auto empty = [=](const caf::actor& source) {
        return current.ask(source, change{}).then([=](std::int64_t cents) {
          return sum_of(current.ask(source, change{-cents}), current.ask(target, change{cents}));
        });
      };
      return sum_of(empty(checking), empty(savings));
    });
  }
  const auto key = request.kind == "deposit" ? checking : savings;
  return transact(names, request.name, {key},
                  [=](const transaction& current) { return current.ask(key, change{20}); });
}

caf::behavior serving(service_actor* self, const services& names) {
  return handlers(
      self, [names](const transfer& request) { return run_transfer(names, request); },
      [names](const smallbank& request) { return run_smallbank(names, request); });
}

int run_checkout(workflow& flow, const checkout& input) {
  if (input.sleeps) flow.sleep(std::chrono::hours{24});
  int amount = input.amount;
  for (const auto* name : {"reserve", "charge", "ship"}) amount = flow.step(name, [&] { return amount + 1; });
  return amount;
}

/// "T NAME FROM TO" transfers a cent, and "W NAME" starts a workflow.
later<std::string> handle_line(const services& names, const std::string& line) {
  std::string verb;
  transfer request;
  std::istringstream{line} >> verb >> request.name >> request.from >> request.to;
  const auto as_text = [](std::int64_t number) { return std::to_string(number); };
  if (verb == "T") return run_transfer(names, request).then(as_text);
  return workflow_client{names}.start(request.name, checkout{1}).then(as_text);
}

}  // namespace

int main(int argc, char** argv) {
  return run_program(
      argc, argv,
      {.name = "bulwark-bank",
       .parts = {keyed_service("checking", banking), keyed_service("savings", banking), transactions(),
                 service("teller", serving), durable_workflows({workflow_for<checkout>(run_checkout)}),
                 line_front(handle_line),
                 http_front({offer<transfer, smallbank>("teller"), offer_keyed<change>("checking"),
                             offer_workflow<checkout>()})}});
}

// SPDX-License-Identifier: BSD-3-Clause
// A bank with atomic transfers, consistent totals and a nightly report. docs/transactions.md runs it.
#include <numeric>

#include "bulwark/parts.hpp"
#include "bulwark/parts/schedules.hpp"
#include "bulwark/parts/transactions.hpp"

namespace bank {
struct wallet {
  std::int64_t cents = 0;
};
struct change {
  using answer = std::int64_t;
  std::int64_t cents = 0;
};
struct payment {
  using answer = std::int64_t;
  std::string idempotency_key{};
  std::string from{}, to{};
  std::uint32_t cents = 0;
};
struct total {
  using answer = std::int64_t;
  std::vector<std::string> owners{};
};
struct donate {
  std::string to{};
  std::uint32_t cents = 0;
};
}  // namespace bank
BULWARK_MESSAGES(bank, 1000, wallet, change, payment, total, donate)

using namespace bank;
using namespace bulwark;

constexpr std::int64_t deposit_max = 1LL << 32;

caf::behavior banking(keyed_actor<wallet>* self, const services& names) {
  return handlers(
      self,
      [self](const change& request) -> later<std::int64_t> {
        if (request.cents < -self->kept().cents)
          return caf::make_error(caf::sec::invalid_argument, "the wallet would be overdrawn");
        if (request.cents > deposit_max)
          return caf::make_error(caf::sec::invalid_argument, "the deposit is too large");
        return self->kept().cents += request.cents;
      },
      [self, names](const donate& request) {
        const auto cents = std::min<std::int64_t>(self->kept().cents, request.cents);
        self->kept().cents -= cents;
        self->send_when_saved(names.keyed("wallet")[request.to], change{cents});
      });
}

later<std::int64_t> transfer(const services& names, const payment& order) {
  const auto from = names.keyed("wallet")[order.from], to = names.keyed("wallet")[order.to];
  const std::int64_t cents = order.cents;
  return transact(names, order.idempotency_key, {from, to}, [=](const transaction& current) {
    return when_all(current.ask(from, change{-cents}), current.ask(to, change{cents}))
        .then([](std::int64_t left, std::int64_t) { return left; });
  });
}

later<std::int64_t> add_up(const services& names, const total& request) {
  std::vector<caf::actor> wallets;
  wallets.reserve(request.owners.size());
  for (const auto& owner : request.owners) wallets.push_back(names.keyed("wallet")[owner]);
  return transact_read_only(names, wallets, [wallets](const transaction& current) {
    std::vector<later<std::int64_t>> balances;
    balances.reserve(wallets.size());
    for (const auto& key : wallets) balances.push_back(current.ask(key, change{0}));
    return when_all(balances).then([](const auto& cents) { return std::reduce(cents.begin(), cents.end()); });
  });
}

caf::behavior serving(service_actor* self, const services& names) {
  return handlers(
      self, [names](const payment& order) { return transfer(names, order); },
      [names](const total& request) { return add_up(names, request); });
}

std::vector<job_kind> report_workers(const services& names) {
  return {worker_for<total>([names](const total& request) { return add_up(names, request); })};
}

int main(int argc, char** argv) {
  const schedule nightly{"nightly", "30 2 * * *", "Europe/Berlin", scheduled_job(total{{"ada", "bob"}})};
  return run_program(
      argc, argv,
      {.name = "bank",
       .parts = {keyed_service("wallet", banking), transactions(), service("teller", serving),
                 durable_jobs(report_workers), schedules({nightly}),
                 http_front({offer_keyed<change, donate>("wallet"), offer<payment, total>("teller")})}});
}

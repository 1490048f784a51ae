// SPDX-License-Identifier: BSD-3-Clause
// This application is tested both in simulated clusters and in real processes.
#pragma once

#include "bulwark/actors/random_source.hpp"
#include "bulwark/parts.hpp"
#include "bulwark/parts/durable_workflows.hpp"

namespace bank {
struct account {
  int balance = 100;
  std::vector<int> log{};
};
struct change {
  using answer = int;
  int cents = 0;
  bool allows_overdraft = false;
};
/// Appends the value unless it is 0, and answers with the length of the log.
struct append {
  using answer = int;
  int value = 0;
};
struct look {
  using answer = account;
};
/// Appends the value here and, through the outbox, to another account. A negative value then throws.
struct relay {
  int value = 0;
  std::string to{};
};
struct add_interest_soon {};
struct receipt {
  int number = 0;
};
struct order {
  using answer = int;
  int number = 0;
};
struct approval {
  int value = 0;
};
}  // namespace bank
BULWARK_MESSAGES(bank, 1000, account, change, append, look, relay, add_interest_soon, receipt, order,
                 approval)

namespace bank {

using namespace bulwark;
using namespace std::chrono_literals;

inline caf::actor account_of(const services& names, const std::string& key) {
  return names.keyed("account")[key];
}

inline caf::behavior banking(keyed_actor<account>* self, const services& names) {
  return handlers(
      self,
      [self](const change& request) -> later<int> {
        // It changes the state first, so that a rejection has something to roll back.
        self->kept().balance += request.cents;
        if (self->kept().balance >= 0 || request.allows_overdraft) return self->kept().balance;
        return caf::make_error(caf::sec::invalid_argument, std::string{"overdrawn"});
      },
      [self](const append& request) {
        if (request.value != 0) self->kept().log.push_back(request.value);
        return static_cast<int>(self->kept().log.size());
      },
      [self](look) { return self->kept(); },
      [self, names](const relay& request) {
        self->kept().log.push_back(request.value);
        self->send_when_saved(account_of(names, request.to), append{request.value});
        self->submit_when_saved(std::to_string(request.value), receipt{request.value});
        if (request.value < 0) throw std::runtime_error{"negative"};
      },
      [self](add_interest_soon) { self->remind("interest", 300ms); },
      [self](const reminder&) { ++self->kept().balance; });
}

/// A committed transfer leaves its number in the log of `from`, in that of "journal", and as the ID of a job.
inline later<int> transfer(const services& names, int number, const std::string& from, const std::string& to,
                           int cents) {
  const auto source = account_of(names, from);
  const auto target = account_of(names, to);
  return transact(names, "transfer-" + std::to_string(number), {source, target},
                  [=](const transaction& current) {
                    current.send(account_of(names, "journal"), append{number});
                    current.submit(std::to_string(number), receipt{number});
                    return when_all(current.ask(target, change{cents}), current.ask(source, append{number}),
                                    current.ask(source, change{-cents}))
                        .then([](int, int, int left) { return left; });
                  });
}

inline std::vector<caf::actor> accounts_of(const services& names, const std::string& letters) {
  std::vector<caf::actor> keys;
  for (const char letter : letters) keys.push_back(account_of(names, {letter}));
  return keys;
}

/// Each letter is the key of an account.
inline later<int> audit(const services& names, const std::string& letters) {
  const auto keys = accounts_of(names, letters);
  return transact_read_only(names, keys, [keys](const transaction& current) {
    later<int> total = 0;
    for (const auto& key : keys)
      total = total.then([=](int sum) {
        return current.ask(key, change{}).then([sum](int balance) { return sum + balance; });
      });
    return total;
  });
}

/// Appends the value to the first `writes` accounts and reads the others. One account gets a plain message.
inline later<std::vector<int>> append_and_read(const services& names, int value, const std::string& letters,
                                               std::size_t writes) {
  const auto keys = accounts_of(names, letters);
  if (keys.size() == 1) return when_all(std::vector{ask(keys[0], 10s, append{writes > 0 ? value : 0})});
  const auto body = [=](const transaction& current) {
    std::vector<later<int>> calls;
    calls.reserve(keys.size());
    for (const auto& key : keys) calls.push_back(current.ask(key, append{calls.size() < writes ? value : 0}));
    return when_all(calls);
  };
  if (writes == 0) return transact_read_only(names, keys, body);
  return transact(names, "append-" + std::to_string(value), keys, body);
}

/// Receives each execution of a step. "charge" invents a payment, and later steps report the journaled one.
using effect_log = std::function<void(int order, const std::string& step, std::uint64_t payment)>;

/// Every fourth order fails. The others move one cent from "stockN" to "soldN".
inline int process_order(workflow& flow, const order& placed, const effect_log& record, int release) {
  const auto shelf = std::to_string(placed.number % 50);
  const auto stock = flow.keyed("account")["stock" + shelf];
  flow.call(stock, change{-1, true});
  flow.on_failure([&] { flow.call(stock, change{1, true}); });
  if (release > 1 && flow.has_change("screening")) flow.step("screen", [] {});
  const auto payment = flow.step("charge", [&] {
    const auto invented = random_source{}();
    record(placed.number, "charge", invented);
    return invented;
  });
  flow.on_failure([&] { flow.step("refund", [&] { record(placed.number, "refund", payment); }); });
  if (placed.number % 3 == 0) flow.sleep(200ms);
  if (placed.number % 4 == 0) throw workflow_failed{"out of luck"};
  flow.parallel(call_task(flow.keyed("account")["sold" + shelf], change{1}),
                step_task("ship", [&] { record(placed.number, "ship", payment); }));
  return placed.number;
}

inline application bank_application(const transaction_storage_options& storage = {}) {
  return {.name = "bank",
          .parts = {keyed_service("account", banking), transactions(storage),
                    durable_jobs({worker_for<receipt>([](const receipt&) {})})}};
}

}  // namespace bank

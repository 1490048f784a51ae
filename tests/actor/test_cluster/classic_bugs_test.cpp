// SPDX-License-Identifier: BSD-3-Clause
// Goal: exploration with the default faults finds five classic application bugs within 200 seeds, and the
// corrected applications pass.
#include <iostream>

#include "bulwark/supervision/distributed_child.hpp"
#include "counters.hpp"
#include "tier.hpp"

namespace counters {
namespace {

enum class variant { buggy, fixed };

void retry_without_idempotency(variant code) {
  test_cluster cluster{3, counter_application()};
  cluster.under_faults([&] {
    for (int order = 0; order < 10; ++order) {
      cluster.await_with_retries([&](const services& names) {
        const auto receiver = names.keyed("counter")["a"];
        if (code == variant::buggy) return ask(receiver, 2s, add{1});
        return ask_once(receiver, 2s, std::to_string(order), add{1});
      });
    }
  });
  EXPECT_EQ(total_of(cluster), 10) << "invariant";
}

void run_job(test_cluster& cluster, int number) {
  const auto id = std::to_string(number);
  cluster.await_with_retries([&](const services& names) {
    const job_queue jobs{names};
    return jobs.submit(id, task{number}).then([=](bool) { return jobs.result<task>(id, 10s); });
  });
}

void job_with_side_effect(variant code) {
  // The payment provider ignores a charge whose idempotency key it has seen.
  std::set<std::string> idempotency_keys;
  int charges = 0;
  const auto charge = [&](const task&, const job_attempt& attempt) {
    if (code == variant::buggy || idempotency_keys.insert(attempt.id).second) ++charges;
    return wait_for(100ms);  // The provider takes a moment to answer.
  };
  test_cluster cluster{3, {.parts = {durable_jobs({worker_for<task>(charge)})}}};
  cluster.under_faults([&] {
    for (int order = 0; order < 6; ++order) run_job(cluster, order);
  });
  EXPECT_EQ(charges, 6) << "invariant";
}

later<int> move_money(const services& names, int amount) {
  const auto accounts = names.keyed("counter");
  const auto id = std::to_string(amount);
  return ask_once(accounts["a"], 5s, id, add{-amount}).then([=](int) {
    return ask_once(accounts["b"], 5s, id, add{amount});
  });
}

void two_step_transfer(variant code) {
  auto app = counter_application([](service_actor*, const services& names, const add& request) {
    return move_money(names, request.amount);
  });
  app.parts.push_back(durable_jobs([](const services& names) {
    const auto transfer = [names](const task& job) { return move_money(names, job.amount).then([](int) {}); };
    return std::vector{worker_for<task>(transfer, {.tries = 1000, .delays = {.initial = 100ms, .max = 1s}})};
  }));
  test_cluster cluster{3, app};
  cluster.under_faults([&] {
    for (int amount = 1; amount <= 6; ++amount) {
      if (code == variant::buggy) {
        cluster.try_call(desk_on(cluster.any_live_node()), add{amount});
      } else {
        run_job(cluster, amount);
      }
    }
  });
  const int debited = -total_of(cluster, "a");
  EXPECT_EQ(total_of(cluster, "b"), debited) << "invariant";
}

void read_modify_write(variant code) {
  const auto increment = [code](service_actor*, const services& names, const add& request) {
    const auto receiver = names.keyed("counter")["a"];
    if (code == variant::fixed) return ask(receiver, 5s, request);
    return ask(receiver, 5s, add{0}).then([=](int total) {
      return ask(receiver, 5s, assign{total + request.amount});
    });
  };
  test_cluster cluster{3, counter_application(increment)};
  history<counter_model> calls;
  cluster.under_faults([&] {
    for (int amount = 1; amount <= 10; ++amount) {
      calls.record(add{amount}, cluster.start(desk_on(cluster.any_live_node()), add{amount}));
      cluster.advance(20ms);  // Calls overlap only if a fault delays them.
    }
  });
  calls.record(add{0}, cluster.start(counter_on(cluster.node(1)), add{0}));
  cluster.wait_for_calls();
  EXPECT_TRUE(calls.is_linearizable()) << "invariant";
}

/// An external database that can reject a client whose fencing token is older than one that it has seen.
struct invoice_database {
  bool checks_tokens = false;
  std::uint64_t newest_token = 0;
  std::vector<std::size_t> invoices{};

  std::size_t next_number(std::uint64_t token) {
    newest_token = std::max(newest_token, token);
    return invoices.size();
  }

  void insert(std::size_t number, std::uint64_t token) {
    if (!checks_tokens || token == newest_token) invoices.push_back(number);
  }
};

caf::behavior invoicing(service_actor* self, invoice_database* database, std::uint64_t token) {
  const auto prepare_next = [=] {
    self->delayed_send(self, 100ms, std::uint64_t{database->next_number(token)});
  };
  prepare_next();
  return {[=](std::uint64_t number) {
    database->insert(number, token);
    prepare_next();
  }};
}

void singleton_without_fencing(variant code) {
  invoice_database database{.checks_tokens = code == variant::fixed};
  const auto make = [&](const permit_ptr& permit) {
    return actor_child("invoicer", invoicing, &database, permit->token());
  };
  const auto children = [&](const services& names) {
    return std::vector{distributed_child(names, {.name = "invoicer", .make = make})};
  };
  test_cluster cluster{3, {.children = children}};
  cluster.under_faults([&] { cluster.advance(8s); });
  const auto written = database.invoices.size();
  EXPECT_TRUE(cluster.run_until([&] { return database.invoices.size() > written; }));
  EXPECT_EQ(std::set(database.invoices.begin(), database.invoices.end()).size(), database.invoices.size())
      << "invariant";
}

struct classic_bug {
  const char* name;
  void (*scenario)(variant);

  friend std::ostream& operator<<(std::ostream& out, const classic_bug& bug) { return out << bug.name; }
};

class classic_bugs : public testing::TestWithParam<classic_bug> {};

TEST_P(classic_bugs, are_found) {
  const auto failure = find_failure({.seeds = 200}, [] { GetParam().scenario(variant::buggy); });
  ASSERT_TRUE(failure);
  EXPECT_TRUE(failure->is_repeatable);
  EXPECT_GT(failure->faults, 0u);
  EXPECT_THAT(failure->report, HasSubstr("invariant"));
  std::cout << failure->report;
}

TEST_P(classic_bugs, are_absent_once_fixed) {
  explore({.seeds = test::sized(8u, 1000u)}, [] { GetParam().scenario(variant::fixed); });
}

INSTANTIATE_TEST_SUITE_P(five, classic_bugs,
                         testing::Values(classic_bug{"retry", retry_without_idempotency},
                                         classic_bug{"job", job_with_side_effect},
                                         classic_bug{"transfer", two_step_transfer},
                                         classic_bug{"read_modify_write", read_modify_write},
                                         classic_bug{"singleton", singleton_without_fencing}));

}  // namespace
}  // namespace counters

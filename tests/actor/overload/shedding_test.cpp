// SPDX-License-Identifier: BSD-3-Clause
// Goal: at ten times its capacity, a cluster refuses the excess at once and completes about as much as it
// can. Method: test clusters in which each message takes processor time. The clients cost nothing, and do not
// wait for their answers.
#include "bulwark/testkit/explore.hpp"
#include "loaded_cluster.hpp"

namespace bank {
namespace {

using shedding = with_partitions;
using request_maker = std::function<later<done>(const services&, int number)>;

template <class T>
later<done> without_value(const later<T>& request) {
  return request.then([](const T&) {});
}

later<done> pay(const services& names, int number, const std::string& payer, const std::string& payee) {
  const auto source = account_of(names, payer);
  const auto target = account_of(names, payee);
  return without_value(
      transact(names, std::to_string(number), {source, target}, [=](const transaction& current) {
        return when_all(current.ask(source, change{-1, true}), current.ask(target, change{1}))
            .then([](int, int) { return 0; });
      }));
}

struct load_result {
  std::size_t completed = 0;
  std::size_t refused = 0;  ///< These failed as `not_done` within two seconds.
  std::size_t other_failures = 0;
  std::size_t slow = 0;  ///< These completed after more than two seconds.
  std::map<std::string, std::size_t> other_errors{};
};

void print(const load_result& result, int capacity, std::size_t seconds) {
  std::printf("capacity %d/s; completed %zu/s, refused %zu/s, slow %zu/s, other failures %s\n", capacity,
              result.completed / seconds, result.refused / seconds, result.slow / seconds,
              testing::PrintToString(result.other_errors).c_str());
}

/// Starts requests at a fixed rate, and counts those that start after the warm-up.
load_result offer(test_cluster& cluster, const request_maker& make, int per_second, duration warm_up,
                  duration length) {
  static int last_number = 0;
  const auto result = std::make_shared<load_result>();
  const auto began = cluster.elapsed();
  const auto start_request = [&cluster, result, make](const services& names, const asking& context,
                                                      bool counts) {
    make(names, ++last_number)
        .start(context,
               [&cluster, result, counts, sent = cluster.elapsed()](const caf::expected<done>& outcome) {
                 if (!counts) return;
                 const auto latency = cluster.elapsed() - sent;
                 const bool is_refusal =
                     !outcome && outcome_of(outcome.error()) == request_outcome::not_done && latency < 2s;
                 ++(outcome ? result->completed : is_refusal ? result->refused : result->other_failures);
                 if (!outcome && !is_refusal) ++result->other_errors[error_sentence(outcome.error())];
                 if (outcome && latency > 2s) ++result->slow;
               });
  };
  for (int step = 0, started = 0; cluster.elapsed() < began + warm_up + length; ++step) {
    const int count = per_second * (step + 1) / 50 - started;
    started += count;
    const auto node = cluster.node(1 + step % 3);
    const bool counts = cluster.elapsed() >= began + warm_up;
    node.start(later<done>{[=](const asking& context, const later<done>::taker& callback) {
      for (int index = 0; index < count; ++index) start_request(node.services(), context, counts);
      wait_for(11s).start(context, callback);
    }});
    cluster.advance(20ms);
  }
  cluster.wait_for_calls();
  return *result;
}

/// Keeps `clients` requests in flight, and returns how many complete per second.
int closed_loop_rate(test_cluster& cluster, const request_maker& make, std::size_t clients, duration length) {
  static int last_number = 10'000'000;
  std::vector<call_handle<done>> calls(clients);
  int completed = 0;
  for (const auto end = cluster.elapsed() + length; cluster.elapsed() < end; cluster.advance(2ms)) {
    for (std::size_t client = 0; client < clients; ++client) {
      auto& call = calls[client];
      if (call && call->pending()) continue;
      if (call && call->value) ++completed;
      const auto node = cluster.node(1 + client % 3);
      call = node.start(make(node.services(), ++last_number));
    }
  }
  cluster.wait_for_calls();
  return static_cast<int>(completed * 1s / length);
}

/// Refusing a request takes two or three messages here, which limits the factor for cheap requests.
void expect_steady_under_overload(std::uint32_t partitions, const request_maker& make, int factor) {
  test_cluster cluster{3, loaded_application(), limited(partitions, {.message_time = 100us})};
  const auto capacity = closed_loop_rate(cluster, make, 96, 1s);
  const auto ballots_before = ballots(cluster);
  const auto seconds = sized(2, 20);
  const auto result = offer(cluster, make, factor * capacity, 7s, 1s * seconds);
  print(result, capacity, seconds);
  EXPECT_GE(result.completed / seconds, capacity / 3U);
  EXPECT_LE(result.other_failures, result.refused / 20);
  EXPECT_EQ(ballots(cluster), ballots_before) << cluster.timeline() << cluster.log();
  EXPECT_TRUE(serves_within(cluster, 10s));
}

TEST_P(shedding, excess_transfers_are_refused_at_once) {
  const auto transfer = [](const services& names, int number) {
    return pay(names, number, "a" + std::to_string(number % 5003), "b" + std::to_string(number % 4999));
  };
  expect_steady_under_overload(GetParam(), transfer, 10);
}

TEST_P(shedding, excess_transactions_of_one_key_or_of_many_are_refused_at_once) {
  for (const int key_count : {1, 6}) {
    const auto deposit = [key_count](const services& names, int number) {
      std::vector<caf::actor> keys(key_count);
      for (int index = 0; index < key_count; ++index)
        keys[index] = account_of(names, std::to_string(number % 5003 * key_count + index));
      return without_value(transact(names, std::to_string(number), keys, [=](const transaction& current) {
        return current.ask(keys.front(), change{1});
      }));
    };
    expect_steady_under_overload(GetParam(), deposit, 10);
  }
}

TEST_P(shedding, excess_workflows_are_refused_at_once) {
  const auto start = [](const services& names, int number) {
    return without_value(workflow_client{names}.start(std::to_string(number), order{number}));
  };
  expect_steady_under_overload(GetParam(), start, 3);
}

TEST_P(shedding, excess_keyed_writes_are_refused_at_once) {
  const auto write = [](const services& names, int number) {
    return without_value(ask(account_of(names, std::to_string(number % 2000)), 10s, change{1}));
  };
  expect_steady_under_overload(GetParam(), write, 3);
}

/// The network is the limit here, and refusing a request costs nothing.
void expect_steady_on_slow_network(std::uint32_t partitions, const request_maker& make) {
  test_cluster cluster{3, loaded_application(), limited(partitions, {.network_bytes_per_second = 1'000'000})};
  const auto capacity = closed_loop_rate(cluster, make, 24, 4s);
  const auto ballots_before = ballots(cluster);
  const auto seconds = sized(10, 30);
  const auto result = offer(cluster, make, 10 * capacity, 20s, 1s * seconds);
  print(result, capacity, seconds);
  EXPECT_GE(result.completed / seconds, capacity / 3U);
  EXPECT_LE(result.other_failures, result.refused / 20);
  EXPECT_EQ(ballots(cluster), ballots_before) << cluster.timeline() << cluster.log();
  EXPECT_TRUE(serves_within(cluster, 10s));
}

TEST_P(shedding, large_keyed_writes_beyond_the_network_are_refused_at_once) {
  expect_steady_on_slow_network(GetParam(), [](const services& names, int number) {
    return without_value(write_note(names, std::to_string(number), 4000));
  });
}

TEST_P(shedding, large_jobs_beyond_the_network_are_refused_at_once) {
  expect_steady_on_slow_network(GetParam(), [](const services& names, int number) {
    return without_value(job_queue{names}.submit(std::to_string(number),
                                                 notes::write_note{std::string(4000, 'x')}, {.after = 24h}));
  });
}

TEST_P(shedding, more_clients_of_one_key_do_not_commit_fewer_transactions) {
  test_cluster cluster{3, loaded_application(), limited(GetParam())};
  cluster.set_network({.delay = 1ms});
  const auto pay_shop = [](const services& names, int number) {
    return pay(names, number, "customer" + std::to_string(number), "shop");
  };
  const auto few = closed_loop_rate(cluster, pay_shop, 8, 2s);
  EXPECT_GE(closed_loop_rate(cluster, pay_shop, 600, 1s * sized(6, 20)), few * 7 / 10);
}

TEST_P(shedding, a_burst_that_takes_a_second_is_not_refused) {
  explore({.seeds = sized(4U, 20U)}, [] {
    test_cluster cluster{3, loaded_application(), limited(GetParam(), {.message_time = 100us})};
    std::vector<later<int>> writes;
    writes.reserve(1000);
    for (int key = 0; key < 1000; ++key)
      writes.push_back(ask(account_of(cluster.node(1).services(), std::to_string(key)), 10s, change{1}));
    EXPECT_TRUE(cluster.node(1).try_await(when_all(writes)));
  });
}

TEST(shedding_of_commands, a_command_whose_deadline_has_passed_is_not_written) {
  test_cluster cluster{3, loaded_application()};
  const auto node = cluster.node(cluster.leader());
  const auto count = [&](duration timeout) {
    return ask(node.services().whereis("tally"), timeout, append{});
  };
  for (const auto id : cluster.nodes()) cluster.slow_disk(id, 150ms);
  // The leader has two slots in flight at most, and each of these takes one.
  for (int slot = 0; slot < 2; ++slot) {
    node.start(count(10s));
    cluster.advance(10ms);
  }
  EXPECT_FALSE(node.try_await(count(20ms)));
  EXPECT_EQ(node.await(count(10s)), 3);
}

INSTANTIATE_TEST_SUITE_P(partitions, shedding, testing::Values(0, sized(1, 4)));

}  // namespace
}  // namespace bank

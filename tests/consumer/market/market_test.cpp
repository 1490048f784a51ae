// SPDX-License-Identifier: BSD-3-Clause
#include <gtest/gtest.h>

#include <bulwark/consensus/cluster_node.hpp>
#include <bulwark/consensus/node_in_memory.hpp>
#include <bulwark/consensus/replicated_jobs.hpp>
#include <bulwark/consensus/replicated_keys.hpp>
#include <bulwark/consensus/unreplicated.hpp>
#include <bulwark/testkit/matchers.hpp>
#include <bulwark/testkit/started.hpp>

#include "market.hpp"

namespace market {
using testkit::Crashed, testkit::InOrder, testkit::Reason, testkit::Restarted;
using testkit::deterministic_system, testkit::observed_tree, testkit::started;

template <class T>
T await(deterministic_system& world, const later<T>& task) {
  const auto outcome = started(world.system(), task);
  for (int step = 0; step < 6000 && outcome->pending(); ++step) world.advance(10ms);
  if (!outcome->value)
    throw std::runtime_error{outcome->error ? error_sentence(*outcome->error) : "no answer"};
  return *outcome->value;
}

TEST(feed, is_restarted_and_reports_the_next_bid) {
  deterministic_system world{consensus::add_cluster_messages};
  consensus::node_in_memory node{world.system(), parts()};
  observed_tree tree{world, node.tree()};
  const auto lamp = node.names().keyed("auction")["lamp"];
  await(world, ask(lamp, 5s, open_auction{"a lamp"}));
  crash(tree / "feed", "boom");
  tree.advance(1s);
  EXPECT_THAT(tree, InOrder(Crashed("feed", Reason("boom")), Restarted("feed")));
  const auto news = started(world.system(), ask(node.names().router("feed"), 10s, watch{"lamp", 1}));
  tree.advance(100ms);
  EXPECT_TRUE(news->pending());
  await(world, ask(lamp, 5s, bid{"u1", 70}));
  tree.advance(100ms);
  ASSERT_TRUE(news->value);
  EXPECT_EQ(news->value->cents, 70);
}

// Simulates two nodes that share an unreplicated key table and job table.
struct two_nodes {
  deterministic_system world{consensus::add_cluster_messages};
  consensus::node_in_memory directory_node{world.system(), {parts().front()}};
  std::shared_ptr<consensus::keys::replicated_table> saved =
      std::make_shared<consensus::keys::replicated_table>();
  caf::actor table = consensus::spawn_unreplicated(world.system(), saved);
  caf::actor board = consensus::spawn_unreplicated<consensus::jobs::replicated_board>(world.system());
  caf::actor first_runner = make_stable_ref(world.system());
  std::map<std::uint32_t, caf::actor> hosts{{1, make_stable_ref(world.system())},
                                            {2, make_stable_ref(world.system())}};
  std::optional<observed_tree> tree;

  two_nodes() {
    auto root = directory_node.tree();
    for (const auto& [number, ref] : hosts) {
      auto host = consensus::key_host_child({number, table},
                                            keyed_kind_of("wallet", {}, accounting, directory_node.names()),
                                            [this](std::uint32_t other) { return hosts.at(other); });
      host.ref = ref;
      const auto work = [wallets = keyed_ref{ref}](const transfer& request, const job_try& attempt) {
        return move_money(wallets, request, attempt.id);
      };
      auto jobs = consensus::jobs_child({number, board}, {worker_for<transfer>(work, until_done)},
                                        number == 1 ? first_runner : caf::actor{});
      auto node = supervisor_child({.name = "n" + std::to_string(number), .children = {host, jobs}});
      node.spec.restart = restart_type::temporary;
      root.children.push_back(node);
    }
    tree.emplace(world, root);
    world.advance(10s);
  }

  ~two_nodes() {
    tree.reset();
    kill_now(table);
    kill_now(board);
    world.drain();
  }

  int64_t saved_cents(const string& key) const {
    const auto& keys = saved->kept.shards[consensus::keys::shard_of(key)].keys;
    return keys.contains(key) ? unpack<account>(keys.at(key).state).amount : 0;
  }
};

TEST(transfer, is_done_once_whenever_its_node_dies) {
  int died_in_the_middle = 0;
  for (std::size_t turns = 1; turns <= 60; ++turns) {
    SCOPED_TRACE(turns);
    two_nodes cluster;
    auto& world = cluster.world;
    const keyed_ref wallets{cluster.hosts[2]};
    const job_queue jobs{cluster.board, cluster.first_runner};
    await(world, ask(wallets["u1"], 5s, post{"deposit", 100}));
    started(world.system(), jobs.submit("t", transfer{"u1", "u2", 30}));
    try {
      world.drain(turns);
    } catch (const std::runtime_error&) {
      // drain() throws at its limit, which stops the system between two turns.
    }
    died_in_the_middle += cluster.saved_cents("u1") == 70 && cluster.saved_cents("u2") == 0;
    kill(*cluster.tree / "n1");
    world.advance(5s);  // The keys of n1 move to n2 in this time.
    EXPECT_TRUE(await(world, job_queue{cluster.board}.result<transfer>("t", 50s)));
    EXPECT_EQ(await(world, ask(wallets["u1"], 10s, balance{})), 70);
    EXPECT_EQ(await(world, ask(wallets["u2"], 10s, balance{})), 30);
  }
  EXPECT_GT(died_in_the_middle, 0);
}

TEST(report, is_at_two_in_berlin) {
  using namespace std::chrono;
  const auto ms = [](year_month_day day, hours utc) {
    return milliseconds{sys_days{day}.time_since_epoch() + utc}.count();
  };
  EXPECT_EQ(next_report_ms(ms(2027y / March / 27, 1h)), ms(2027y / March / 28, 1h));
  EXPECT_EQ(next_report_ms(ms(2027y / March / 28, 1h)), ms(2027y / March / 29, 0h));
  EXPECT_EQ(next_report_ms(ms(2027y / October / 31, 0h)), ms(2027y / November / 1, 1h));
}

}  // namespace market

// SPDX-License-Identifier: BSD-3-Clause
// Goal: a subscriber gets each publisher's messages in order and once, or is told afterwards that it has
// missed some.
#include "bulwark/parts/transactions.hpp"
#include "web_cluster.hpp"

namespace web {
namespace {

/// Records what one incarnation of a subscriber has received. Events are numbered across the cluster.
struct inbox {
  int subscribed_at = 0, last_notice_at = 0, notices = 0;
  std::map<std::string, std::vector<int>> numbers{};
};

struct audience {
  int clock = 0;
  std::map<std::uint32_t, inbox> by_node;
};

caf::behavior listen_to_news(service_actor* self, audience* all, const services& names) {
  auto* const own = &(all->by_node[names.node()] = {++all->clock});
  topic{names, "news"}.subscribe(self);
  return handlers(
      self,
      [own](const note& message) {
        auto& numbers = own->numbers[message.publisher];
        EXPECT_GT(message.number, numbers.empty() ? 0 : numbers.back());
        numbers.push_back(message.number);
      },
      [own, all](const messages_missed&) {
        own->last_notice_at = ++all->clock;
        ++own->notices;
      });
}

application with_listeners(audience& all) {
  auto app = web_application();
  app.parts.push_back(service("listener", listen_to_news, &all));
  return app;
}

int edit_page(test_cluster& cluster, const std::string& key, int request) {
  return cluster
      .await_with_retries([&](const services& names) {
        return ask_once(names.keyed("page")[key], 10s, std::to_string(request), edit{});
      })
      .version;
}

TEST(topic_rules, nothing_is_missed_or_reported_when_a_key_moves_as_planned) {
  audience all;
  test_cluster cluster{3, with_listeners(all)};
  cluster.advance(1s);
  const auto host = cluster.host_of("page", "a"), other = host % 3 + 1;
  all.by_node[other].notices = 0;
  for (int number = 1; number <= 20; ++number) {
    cluster.start(cluster.node(other).services().keyed("page")["a"], edit{});
    if (number == 10) cluster.drain(host);
  }
  cluster.advance(5s);
  EXPECT_EQ(all.by_node[other].numbers["a"].size(), 20u);
  EXPECT_EQ(all.by_node[other].notices, 0);
}

TEST(topic_rules, a_change_that_is_rolled_back_publishes_nothing) {
  audience all;
  auto app = with_listeners(all);
  app.parts.push_back(transactions());
  test_cluster cluster{1, app};
  const auto node = cluster.node(1);
  for (const std::string name : {"aborted", "committed"}) {
    const auto key = node.services().keyed("page")[name];
    const auto body = [=](const transaction& current) {
      return current.ask(key, edit{}).then([=](const page&) -> later<done> {
        if (name == "aborted") return refuse(409, "no");
        return done{};
      });
    };
    EXPECT_EQ(bool{node.try_await(transact(node.services(), name, {key}, body))}, name == "committed");
  }
  cluster.advance(1s);
  EXPECT_THAT(all.by_node[1].numbers, ElementsAre(testing::Pair("committed", ElementsAre(1))));
}

TEST(topic_rules, a_full_subscriber_is_told_and_harms_nobody) {
  audience all;
  test_cluster cluster{1, with_listeners(all)};
  const topic news{cluster.node(1).services(), "news"};
  bool has_room = false;
  std::vector<int> received;
  auto subscription = news.listen([&](const caf::message& content) {
    if (has_room) received.push_back(content.match_elements<note>() ? content.get_as<note>(0).number : 0);
    return has_room;
  });
  cluster.node(1).await(news.publish(note{"a", 1}));
  has_room = true;
  cluster.advance(1s);
  cluster.node(1).await(news.publish(note{"a", 2}));
  cluster.crash("n1/app/topics/broker");
  cluster.advance(1s);
  subscription.reset();
  cluster.node(1).await(news.publish(note{"a", 3}));
  cluster.advance(10ms);
  EXPECT_THAT(received, ElementsAre(0, 2, 0));
  EXPECT_THAT(all.by_node[1].numbers["a"], ElementsAre(1, 2, 3));
  EXPECT_THAT(
      error_sentence(cluster.node(1).try_await(news.publish(note{.text = std::string(70'000, 'x')})).error()),
      HasSubstr("65536"));
}

TEST(topic_rules, a_slow_node_does_not_limit_a_busy_key_and_a_listener_may_leave_by_itself) {
  audience all;
  test_cluster cluster{3, with_listeners(all)};
  const auto host = cluster.host_of("page", "a");
  const auto slow = host % 3 + 1 == cluster.leader() ? (host + 1) % 3 + 1 : host % 3 + 1;
  std::shared_ptr<const void> subscription;
  subscription = topic{cluster.node(host).services(), "news"}.listen([&](const caf::message&) {
    subscription.reset();
    return true;
  });
  cluster.set_network(slow, {.delay = 50ms});
  for (int number = 0; number < 100; ++number)
    cluster.call(cluster.node(host).services().keyed("page")["a"], edit{});
  cluster.advance(1s);
  EXPECT_EQ(all.by_node[slow].numbers["a"].size(), 100u);
  EXPECT_EQ(subscription, nullptr);
}

TEST(topic_faults, every_loss_is_followed_by_a_notice) {
  int losses = 0, deliveries = 0;
  explore({.seeds = sized(12u, 300u)}, [&] {
    audience all;
    test_cluster cluster{3, with_listeners(all)};
    std::vector<std::pair<note, int>> published;
    const auto workload = [&] {
      for (int round = 1; round <= 60; ++round) {
        const int began = ++all.clock;
        published.push_back({{"a", edit_page(cluster, "a", round)}, began});
        const auto node = cluster.any_live_node();
        const note direct{std::to_string(node.id()), round};
        if (node.try_await(topic{node.services(), "news"}.publish(direct)))
          published.emplace_back(direct, began);
        cluster.advance(100ms);
      }
    };
    // With few faults, the notice of one fault rarely hides the missing notice of another.
    cluster.under_faults(workload, {.count_max = 2});
    cluster.advance(15s);
    for (auto& [node, own] : all.by_node)
      for (const auto& [message, began] : published) {
        if (began < own.subscribed_at) continue;
        const bool has_arrived = std::ranges::count(own.numbers[message.publisher], message.number) > 0;
        ASSERT_TRUE(has_arrived || own.last_notice_at > began)
            << 'n' << node << ' ' << message.publisher << ' ' << message.number;
        deliveries += int{has_arrived};
        losses += int{!has_arrived};
      }
  });
  EXPECT_GT(losses, 0);
  EXPECT_GT(deliveries, 3 * losses);
}

}  // namespace
}  // namespace web

// SPDX-License-Identifier: BSD-3-Clause
// Goal: commands for all types reply as Redis 7.0 does, and replicas stay equal, including one that is
// restored from a snapshot. Method: seeded random commands go to a real redis-server and to two replicas; the
// long tier sends a million.
#include <gtest/gtest.h>

#include "loopback_client.hpp"
#include "redis_process.hpp"
#include "store_rig.hpp"
#include "tier.hpp"
#include "typed_commands.hpp"

namespace bulwark::kv {
namespace {

using command_words = std::vector<std::string>;

bool is_among(std::string_view name, std::string_view names) { return has_word(split(names, " "), name); }

/// Takes one reply from the front. Sorts what has no order, and hides times and the sizes of Redis' radix
/// trees.
std::string normalized(std::string_view& reply, const std::string& command) {
  std::string text{reply.substr(0, reply.find('\r'))};
  reply.remove_prefix(text.size() + 2);
  const auto number = to_integer(text.substr(1)).value_or(-1);
  if (command == "xinfo" && text[0] == ':' && number > 1'000'000'000'000) return "time";
  if (number < 0 || !is_among(text.substr(0, 1), "$ * % ~")) return text;
  if (text[0] == '$') {
    text = reply.substr(0, number);
    reply.remove_prefix(number + 2);
    return '$' + text;
  }
  command_words items;
  for (std::int64_t at = 0; at < (text[0] == '%' ? 2 * number : number); ++at) {
    auto item = normalized(reply, command);
    if (command == "xinfo" && at > 0 && is_among(items.back(), "$idle $radix-tree-keys $radix-tree-nodes"))
      item = "any";
    if (command == "xpending" && at == 2 && item[0] == ':') item = "time";
    if (command == "hgetall" && at % 2 == 1)
      items.back() += item;
    else
      items.push_back(item);
  }
  if (is_among(command,
               "hgetall hkeys hvals hrandfield smembers sinter sunion sdiff spop srandmember zrandmember"))
    std::ranges::sort(items);
  for (const auto& item : items) text.append(" ").append(item);
  return '(' + text + ')';
}

struct types_comparison : testing::Test {
  void SetUp() override {
    if (!redis) GTEST_SKIP() << "redis-server is not installed";
    theirs.emplace(redis->port());
    store.now.wall = 1000 * std::stoll(strings_in(theirs->ask("time")).at(0));
    if (theirs->ask("info server").find("redis_version:7.0.") == std::string::npos)
      GTEST_SKIP() << "redis-server is not version 7.0";
  }

  std::string ask_redis(const command_words& words) {
    theirs->send(multibulk_of(words));
    return theirs->reply();
  }

  void compare(const command_words& words, const command_words& inner) {
    const auto expected = ask_redis(words), actual = ours.say(words);
    errors += expected.starts_with('-') ? 1 : 0;
    if (actual == expected) return;
    const auto readable = [&](std::string_view reply) { return normalized(reply, inner[0]); };
    has_diverged = readable(actual) != readable(expected);
    EXPECT_EQ(readable(actual), readable(expected)) << words[0] << ' ' << testing::PrintToString(inner);
  }

  void compare(const command_words& words) { compare(words, words); }

  void compare_in_any_context(typed_commands& commands) {
    const auto words = commands.next();
    const bool blocks = words[0].starts_with('b') && !words[0].starts_with("bit");
    if (blocks || commands.one_in(10)) {
      compare({"multi"});
      compare(words);
      return compare({"exec"}, words);
    }
    if (!commands.one_in(20)) return compare(words);
    command_words script{"eval", "return redis.pcall(unpack(ARGV))", "0"};
    script.insert(script.end(), words.begin(), words.end());
    compare(script, words);
  }

  /// Each side continues with the value that the other has dumped.
  void exchange_dumps(const std::string& key) {
    const auto our_dump = strings_in(ours.say({"dump", key})),
               their_dump = strings_in(ask_redis({"dump", key}));
    ASSERT_EQ(our_dump.size(), their_dump.size());
    if (our_dump.empty()) return;
    EXPECT_EQ(ask_redis({"restore", key, "0", our_dump[0], "replace"}), "+OK\r\n") << key;
    EXPECT_EQ(ours.say({"restore", key, "0", their_dump[0], "replace"}), "+OK\r\n") << key;
  }

  std::unique_ptr<redis_process> redis = redis_process::start();
  std::optional<loopback_client> theirs;
  store_rig store;
  store_client ours{store};
  std::size_t errors = 0;
  bool has_diverged = false;
};

TEST_F(types_comparison, random_commands_get_the_same_replies) {
  constexpr std::size_t commands_per_seed = 2000;
  const auto seeds = test::sized(10u, 500u);
  theirs->ask("config set sanitize-dump-payload yes");
  for (unsigned seed = 1; seed <= seeds; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    typed_commands commands{seed};
    const command_words hello{"hello", seed % 2 == 0 ? "2" : "3"};
    ask_redis(hello);
    ours.say(hello);
    compare({"flushall"});
    has_diverged = false;
    for (std::size_t step = 0; step < commands_per_seed && !has_diverged; ++step) {
      if (seed % 3 == 0 && commands.one_in(200)) compare(commands.bulk_load());
      if (commands.one_in(100)) exchange_dumps(commands.expand("K"));
      if (step == commands_per_seed / 2) store.restore_follower();
      compare_in_any_context(commands);
    }
    ASSERT_EQ(store.leader().hash(), store.follower().hash());
    ASSERT_TRUE(store.are_equal());
    store.fail_over();
    store.log = store.questions = {};
  }
  EXPECT_LT(errors, seeds * commands_per_seed / 3) << "errors show little";
}

}  // namespace
}  // namespace bulwark::kv

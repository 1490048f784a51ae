// SPDX-License-Identifier: BSD-3-Clause
// Goal: a scan returns each key that exists throughout it exactly once, and no key that does not exist,
// whatever changes meanwhile and whichever replica continues it.
// Method: random changes are made between its pages, and compared with a std::set.
#include <random>
#include <set>

#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

struct scanning : store_fixture {
  /// Adds or deletes enough keys that the index occasionally doubles or halves.
  void change(std::mt19937& random, bool grows) {
    std::vector<std::string> words{grows ? "mset" : "del"};
    for (auto count = 1 + random() % 300; count > 0; --count) {
      auto key = "k" + std::to_string(random() % 5000);
      if (const auto next = existing.lower_bound(key); !grows && next != existing.end()) key = *next;
      words.push_back(key);
      if (grows) {
        words.emplace_back("v");
        existing.insert(key);
      } else {
        existing.erase(key);
        untouched.erase(key);
      }
    }
    ask.say(words);
  }

  std::set<std::string> existing, untouched;
};

TEST_F(scanning, finds_what_stays_once_while_keys_come_and_go_and_replicas_are_restored) {
  std::mt19937 random{1};
  for (int i = 0; i < 200; ++i) ask("set stays" + std::to_string(i) + " v");
  for (int round = 0; round < 12; ++round) {
    untouched = existing;
    std::set<std::string> found;
    std::size_t staying = 0;
    std::string cursor = "0";
    do {
      const auto count = 1 + random() % 40;
      const auto page = strings_in(ask("scan " + cursor + " count " + std::to_string(count)));
      cursor = page.at(0);
      ASSERT_LT(std::stoull(cursor), std::uint64_t{1} << 53) << "a double holds it";
      ASSERT_TRUE(cursor == "0" || page.size() == 1 + count);
      for (const auto& key : std::span{page}.subspan(1)) {
        staying += key.starts_with("stays") ? 1 : 0;
        ASSERT_TRUE(key.starts_with("stays") || existing.contains(key)) << key;
        ASSERT_TRUE(found.insert(key).second) << key << " comes twice";
      }
      if (random() % 2 == 0) change(random, round % 2 == 0);
      if (random() % 10 == 0) {
        store.restore_follower();
        store.fail_over();
      }
    } while (cursor != "0");
    EXPECT_EQ(staying, 200u) << round;
    EXPECT_THAT(untouched,
                testing::Each(testing::Truly([&](const auto& key) { return found.contains(key); })));
  }
}

TEST_F(scanning, any_cursor_is_taken) {
  ask("mset a 1 b 2");
  for (const auto* cursor : {"281474976710655", "281474976710656", "18446744073709551615"})
    EXPECT_EQ(ask(std::string{"scan "} + cursor), "*2\r\n$1\r\n0\r\n*0\r\n");
  EXPECT_EQ(ask("scan 18446744073709551616"), "-ERR invalid cursor\r\n");
}

/// Scripts and eviction depend on this order. If it changed, an old log would replay to a different state.
TEST_F(scanning, has_an_order_that_never_changes) {
  ask("mset a 1 b 1 c 1 d 1 e 1 longer-than-one-word 1 '' 1");
  EXPECT_EQ(strings_in(ask("scan 0 count 6")), words_of("270152249547797 e a longer-than-one-word c b d"));
}

TEST_F(scanning, a_page_is_bounded_whatever_is_asked) {
  ask.eval("for i = 1, 20000 do redis.call('set', i, 'v') end");
  EXPECT_EQ(strings_in(ask("scan 0 count 9223372036854775807")).size(), 1u + 16'384);
}

TEST_F(scanning, a_random_key_is_any_of_them) {
  ask("mset a 1 b 1 c 1 d 1 e 1");
  std::set<std::string> drawn;
  for (int i = 0; i < 300; ++i) drawn.insert(ask("randomkey"));
  EXPECT_EQ(drawn.size(), 5u);
}

}  // namespace
}  // namespace bulwark::kv

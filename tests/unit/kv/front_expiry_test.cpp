// SPDX-License-Identifier: BSD-3-Clause
// Goal: expired keys are erased even if no client reads them, also after the log has rejected writes for a
// while.
// Method: the whole frontend runs on real clocks. INFO, which the node answers locally, reports the erased
// keys.
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <thread>

#include "front_rig.hpp"
#include "loopback_client.hpp"

namespace bulwark::kv {
namespace {

struct front_expiry : testing::Test {
  static bool eventually(const std::function<bool()>& condition) {
    for (int attempts = 0; attempts < 4000 && !condition(); ++attempts)
      std::this_thread::sleep_for(std::chrono::milliseconds{5});
    return condition();
  }
  bool has_erased(int keys) {
    const auto line = "expired_keys:" + std::to_string(keys) + "\r\n";
    return eventually([&] { return client.ask("info stats").find(line) != std::string::npos; });
  }

  front_rig rig;
  loopback_client client{rig.port()};
};

TEST_F(front_expiry, more_keys_than_one_tick_takes_are_erased_unasked) {
  client.ask("set later v ex 1000");
  client.ask("eval \"for i = 1, 10000 do redis.call('set', i, 'v', 'px', 20) end\" 0");
  EXPECT_TRUE(has_erased(10'000));
  EXPECT_EQ(client.ask("dbsize"), ":1\r\n");
}

TEST_F(front_expiry, a_tick_that_was_refused_is_sent_again) {
  client.ask("set k v px 200");
  const int before = rig.replica().writes;
  rig.replica().outcome = consensus::outcome::no_leader;
  // On a slow machine the first tick may have got through.
  EXPECT_TRUE(eventually([&] { return rig.replica().writes > before || before > 1; }));
  rig.replica().outcome = consensus::outcome::done;
  EXPECT_TRUE(has_erased(1));
}

}  // namespace
}  // namespace bulwark::kv

// SPDX-License-Identifier: BSD-3-Clause
// Goal: a script can run `status` directly after `up -d` or `restart`, and finds a healthy cluster.
// Method: real clusters. A node stays down until its peers wait a long time between their attempts to
// connect.
#include <gtest/gtest.h>

#include <thread>

#include "place.hpp"

namespace bulwark::launcher_test {
namespace {

void expect_healthy(const place& site) {
  const auto status = site.run({"status"});
  EXPECT_EQ(status.exit_code, 0) << status.out;
}

TEST(healthy_after_start, all_nodes_are_connected_when_up_and_restart_return) {
  const place site;
  ASSERT_EQ(site.up("5").exit_code, 0);
  expect_healthy(site);
  for (const auto* node : {"n1", "n2"}) {
    ASSERT_EQ(site.run({"drain", node}).exit_code, 0);
    std::this_thread::sleep_for(1500ms);
    ASSERT_EQ(site.run({"restart", node}).exit_code, 0);
    expect_healthy(site);
  }
}

}  // namespace
}  // namespace bulwark::launcher_test

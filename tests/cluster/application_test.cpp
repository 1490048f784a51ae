// SPDX-License-Identifier: BSD-3-Clause
// Goal: a program that is an application on a few lines runs as a cluster: its services find each other on
// all nodes, share a state that survives a killed node, and fail nobody while the nodes are restarted.
// Method: the example `shop`, started, asked and broken by its own command line.
#include "support.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <iostream>
#include <string>
#include <thread>

#include "test_paths.hpp"

namespace bulwark::cluster_test {
namespace {

using load::local_cluster;
using ::testing::HasSubstr;

constexpr const char* one_piece = "25 cents, please; ";

load::cluster_options shop() {
  auto options = patient_cluster(3);
  options.program = EXAMPLE_SHOP;
  return options;
}

/// Waits until the instances of both services are known to all.
bool is_open(const local_cluster& cluster) {
  return load::eventually(20s, [&] {
    const auto names = cluster.command({"services"}).out;
    for (const auto* name : {"pricer/1", "pricer/2", "pricer/3", "till/1", "till/2", "till/3"})
      if (names.find(name) == std::string::npos) return false;
    return true;
  });
}

/// What all tills have taken, by the answer to a further sale of one piece; 0 if there is none.
std::int64_t sell_one(const local_cluster& cluster, std::vector<std::string> more = {}) {
  std::vector<std::string> words{"ask", "till", "1"};
  words.insert(words.end(), more.begin(), more.end());
  const auto answer = cluster.command(words);
  if (answer.exit_code != 0 || !answer.out.starts_with(one_piece)) {
    std::cerr << "no sale: " << answer.out << answer.err << std::flush;
    return 0;
  }
  return std::stoll(answer.out.substr(std::string_view{one_piece}.size()));
}

TEST(application, serves_on_all_nodes_and_keeps_its_state_when_one_is_killed) {
  local_cluster cluster{shop()};
  ASSERT_TRUE(is_open(cluster)) << cluster.command({"services"}).out;
  EXPECT_EQ(sell_one(cluster), 25);
  EXPECT_EQ(sell_one(cluster, {"--at", "n3"}), 50);
  EXPECT_THAT(cluster.command({"tree", "n2"}).out, HasSubstr("app"));

  const auto nobody = cluster.command({"ask", "baker", "1"});
  EXPECT_EQ(nobody.exit_code, 1);
  EXPECT_THAT(nobody.err, HasSubstr("nobody serves \"baker\""));
  EXPECT_THAT(nobody.err, HasSubstr("example_shop services --dir "));

  ASSERT_EQ(cluster.command({"kill", "n1"}).exit_code, 0);
  std::int64_t total = 0;
  ASSERT_TRUE(load::eventually(20s, [&] { return (total = sell_one(cluster, {"--at", "n2"})) != 0; }));
  // A sale whose till or pricer died may be in the book, and nobody was told.
  EXPECT_GE(total, 75);
  EXPECT_EQ(total % 25, 0);
}

TEST(application, begins_with_the_state_of_a_backup) {
  const load::temporary_directory directory{"bulwark-backup"};
  const auto file = (directory.path() / "state").string();
  {
    local_cluster cluster{shop()};
    ASSERT_TRUE(is_open(cluster)) << cluster.command({"services"}).out;
    ASSERT_EQ(sell_one(cluster), 25);
    const auto saved = cluster.command({"snapshot", "save", file});
    ASSERT_EQ(saved.exit_code, 0) << saved.err;
  }
  auto options = shop();
  options.extra.insert(options.extra.end(), {"--restore", file});
  local_cluster restored{options};
  ASSERT_TRUE(is_open(restored)) << restored.command({"services"}).out;
  EXPECT_EQ(sell_one(restored), 50);
}

TEST(application, fails_no_request_while_its_nodes_are_restarted) {
  local_cluster cluster{shop()};
  ASSERT_TRUE(is_open(cluster)) << cluster.command({"services"}).out;
  std::atomic<bool> is_over{false};
  std::int64_t sold = 0, failed = 0, last = 0;
  std::thread customer{[&] {
    while (!is_over) {
      const auto total = sell_one(cluster);
      ++(total != 0 ? sold : failed);
      last = std::max(last, total);
    }
  }};
  const auto restarted = cluster.command({"rolling-restart"}, 80s);
  is_over = true;
  customer.join();
  EXPECT_EQ(restarted.exit_code, 0) << restarted.out << restarted.err;
  EXPECT_EQ(failed, 0) << "of " << sold;
  EXPECT_EQ(last, 25 * sold);
  EXPECT_GT(sold, 10);
  EXPECT_TRUE(cluster.stop());
}

TEST(application, sets_the_bounds_of_its_services) {
  auto options = patient_cluster(1);
  options.program = SLOW_OFFICE;
  const local_cluster cluster{options};
  ASSERT_TRUE(load::eventually(20s, [&] {
    return cluster.command({"ask", "clerk", "how many?"}).out == "0\n";
  }));
  EXPECT_THAT(cluster.command({"ask", "clerk", "another name"}).out, HasSubstr("overloaded"));
}

/// The clerk of n1 has the question, which came by way of the node `at`, when n1 is restarted.
void expect_answer_despite_restart(const std::string& question, const std::string& at) {
  auto options = patient_cluster(3);
  options.program = SLOW_OFFICE;
  local_cluster cluster{options};
  const auto ask = [&](const std::string& text) {
    return cluster.command({"ask", "clerk/1", text, "--at", at});
  };
  ASSERT_TRUE(load::eventually(20s, [&] { return ask("how many?").out == "0\n"; }));
  load::run_result asked;
  std::thread customer{[&] { asked = ask(question); }};
  EXPECT_TRUE(load::eventually(5s, [&] { return ask("how many?").out == "1\n"; }));
  const auto restarted = cluster.command({"restart", "n1"}, 60s);
  customer.join();
  EXPECT_EQ(restarted.exit_code, 0) << restarted.out << restarted.err;
  EXPECT_EQ(asked.out, "done\n") << asked.err;
}

TEST(application, answers_what_takes_its_time_before_its_node_is_restarted) {
  expect_answer_despite_restart("a question", "n2");
}

TEST(application, answers_what_its_own_node_was_asked_before_that_is_restarted) {
  expect_answer_despite_restart("in two seconds", "n1");
}

}  // namespace
}  // namespace bulwark::cluster_test

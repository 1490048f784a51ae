// SPDX-License-Identifier: BSD-3-Clause
// Goal: an application is upgraded and rolled back under load. No request fails, every acknowledged order is
// finished once, and all nodes have the same state.
// Method: two builds of one program replace each other in a real cluster. The second has more fields in its
// messages and state.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <filesystem>
#include <string>
#include <thread>

#include <nlohmann/json.hpp>

#include "bulwark/cluster/control_client.hpp"
#include "bulwark/load/local_cluster.hpp"
#include "bulwark/load/process.hpp"
#include "test_paths.hpp"

namespace bulwark::versions_test {
namespace {

using namespace std::chrono_literals;
using load::local_cluster;
using ::testing::HasSubstr;

/// Returns the service's answer to a line of text, or an empty string if the request fails.
std::string ask(const std::filesystem::path& node, const std::string& text, std::string* error = nullptr) {
  const nlohmann::json request{{"do", "ask"}, {"service", "desk"}, {"text", text}};
  const auto answer = cluster::ask({node, request.dump()}, 12s);
  const auto response = nlohmann::json::parse(answer.line, nullptr, false);
  if (response.is_object() && response.value("ok", false)) return response.value("answer", "");
  if (error) *error = answer.ok() ? answer.line : answer.error;
  return {};
}

/// A cluster whose program can be replaced.
class shop {
 public:
  explicit shop(const char* program) : program_{directory_.path() / "orders"}, cluster_{options(program)} {
    EXPECT_TRUE(load::eventually(20s, [&] { return !tell("sum").empty(); }));
  }

  /// Replaces the program by renaming, because the old one may still be running.
  void install(const char* program) const {
    std::filesystem::copy_file(program, program_.string() + ".new");
    std::filesystem::rename(program_.string() + ".new", program_);
  }

  /// Tries the nodes in turn until one answers, as a client would.
  std::string tell(const std::string& text, std::string* error = nullptr) const {
    for (const auto& id : cluster_.ids())
      if (auto answer = ask(cluster_.directory() / id, text, error); !answer.empty()) return answer;
    return {};
  }

  [[nodiscard]] load::run_result run(std::vector<std::string> words) const {
    return cluster_.command(std::move(words), 120s);
  }
  [[nodiscard]] const local_cluster& cluster() const { return cluster_; }

 private:
  load::cluster_options options(const char* program) const {
    install(program);
    load::cluster_options chosen{.program = program_, .nodes = 3};
    chosen.extra = {"--timeout-ms", "2000"};
    return chosen;
  }

  load::temporary_directory directory_{"bulwark-versions"};
  std::filesystem::path program_;
  local_cluster cluster_;
};

/// Places orders and finishes them, one after the other.
class customer {
 public:
  customer(const shop& target, std::string name, std::string note = {})
      : target_{target}, name_{std::move(name)}, note_{std::move(note)}, thread_{[this] { buy(); }} {}
  ~customer() { leave(); }

  void leave() {
    leaves_ = true;
    if (thread_.joinable()) thread_.join();
  }
  [[nodiscard]] std::uint64_t placed() const { return placed_; }

 private:
  void buy() {
    for (int number = 0; !leaves_; ++number) {
      const auto id = name_ + std::to_string(number);
      std::string error;
      for (const auto& request : {"place " + id + " 3 " + note_, "finish " + id})
        if (target_.tell(request, &error) != "yes") ADD_FAILURE() << request << ": " << error;
      ++placed_;
    }
  }

  const shop& target_;
  const std::string name_;
  const std::string note_;
  std::atomic<bool> leaves_{false};
  std::atomic<std::uint64_t> placed_{0};
  std::thread thread_;
};

void expect_equal_states(const shop& target) {
  const auto hashed = target.run({"hash"});
  EXPECT_EQ(hashed.exit_code, 0) << hashed.out << hashed.err;
}

void expect_rolling_restart(const shop& target) {
  const auto restarted = target.run({"rolling-restart"});
  EXPECT_EQ(restarted.exit_code, 0) << restarted.out << restarted.err << target.run({"status"}).out;
}

std::string sum_of(std::uint64_t orders) {
  return "placed=" + std::to_string(orders) + " finished=" + std::to_string(orders) + " twice=0";
}

TEST(versions, go_up_and_back_under_load_and_every_order_is_finished_once) {
  const shop orders{ORDERS_V1};
  std::uint64_t placed = 0;
  {
    customer old_customer{orders, "a"};
    orders.install(ORDERS_V2);
    expect_rolling_restart(orders);
    old_customer.leave();
    EXPECT_GT(placed += old_customer.placed(), 5U);
  }
  EXPECT_THAT(orders.tell("sum"), HasSubstr(sum_of(placed)));
  EXPECT_THAT(orders.tell("show a0"), HasSubstr("3 pieces, finished 1 times, note none"));
  EXPECT_EQ(orders.tell("annotate a0 late"), "yes") << "a command that is new";
  EXPECT_THAT(orders.tell("show a0"), HasSubstr("note late"));
  expect_equal_states(orders);
  {
    customer new_customer{orders, "b", "urgent"};
    EXPECT_TRUE(load::eventually(20s, [&] { return new_customer.placed() > 3; }));
    new_customer.leave();
    placed += new_customer.placed();
  }
  EXPECT_THAT(orders.tell("show b0"), HasSubstr("note urgent"));
  {
    customer old_customer{orders, "c"};
    orders.install(ORDERS_V1);
    expect_rolling_restart(orders);
    old_customer.leave();
    placed += old_customer.placed();
  }
  EXPECT_EQ(orders.tell("sum"), sum_of(placed));
  EXPECT_EQ(orders.tell("show b0"), "3 pieces, finished 1 times");
  expect_equal_states(orders);
}

TEST(versions, one_old_program_among_new_ones_only_votes_and_takes_nothing_from_them) {
  const shop orders{ORDERS_V2};
  ASSERT_EQ(orders.tell("place a 3 fragile"), "yes");
  orders.install(ORDERS_V1);
  ASSERT_EQ(orders.run({"restart", "n1"}).exit_code, 0);
  load::run_result status;
  EXPECT_TRUE(load::eventually(20s, [&] {
    status = orders.run({"status"});
    return status.exit_code == 1 && status.out.find("older than that of most nodes") != std::string::npos;
  })) << status.out;
  const auto& nodes = orders.cluster();
  EXPECT_NE(nodes.await_leader(10s), "n1");
  const auto moved = orders.run({"leader", "move", "n1"});
  EXPECT_EQ(moved.exit_code, 1);
  EXPECT_THAT(moved.err,
              testing::AllOf(HasSubstr("n1 cannot lead"), HasSubstr("older than that of most nodes")));
  EXPECT_EQ(ask(nodes.directory() / "n1", "place b 4"), "yes") << "it passes requests on";
  EXPECT_THAT(ask(nodes.directory() / "n2", "show a"), HasSubstr("note fragile"));
  orders.install(ORDERS_V2);
  ASSERT_EQ(orders.run({"restart", "n1"}).exit_code, 0);
  EXPECT_TRUE(load::eventually(20s, [&] { return orders.run({"status"}).exit_code == 0; }));
  expect_equal_states(orders);
}

}  // namespace
}  // namespace bulwark::versions_test

// SPDX-License-Identifier: BSD-3-Clause
// Goal: an application gets a new version and goes back to the old one while it is used: no request fails,
// every order that was acknowledged is finished once, and all nodes have the same state. Method: two builds
// of one program, the second with more fields in messages and state, take each other's place in a real
// cluster.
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

/// What a node's service answers to a line of text; nothing if it does not.
std::string ask(const std::filesystem::path& node, const std::string& text, std::string* why = nullptr) {
  const nlohmann::json request{{"do", "ask"}, {"service", "desk"}, {"text", text}};
  const auto answer = cluster::ask({node, request.dump()}, 12s);
  const auto told = nlohmann::json::parse(answer.line, nullptr, false);
  if (told.is_object() && told.value("ok", false)) return told.value("answer", "");
  if (why) *why = answer.ok() ? answer.line : answer.error;
  return {};
}

/// A cluster whose program can be replaced.
class shop {
 public:
  explicit shop(const char* program) : program_{place_.path() / "orders"}, cluster_{options(program)} {
    EXPECT_TRUE(load::eventually(20s, [&] { return !tell("sum").empty(); }));
  }

  /// As an installation does it: the old one may still run.
  void install(const char* program) const {
    std::filesystem::copy_file(program, program_.string() + ".new");
    std::filesystem::rename(program_.string() + ".new", program_);
  }

  /// Asks one node after the other, as a client does, until one is there.
  std::string tell(const std::string& text, std::string* why = nullptr) const {
    for (const auto& id : cluster_.ids())
      if (auto answer = ask(cluster_.directory() / id, text, why); !answer.empty()) return answer;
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

  load::temporary_directory place_{"bulwark-versions"};
  std::filesystem::path program_;
  local_cluster cluster_;
};

/// Places orders and finishes them, one after the other.
class customer {
 public:
  customer(const shop& where, std::string name, std::string note = {})
      : where_{where}, name_{std::move(name)}, note_{std::move(note)}, thread_{[this] { buy(); }} {}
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
      std::string why;
      for (const auto& what : {"place " + id + " 3 " + note_, "finish " + id})
        if (where_.tell(what, &why) != "yes") ADD_FAILURE() << what << ": " << why;
      ++placed_;
    }
  }

  const shop& where_;
  const std::string name_;
  const std::string note_;
  std::atomic<bool> leaves_{false};
  std::atomic<std::uint64_t> placed_{0};
  std::thread thread_;
};

void expect_equal_states(const shop& where) {
  const auto hashed = where.run({"hash"});
  EXPECT_EQ(hashed.exit_code, 0) << hashed.out << hashed.err;
}

void expect_rolling_restart(const shop& where) {
  const auto restarted = where.run({"rolling-restart"});
  EXPECT_EQ(restarted.exit_code, 0) << restarted.out << restarted.err << where.run({"status"}).out;
}

std::string sum_of(std::uint64_t orders) {
  return "placed=" + std::to_string(orders) + " finished=" + std::to_string(orders) + " twice=0";
}

TEST(versions, go_up_and_back_under_load_and_every_order_is_finished_once) {
  const shop orders{ORDERS_V1};
  std::uint64_t placed = 0;
  {
    customer old_one{orders, "a"};
    orders.install(ORDERS_V2);
    expect_rolling_restart(orders);
    old_one.leave();
    EXPECT_GT(placed += old_one.placed(), 5U);
  }
  EXPECT_THAT(orders.tell("sum"), HasSubstr(sum_of(placed)));
  EXPECT_THAT(orders.tell("show a0"), HasSubstr("3 pieces, finished 1 times, note none"));
  EXPECT_EQ(orders.tell("annotate a0 late"), "yes") << "a command that is new";
  EXPECT_THAT(orders.tell("show a0"), HasSubstr("note late"));
  expect_equal_states(orders);
  {
    customer new_one{orders, "b", "urgent"};
    EXPECT_TRUE(load::eventually(20s, [&] { return new_one.placed() > 3; }));
    new_one.leave();
    placed += new_one.placed();
  }
  EXPECT_THAT(orders.tell("show b0"), HasSubstr("note urgent"));
  {
    customer old_one{orders, "c"};
    orders.install(ORDERS_V1);
    expect_rolling_restart(orders);
    old_one.leave();
    placed += old_one.placed();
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

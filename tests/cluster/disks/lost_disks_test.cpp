// SPDX-License-Identifier: BSD-3-Clause
// Goal: a node that has lost its data does not vote as if it were new. It recovers automatically if a
// majority still has its data. Otherwise no empty state is served, and the state of a survivor can be saved.
// Method: directories of real clusters are removed while the clusters are running or stopped.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <sstream>
#include <thread>

#include "support.hpp"

namespace bulwark::cluster_test {
namespace {

using load::eventually;
using load::local_cluster;
using testing::HasSubstr;

void expect_equal_states(const local_cluster& cluster) {
  ASSERT_TRUE(cluster.await_all_up(20s)) << cluster.describe();
  const auto hash = cluster.command({"hash"}, 30s);
  EXPECT_EQ(hash.exit_code, 0) << hash.out << hash.err;
}

std::string value_at(const local_cluster& cluster, const std::string& id, duration timeout) {
  auto caller = client_of(cluster.endpoint_of(id));
  const auto result = call_until_done(caller, {"GET", "paid"}, timeout);
  return result.done() ? result.answer.text : "no answer";
}

/// A stopped cluster that holds an acknowledged write.
class stopped_cluster {
 public:
  stopped_cluster() : cluster_{{.program = program(), .nodes = 3}} {
    auto caller = client_of(cluster_.endpoint_of("n1"));
    EXPECT_TRUE(call_until_done(caller, {"SET", "paid", "yes"}).done());
    EXPECT_TRUE(cluster_.await_all_up(20s)) << cluster_.describe();
    EXPECT_TRUE(cluster_.stop());
  }

  void remove(const std::string& path) { std::filesystem::remove_all(cluster_.directory() / path); }
  void start() {
    launcher_.emplace(
        std::vector<std::string>{program().string(), "up", "--dir", cluster_.directory().string()},
        cluster_.directory() / "up.out");
  }
  /// Waits until `status` fails and prints the text.
  bool await_status(const std::string& text) const {
    return eventually(20s, [&] {
      const auto status = cluster_.command({"status"});
      return status.exit_code != 0 && status.out.find(text) != std::string::npos;
    });
  }
  /// Returns whether the launcher has printed the text.
  bool has_printed(const std::string& text) const {
    std::ostringstream output;
    output << std::ifstream{cluster_.directory() / "up.out"}.rdbuf();
    return output.str().find(text) != std::string::npos;
  }
  const local_cluster& operator*() const { return cluster_; }
  const local_cluster* operator->() const { return &cluster_; }

 private:
  local_cluster cluster_;
  std::optional<load::process> launcher_;
};

TEST(lost_disks, a_voter_with_an_empty_directory_makes_no_majority_that_forgot_a_write) {
  const local_cluster cluster({.program = program(), .nodes = 3});
  ASSERT_TRUE(cluster.await_all_up(20s)) << cluster.describe();
  ASSERT_EQ(cluster.command({"leader", "move", "n1"}).exit_code, 0);
  ASSERT_EQ(cluster.command({"drain", "n2"}, 30s).exit_code, 0);
  auto caller = client_of(cluster.endpoint_of("n1"));
  ASSERT_TRUE(call_until_done(caller, {"SET", "paid", "yes"}).done());
  ASSERT_EQ(cluster.command({"pause", "n1"}).exit_code, 0);
  std::filesystem::remove_all(cluster.directory() / "n3");
  ASSERT_EQ(cluster.command({"kill", "n3"}).exit_code, 0);
  cluster.command({"restart", "n2", "--timeout", "3000"}, 30s);
  EXPECT_EQ(value_at(cluster, "n2", 3s), "no answer") << "only n1 knows";
  ASSERT_EQ(cluster.command({"resume", "n1"}).exit_code, 0);
  EXPECT_EQ(value_at(cluster, "n2", 20s), "yes");
  expect_equal_states(cluster);
}

TEST(lost_disks, a_node_whose_log_is_removed_while_it_runs_comes_back_by_itself) {
  const local_cluster cluster({.program = program(), .nodes = 3});
  auto caller = client_of(cluster.endpoint_of("n1"));
  ASSERT_TRUE(call_until_done(caller, {"SET", "paid", "yes"}).done());
  for (const auto* id : {"n3", "n1", "n2"}) {
    ASSERT_TRUE(cluster.await_all_up(20s)) << cluster.describe();
    std::filesystem::remove_all(cluster.directory() / id / "log");
    ASSERT_TRUE(cluster.signal(id, SIGKILL));
    ASSERT_TRUE(eventually(30s,
                           [&] {
                             const auto status = cluster.status(id);
                             return status && status->state == "up" &&
                                    (status->role == "follower" || status->role == "leader");
                           }))
        << id << " does not vote again: " << cluster.log_tail(id);
  }
  EXPECT_EQ(value_at(cluster, "n3", 20s), "yes");
  expect_equal_states(cluster);
}

TEST(lost_disks, what_most_nodes_lost_is_not_served_as_empty_and_can_be_saved_from_the_last) {
  stopped_cluster cluster;
  cluster.remove("n1");
  cluster.remove("n2");
  cluster.start();
  EXPECT_TRUE(cluster.await_status("lost its data")) << cluster->command({"status"}).out;
  EXPECT_TRUE(cluster.await_status("--from NODE --dir " + cluster->directory().string()));
  for (const auto* id : {"n1", "n2", "n3"}) EXPECT_EQ(value_at(*cluster, id, 1s), "no answer");
  const auto file = (cluster->directory() / "saved").string();
  const auto saved = cluster->command({"snapshot", "save", file, "--from", "n3"});
  EXPECT_EQ(saved.exit_code, 0) << saved.out << saved.err;
  EXPECT_THAT(cluster->command({"snapshot", "verify", file}).out, HasSubstr("1 key"));
}

TEST(lost_disks, a_launcher_in_the_background_says_what_is_lost_and_its_advice_works) {
  stopped_cluster cluster;
  cluster.remove("n1");
  cluster.remove("n2");
  const auto started = cluster->command({"up", "--detach", "--wait", "20"}, 60s);
  EXPECT_EQ(started.exit_code, 1);
  EXPECT_THAT(started.err,
              testing::AllOf(HasSubstr("n1: its data is lost"), HasSubstr("n2: its data is lost")));
  EXPECT_THAT(started.out,
              HasSubstr("snapshot save FILE --from NODE --dir " + cluster->directory().string()));
  EXPECT_THAT(started.out, HasSubstr("up --restore FILE --dir NEW`"));
  const auto file = (cluster->directory() / "saved").string();
  const auto saved = cluster->command({"snapshot", "save", file, "--from", "n3"}, 30s);
  EXPECT_EQ(saved.exit_code, 0) << saved.out << saved.err;
  EXPECT_THAT(cluster->command({"snapshot", "verify", file}).out, HasSubstr("1 key"));
  EXPECT_EQ(cluster->command({"status"}).exit_code, 3) << "nothing runs on";
}

TEST(lost_disks, a_node_without_data_saves_no_empty_state) {
  stopped_cluster cluster;
  cluster.remove("n1");
  const auto file = cluster->directory() / "saved";
  const auto saved = cluster->command({"snapshot", "save", file.string(), "--from", "n1"}, 30s);
  EXPECT_EQ(saved.exit_code, 1);
  EXPECT_THAT(saved.err, HasSubstr("n1 has no state to save"));
  EXPECT_FALSE(std::filesystem::exists(file));
  cluster.start();
  EXPECT_EQ(value_at(*cluster, "n1", 20s), "yes") << "to have been started alone has done it no harm";
}

TEST(lost_disks, a_cluster_that_lost_everything_does_not_begin_anew) {
  stopped_cluster cluster;
  for (const auto* id : {"n1", "n2", "n3"}) cluster.remove(id);
  cluster.start();
  EXPECT_TRUE(cluster.await_status("lost its data")) << cluster->command({"status"}).out;
  // Any two lost nodes are too many, so the last text names no particular node.
  for (const auto* words : {"n1 lost its data", "n2 lost its data", "n3 lost its data", ": its data is lost"})
    EXPECT_TRUE(eventually(10s, [&] { return cluster.has_printed(words); })) << words;
  EXPECT_EQ(value_at(*cluster, "n1", 1s), "no answer");
}

}  // namespace
}  // namespace bulwark::cluster_test

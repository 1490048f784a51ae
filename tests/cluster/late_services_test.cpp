// SPDX-License-Identifier: BSD-3-Clause
// Goal: a service that lacks an external dependency blocks neither the store nor other services. The status
// names it, and it serves as soon as it can.
// Method: an application needs a file that is created late.
#include "support.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <string>

#include "test_paths.hpp"

namespace bulwark::cluster_test {
namespace {

using load::local_cluster;
using ::testing::HasSubstr;

class late_services : public ::testing::Test {
 protected:
  late_services() { ::setenv("OFFICE_KEY", key.c_str(), 1); }
  ~late_services() override {
    ::unsetenv("OFFICE_KEY");
    ::unsetenv("OFFICE_HOUSE");
    ::unsetenv("OFFICE_SLOW");
  }

  static load::cluster_options office() {
    auto options = patient_cluster(1);
    options.program = LATE_OFFICE;
    return options;
  }

  static bool serves(const local_cluster& cluster, const std::string& name, const std::string& answer) {
    return load::eventually(20s, [&] { return cluster.command({"ask", name, "?"}).out == answer + "\n"; });
  }

  const load::temporary_directory directory{"bulwark-office"};
  const std::string key = (directory.path() / "key").string();
};

TEST_F(late_services, hold_up_nobody_and_are_named_by_the_status) {
  const local_cluster cluster{office()};  // waits until its nodes are ready
  EXPECT_TRUE(serves(cluster, "porter", "welcome"));
  const auto status = cluster.command({"status"});
  EXPECT_NE(status.exit_code, 0);
  EXPECT_THAT(status.out + status.err, HasSubstr("the key is not there yet"));
  std::ofstream{key} << "key";
  EXPECT_TRUE(serves(cluster, "archive", "found"));
  EXPECT_TRUE(load::eventually(20s, [&] { return cluster.command({"status"}).exit_code == 0; }));
}

TEST_F(late_services, are_not_what_a_slow_node_is_said_to_wait_for) {
  ::setenv("OFFICE_SLOW", "1", 1);
  const local_cluster cluster{office()};
  EXPECT_THAT(cluster.command({"status"}).out, HasSubstr("the key is not there yet"));
  EXPECT_THAT(load::file_content(cluster.directory() / "n1.log"), testing::Not(HasSubstr("waits: ")));
}

TEST_F(late_services, come_up_as_well_if_all_of_them_were_missing) {
  ::setenv("OFFICE_HOUSE", "1", 1);
  const local_cluster cluster{office()};
  std::ofstream{key} << "key";
  EXPECT_TRUE(serves(cluster, "porter", "welcome"));
  EXPECT_TRUE(serves(cluster, "archive", "found"));
}

}  // namespace
}  // namespace bulwark::cluster_test

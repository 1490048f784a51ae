// SPDX-License-Identifier: BSD-3-Clause
// Goal: a brief status lacks what docs/control-sockets.md says, and nothing else; a whole one lacks nothing.
// Method: both questions at the control socket of a real node.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "bulwark/cluster/control_client.hpp"
#include "support.hpp"

namespace bulwark::cluster_test {
namespace {

using names = std::set<std::string>;

names fields_in(const nlohmann::json& object, const nlohmann::json& but_not_in = nlohmann::json::object()) {
  names all;
  for (const auto& one : object.items())
    if (!but_not_in.contains(one.key())) all.insert(one.key());
  return all;
}

TEST(control_socket, leaves_out_of_a_brief_status_what_no_look_reads) {
  const load::local_cluster nodes{patient_cluster(3)};
  const auto ask = [&](const char* question) {
    return nlohmann::json::parse(cluster::ask({nodes.directory() / "n1", question}, 20s).line);
  };
  const auto brief = ask(R"({"do":"status","brief":true})");
  const auto whole = ask(R"({"do":"status"})");
  EXPECT_EQ(fields_in(whole, brief), (names{"resources", "routers", "scheduler", "store"}));
  const auto& peer = brief.at("peers").at(0);
  EXPECT_EQ(fields_in(peer), (names{"id", "state", "rtt_ms", "cpu", "memory_mib", "anomaly", "anomaly_of"}));
  EXPECT_EQ(fields_in(whole.at("peers").at(0), peer), (names{"status", "incarnation", "uptime_s", "silent_ms",
                                                             "phi", "lag_ms", "queue", "mailbox_age_ms"}));
}

}  // namespace
}  // namespace bulwark::cluster_test

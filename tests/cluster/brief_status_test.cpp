// SPDX-License-Identifier: BSD-3-Clause
// Goal: a brief status omits exactly the fields listed in docs/protocol.md#admin-protocol.
// Method: a brief and a full status are requested from the control socket of a real node.
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "bulwark/cluster/control_client.hpp"
#include "support.hpp"

namespace bulwark::cluster_test {
namespace {

using names = std::set<std::string>;

names fields_in(const nlohmann::json& object, const nlohmann::json& excluded = nlohmann::json::object()) {
  names fields;
  for (const auto& item : object.items())
    if (!excluded.contains(item.key())) fields.insert(item.key());
  return fields;
}

TEST(control_socket, leaves_out_of_a_brief_status_what_no_look_reads) {
  const load::local_cluster nodes{patient_cluster(3)};
  const auto ask = [&](const char* request) {
    return nlohmann::json::parse(cluster::ask({nodes.directory() / "n1", request}, 20s).line);
  };
  const auto brief = ask(R"({"do":"status","brief":true})");
  const auto full = ask(R"({"do":"status"})");
  EXPECT_EQ(fields_in(full, brief), (names{"resources", "routers", "scheduler", "store"}));
  const auto& peer = brief.at("peers").at(0);
  EXPECT_EQ(fields_in(peer), (names{"id", "state", "rtt_ms", "cpu", "memory_mib", "anomaly", "anomaly_of"}));
  EXPECT_EQ(fields_in(full.at("peers").at(0), peer), (names{"status", "incarnation", "uptime_s", "silent_ms",
                                                            "phi", "lag_ms", "queue", "mailbox_age_ms"}));
}

}  // namespace
}  // namespace bulwark::cluster_test

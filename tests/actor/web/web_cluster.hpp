// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <gmock/gmock.h>
#include <nlohmann/json.hpp>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/testkit/test_cluster.hpp"
#include "tier.hpp"
#include "web_app.hpp"

namespace web {

using namespace bulwark::testkit;
using bulwark::test::sized;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

inline constexpr const char* full_sample =
    R"({"maybe":7,"payment":{"type":"card","value":{"number":"42"}},"shade":"green",)"
    R"("time":"2030-01-31T12:00:00.250Z","by_number":{"-1":null,"2":{"number":"9"}},"blob":"AP8="})";

/// Sends a request as the user "ann", unless it has other credentials.
inline http_answer send(const test_node& node, http_request request) {
  request.headers.emplace_back("Authorization", "Bearer ann");
  return node.await(node.http(std::move(request)));
}

inline std::string status_and_body(const test_node& node, http_request request) {
  const auto answer = send(node, std::move(request));
  return std::to_string(answer.status) + ' ' + answer.body;
}

}  // namespace web

// SPDX-License-Identifier: BSD-3-Clause
// Goal: the HTTP frontend remembers idempotency keys by time, and never gives the answer of another request.
// Method: routes that count their calls, with the real table, in virtual time.
#include "bulwark/actors/messages.hpp"
#include "bulwark/parts/http_front.hpp"
#include "frontends/stored_responses.hpp"
#include "virtual_nodes.hpp"

namespace bulwark::test::idempotency {

using namespace std::chrono_literals;
using testing::StartsWith;

class http_idempotency_test : public virtual_nodes<fronts::stored_responses> {
 protected:
  http_route counting(const std::string& path, bool uses_session = false) {
    auto work = wait_for(0s).then([this]() -> later<json_value> {
      ++calls;
      if (failure) return failure;
      return as_json(calls);
    });
    return {.path = path,
            .takes_idempotency_key = uses_session,
            .call = [work](const http_call&) { return work; },
            .uses_session = uses_session};
  }
  std::string post(const std::string& path, const std::string& key) {
    const auto answer = await(routes.answer({"POST", path, "", key})).value.value();
    return std::to_string(answer.status) + ' ' + answer.body;
  }

  int calls = 0;
  caf::error failure;
  const http_routes routes{{counting("/a"), counting("/b"), counting("/state", true)},
                           "test",
                           state,
                           {.retention = 1min, .bytes_max = 300}};
};

TEST_F(http_idempotency_test, a_full_table_refuses_new_keys_until_old_ones_expire) {
  post("/a", "first");
  post("/a", "second");
  EXPECT_THAT(post("/a", "third"), StartsWith("503"));
  world.advance(59s);
  EXPECT_EQ(post("/a", "first"), "200 1");
  world.advance(2s);
  EXPECT_EQ(post("/a", "third"), "200 3");
}

TEST_F(http_idempotency_test, a_key_of_another_route_is_refused) {
  post("/a", "key");
  EXPECT_THAT(post("/b", "key"), testing::AllOf(StartsWith("400"), testing::HasSubstr("another route")));
  EXPECT_EQ(calls, 1);
}

TEST_F(http_idempotency_test, an_unknown_outcome_is_only_run_again_under_a_session) {
  failure = caf::make_error(service_error::hung);
  post("/state", "session");
  post("/a", "plain");
  failure = {};
  EXPECT_THAT(post("/a", "plain"), StartsWith("504"));
  EXPECT_EQ(post("/state", "session"), "200 3");
  EXPECT_EQ(post("/state", "session"), "200 3");
}

TEST(http_idempotency, answers_outlast_the_sessions_and_an_open_request_is_then_not_run_again) {
  fronts::stored_responses table;
  const auto begin = [&](const std::string& id, std::uint64_t attempt) {
    return table.apply(fronts::begin_once{id, attempt, id, 1, true, 1000, 1u << 30}, {});
  };
  for (int id = 0; id < 66'000; ++id) begin(std::to_string(id), 1);
  ASSERT_TRUE(table.apply(fronts::end_once{"0", {1, 200, "answer"}, "0"}));
  EXPECT_EQ(begin("0", 2).body, "answer");
  EXPECT_EQ(begin("1", 2).attempt, 1u);
  EXPECT_EQ(begin("65000", 2).attempt, 2u);
}

}  // namespace bulwark::test::idempotency

// SPDX-License-Identifier: BSD-3-Clause
// Goal: the HTTP frontend remembers idempotency keys by time, and never gives the answer of another request.
// Method: routes that count their calls, with the real table, in virtual time.
#include "bulwark/actors/messages.hpp"
#include "bulwark/parts/http_front.hpp"
#include "core/rows/reserved_rows.hpp"
#include "frontends/stored_responses.hpp"
#include "storage/map_view.hpp"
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

/// A stored_responses whose rows go to a map.
struct archiving_table : consensus::rows::row_sink {
  archiving_table() { table.sink = this; }
  void put(std::string_view name, std::string_view value) override { disk.put(name, value); }
  void erase(std::string_view name) override { disk.erase(name); }
  void patch(std::string_view /*name*/, std::string_view /*difference*/) override { FAIL(); }

  fronts::given_answer begin(const std::string& id, std::uint64_t seen) {
    return table.apply(fronts::begin_once{id, ++attempts, id, 1, false, 80'000, bytes_max, now_ms, 7, seen},
                       {std::chrono::milliseconds{now_ms}});
  }
  void answer(const std::string& id) {
    const auto begun = begin(id, table.archive.position);
    ASSERT_TRUE(table.apply(fronts::end_once{id, {begun.attempt, 200, id + std::string(100'000, '.')}, id}));
  }

  fronts::stored_responses table;
  consensus::rows::map_view disk;
  std::uint64_t attempts = 0, bytes_max = fronts::stored_responses::memory_bytes_max;
  std::int64_t now_ms = 1;
};

TEST(http_idempotency, a_key_that_went_to_disk_after_its_lookup_is_not_run_again) {
  archiving_table stored;
  stored.begin("open", 0);
  const auto seen = stored.table.answer(consensus::responses::find_response{"twice", 1}).position;
  stored.answer("twice");
  for (int id = 0; id < 300; ++id) stored.answer(std::to_string(id));
  EXPECT_LT(stored.table.by_id.bytes, 2 * consensus::responses::response_archive::recent_bytes);
  EXPECT_EQ(stored.begin("twice", seen).verdict, fronts::key_verdict::look_first);
  EXPECT_EQ(stored.begin("twice", 0).verdict, fronts::key_verdict::look_first);
  EXPECT_THAT(stored.table.archive.find("twice", stored.disk).value().body, StartsWith("twice."));
  EXPECT_EQ(stored.begin("open", 0).attempt, 1U) << "a request without a response stays in memory";
  stored.bytes_max = 25u << 20;
  EXPECT_EQ(stored.begin("new", stored.table.archive.position).verdict, fronts::key_verdict::no_room);
}

TEST(http_idempotency, the_disk_keeps_each_response_for_its_retention_and_reaches_a_steady_state) {
  archiving_table stored;
  for (int id = 0; id < 1000; ++id, stored.now_ms += 250) {
    stored.answer(std::to_string(id));
    const auto oldest = std::to_string(std::max(id - 319, 0));
    ASSERT_TRUE(stored.table.by_id.find(oldest, stored.now_ms) ||
                stored.table.archive.find(oldest, stored.disk));
    ASSERT_LE(stored.table.archive.generations.size(), 12U);
    ASSERT_LT(stored.table.archive.stored_bytes(), 320U * 100'000);
  }
  EXPECT_FALSE(stored.table.archive.find("0", stored.disk));
  EXPECT_EQ(consensus::rows::dropped_ranges(stored.disk).size(), 1U);
}

TEST(http_idempotency, responses_of_all_ages_move_to_disk_in_few_generations) {
  consensus::responses::response_archive archive;
  consensus::rows::map_view disk;
  archive.open(7);
  for (std::int64_t now_ms = 0; now_ms < 100'000; now_ms += 100)
    archive.add(std::to_string(now_ms), {.status = 200, .expires_ms = now_ms + 500}, now_ms, 86'400'000,
                disk);
  EXPECT_EQ(archive.generations.size(), 1U);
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

// SPDX-License-Identifier: BSD-3-Clause
// Goal: requests that are submitted in one message have the same outcomes as if submitted separately, and
// their results keep their order.
// Method: three replicas run in virtual time.
#include "bulwark/consensus/submit_several.hpp"

#include <gmock/gmock.h>

#include "replica_group.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;
using namespace std::chrono_literals;
using testing::ElementsAre;

class several_submits : public testing::Test {
 protected:
  using reply_list = std::vector<std::string>;

  static submit of_kind(request_kind kind, std::string payload = {}) {
    return {static_cast<std::uint8_t>(kind), std::move(payload), 60'000};
  }
  static submit write(std::string payload) { return of_kind(request_kind::write, std::move(payload)); }

  /// When the response arrives, the returned list is filled with the reply or the failure of each request.
  std::shared_ptr<reply_list> ask(std::uint32_t node, const std::vector<submit>& requests) {
    auto replies = std::make_shared<reply_list>();
    const auto asker = [replies, requests](caf::event_based_actor* self, const caf::actor& replica) {
      self->request(replica, caf::infinite, submit_several{requests})
          .then(
              [replies](const submit_results& results) {
                for (const auto& result : results.all) {
                  if (result.outcome == done) {
                    replies->push_back(result.reply);
                  } else {
                    replies->push_back(result.outcome == unknown ? "unknown" : "not done");
                  }
                }
                if (results.all.empty()) replies->push_back("nothing");
              },
              [replies](const caf::error&) { replies->push_back("error"); });
    };
    group.system().get().spawn(asker, group.replica(node));
    group.system().settle();
    return replies;
  }

  /// After this call, `node` answers stale reads immediately.
  void fetch_read_index(std::uint32_t node) {
    ASSERT_EQ(ask(node, {of_kind(request_kind::stale_read)})->size(), 1u);
  }

  replica_group group{3};
  const std::uint32_t leader = group.leader(), follower = leader % 3 + 1;
};

TEST_F(several_submits, are_told_in_their_order_though_they_end_in_another) {
  fetch_read_index(leader);
  EXPECT_THAT(*ask(leader, {write("a"), of_kind(request_kind::stale_read), write("b")}),
              ElementsAre("1", "", "2"));
  EXPECT_THAT(*ask(follower, {write("c"), write("d")}), ElementsAre("3", "4"));
  EXPECT_THAT(*ask(leader, {}), ElementsAre("nothing"));
}

TEST_F(several_submits, are_told_apart_from_others_that_wait_beside_them) {
  group.isolate(leader, true);
  const auto first = ask(leader, {write("a"), write("b")});
  const auto alone = group.write(leader, "c");
  group.system().settle();
  const auto last = ask(leader, {write("d"), write("e"), write("f")});
  group.isolate(leader, false);
  group.system().advance(1s);
  EXPECT_THAT(*first, ElementsAre("1", "2"));
  EXPECT_EQ(alone->result.value_or(submit_result{}).reply, "3");
  EXPECT_THAT(*last, ElementsAre("4", "5", "6"));
}

TEST_F(several_submits, do_nothing_if_one_cannot_be_taken) {
  EXPECT_THAT(*ask(leader, {write("a"), submit{9, "b", 0}}), ElementsAre("error"));
  EXPECT_THAT(*ask(leader, {write("c")}), ElementsAre("1"));
}

TEST_F(several_submits, keep_what_is_known_when_the_replica_ends) {
  ASSERT_THAT(*ask(leader, {write("a")}), ElementsAre("1"));
  fetch_read_index(leader);
  group.isolate(leader, true);
  const auto replies = ask(leader, {write("b"), of_kind(request_kind::stale_read)});
  ASSERT_THAT(*replies, testing::IsEmpty());
  group.kill(leader);
  group.system().settle();
  EXPECT_THAT(*replies, ElementsAre("unknown", "a "));
}

}  // namespace
}  // namespace bulwark::test

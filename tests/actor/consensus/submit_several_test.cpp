// SPDX-License-Identifier: BSD-3-Clause
// Goal: submits that come in one message end as they would have alone, and are told in their order.
// Method: three replicas under virtual time.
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
  using words = std::vector<std::string>;

  static submit of_kind(request_kind kind, std::string payload = {}) {
    return {static_cast<std::uint8_t>(kind), std::move(payload), 60'000};
  }
  static submit write(std::string payload) { return of_kind(request_kind::write, std::move(payload)); }

  /// Filled once the answer is there: with the replies, or why there are none.
  std::shared_ptr<words> ask(std::uint32_t node, const std::vector<submit>& all) {
    auto heard = std::make_shared<words>();
    const auto asker = [heard, all](caf::event_based_actor* self, const caf::actor& replica) {
      self->request(replica, caf::infinite, submit_several{all})
          .then(
              [heard](const submit_results& results) {
                for (const auto& one : results.all)
                  heard->push_back(one.outcome == done      ? one.reply
                                   : one.outcome == unknown ? "unknown"
                                                            : "not done");
                if (results.all.empty()) heard->push_back("nothing");
              },
              [heard](const caf::error&) { heard->push_back("error"); });
    };
    group.system().get().spawn(asker, group.replica(node));
    group.system().settle();
    return heard;
  }

  /// From now on stale reads are answered there at once.
  void vouch_for(std::uint32_t node) {
    ASSERT_EQ(ask(node, {of_kind(request_kind::stale_read)})->size(), 1u);
  }

  replica_group group{3};
  const std::uint32_t leader = group.leader(), follower = leader % 3 + 1;
};

TEST_F(several_submits, are_told_in_their_order_though_they_end_in_another) {
  vouch_for(leader);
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
  vouch_for(leader);
  group.isolate(leader, true);
  const auto heard = ask(leader, {write("b"), of_kind(request_kind::stale_read)});
  ASSERT_THAT(*heard, testing::IsEmpty());
  group.kill(leader);
  group.system().settle();
  EXPECT_THAT(*heard, ElementsAre("unknown", "a "));
}

}  // namespace
}  // namespace bulwark::test

// SPDX-License-Identifier: BSD-3-Clause
#include "core/keys/takeover_watch.hpp"

#include <gmock/gmock.h>

namespace bulwark::consensus::keys {

// Goal: only hosts that allow it and seem to have failed lose their keys during their leases. Method:
// scripted views.
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

struct takeover_choice : testing::Test {
  void show(duration sent, duration received) {
    watch.on_view(
        {.hosts = {self, other, with_lease}, .extension = {.preemptible_hosts = {self.id, other.id}}}, self,
        instant{sent}, instant{received});
  }
  [[nodiscard]] std::vector<holder> chosen(bool leads_partition, bool are_all_lost = false) const {
    return watch.to_preempt(leads_partition, [=](std::uint32_t) { return are_all_lost; });
  }

  holder self{10, 1, 1}, other{20, 2, 1}, with_lease{30, 1, 1};
  takeover_watch watch;
};

TEST_F(takeover_choice, it_takes_the_hosts_of_lost_nodes_and_the_earlier_hosts_of_its_own) {
  show(0s, 0s);
  EXPECT_THAT(chosen(false), ElementsAre());
  EXPECT_THAT(chosen(false, true), ElementsAre(other));
  other.node = self.node;
  show(0s, 0s);
  EXPECT_THAT(chosen(false), ElementsAre(other));
}

TEST_F(takeover_choice, silence_counts_only_in_a_partition_and_leaves_out_the_delays_of_the_observer) {
  show(0s, 2s);
  show(2999ms, 3s);
  EXPECT_THAT(chosen(true), ElementsAre());
  show(3s, 3s);
  EXPECT_THAT(chosen(true), ElementsAre(other));
  EXPECT_THAT(chosen(false), ElementsAre());
  ++other.turn;
  show(4s, 4s);
  EXPECT_THAT(chosen(true), ElementsAre());
}

}  // namespace

}  // namespace bulwark::consensus::keys

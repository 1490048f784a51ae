// SPDX-License-Identifier: BSD-3-Clause
// Goal: a request to a service goes to an instance that can answer now, preferably on the local node.
// Method: nodes look up the names of a group in their first and second incarnations.
#include "node/instance_to_ask.hpp"

#include <gtest/gtest.h>

#include "bulwark/supervision/core/membership_group.hpp"

namespace bulwark::node {
namespace {

class instance_to_ask_test : public testing::Test {
 protected:
  /// Registers `name` for the first incarnation of `node`.
  void serve(const std::string& name, std::uint32_t node) {
    apply(members::command{members::join{{node, 1}, {}, {}}});
    apply(members::command{members::ready{{node, 1}}});
    apply(names::command{names::claim{name, {node, 1}, 1}});
  }
  [[nodiscard]] std::string asked_by(const node_life& self) const {
    return instance_to_ask(group_.names(), "till", self);
  }

 private:
  void apply(const group_command& request) {
    group_changes changes;
    (void)group_.apply(request, changes);
  }

  membership_group group_;
};

TEST_F(instance_to_ask_test, is_none_if_only_other_services_are_there) {
  serve("tiller/1", 1);
  EXPECT_EQ(asked_by({1, 1}), "");
}

TEST_F(instance_to_ask_test, is_the_service_itself_before_any_instance) {
  serve("till/1", 1);
  serve("till", 2);
  EXPECT_EQ(asked_by({1, 1}), "till");
}

TEST_F(instance_to_ask_test, is_that_of_this_node_if_it_has_one) {
  serve("till/1", 1);
  serve("till/2", 2);
  EXPECT_EQ(asked_by({2, 1}), "till/2");
  EXPECT_EQ(asked_by({3, 1}), "till/1");
}

TEST_F(instance_to_ask_test, is_that_of_an_earlier_life_only_if_there_is_no_other) {
  serve("till/1", 1);
  EXPECT_EQ(asked_by({1, 2}), "till/1");
  serve("till/2", 2);
  EXPECT_EQ(asked_by({1, 2}), "till/2");
}

}  // namespace
}  // namespace bulwark::node

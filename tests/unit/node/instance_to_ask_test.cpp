// SPDX-License-Identifier: BSD-3-Clause
// Goal: a question to a service goes to somebody who can answer it now, and to this node if that can.
// Method: the names of a group, as nodes see them in this life and the next.
#include "node/instance_to_ask.hpp"

#include <gtest/gtest.h>

#include "bulwark/supervision/core/membership_group.hpp"

namespace bulwark::node {
namespace {

class instance_to_ask_test : public testing::Test {
 protected:
  /// By the first life of that node.
  void serve(const std::string& name, std::uint32_t node) {
    tell(members::command{members::join{{node, 1}, {}, {}}});
    tell(members::command{members::ready{{node, 1}}});
    tell(names::command{names::claim{name, {node, 1}, 1}});
  }
  [[nodiscard]] std::string asked_by(const node_life& self) const {
    return instance_to_ask(group_.names(), "till", self);
  }

 private:
  void tell(const group_command& what) {
    group_changes changes;
    (void)group_.apply(what, changes);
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

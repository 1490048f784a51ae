// SPDX-License-Identifier: BSD-3-Clause
// Goal: a rollback breaks no stored key whose new fields still have their defaults.
// Method: hosts with two versions of a nested state take turns on one table, in virtual time.
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/keyed_service.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "virtual_nodes.hpp"

namespace bulwark::test::rollback {

struct old_line {
  int pieces = 0;
};
BULWARK_FIELDS(old_line)
struct old_cart {
  std::vector<old_line> lines{};
};
BULWARK_FIELDS(old_cart)

struct new_line {
  int pieces = 0;
  int tax = 19;
};
BULWARK_FIELDS(new_line)
struct new_cart {
  std::vector<new_line> lines{};
  std::string currency = "EUR";
};
BULWARK_FIELDS(new_cart)

/// Answers every action with the number of lines, or with the tax if it is asked for that.
template <class Cart>
caf::behavior shopping(keyed_actor<Cart>* self) {
  return handlers(self, [self](const std::string& action) {
    auto& lines = self->kept().lines;
    if (action == "add") lines.push_back({1});
    if constexpr (std::is_same_v<Cart, new_cart>) {
      if (action == "lower tax") lines.front().tax = 7;
      if (action == "read tax") return lines.front().tax;
    }
    return static_cast<int>(lines.size());
  });
}

class keyed_rollback_test : public virtual_nodes<consensus::keys::replicated_table> {
 protected:
  template <class Cart>
  void deploy() {
    stop_all();
    auto spec = consensus::key_host_child(ties(1), keyed_kind_of("cart", {}, shopping<Cart>),
                                          [this](std::uint32_t) { return host; });
    spec.ref = host = make_stable_ref(world.system());
    start(1, std::move(spec));
  }
  std::optional<int> call(const std::string& key, const std::string& action) {
    return await(ask<int>(keyed_ref{host}[key], std::chrono::seconds{30}, action)).value;
  }

  caf::actor host;
};

TEST_F(keyed_rollback_test, keys_keep_their_schema_until_a_new_field_is_changed) {
  deploy<old_cart>();
  for (const auto* key : {"only read", "changed", "upgraded"}) call(key, "add");

  deploy<new_cart>();
  EXPECT_EQ(call("only read", "read tax"), 19);
  EXPECT_EQ(call("changed", "add"), 2);
  call("upgraded", "lower tax");

  deploy<old_cart>();
  EXPECT_EQ(call("only read", "count"), 1);
  EXPECT_EQ(call("changed", "count"), 2);
  EXPECT_EQ(call("upgraded", "add"), std::nullopt) << "the old release would lose the tax";

  deploy<new_cart>();
  EXPECT_EQ(call("upgraded", "read tax"), 7);
}

}  // namespace bulwark::test::rollback

// SPDX-License-Identifier: BSD-3-Clause
// Goal: neither an upgrade nor a rollback breaks a stored key, or changes its value.
// Method: hosts with two versions of a nested state take turns on one table, in virtual time.
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/node_warnings.hpp"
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

struct cart_with_gift {
  std::vector<old_line> lines{old_line{1}, old_line{1}};
};
BULWARK_FIELDS(cart_with_gift)

struct incompatible_cart {
  std::string owner{};
  std::vector<old_line> lines{};
};
BULWARK_FIELDS(incompatible_cart)

inline int serial_number = 0;
struct numbered_cart {
  std::vector<old_line> lines{old_line{++serial_number}};
};
BULWARK_FIELDS(numbered_cart)

/// Answers every action with the number of lines, or with the tax if it is asked for that.
template <class Cart>
caf::behavior shopping(keyed_actor<Cart>* self) {
  return handlers(self, [self](const std::string& action) {
    auto& lines = self->kept().lines;
    if (action == "add") lines.push_back({1});
    if (action == "clear") self->kept().lines.clear();
    if (action == "erase") self->erase();
    if (action == "double") lines.front().pieces *= 2;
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
  void deploy(const keyed_options& options = {}) {
    stop_all();
    auto spec = consensus::key_host_child(ties(1), keyed_kind_of("cart", options, shopping<Cart>),
                                          [this](std::uint32_t) { return host; });
    spec.ref = host = make_stable_ref(world.system());
    start(1, std::move(spec));
  }
  std::optional<int> call(const std::string& key, const std::string& action) {
    return await(ask<int>(keyed_ref{host}[key], std::chrono::seconds{30}, action)).value;
  }

  caf::actor host;
};

TEST_F(keyed_rollback_test, an_older_release_serves_all_keys_and_loses_no_new_field) {
  deploy<old_cart>();
  for (const auto* key : {"only read", "changed", "upgraded"}) call(key, "add");

  deploy<new_cart>();
  EXPECT_EQ(call("only read", "read tax"), 19);
  EXPECT_EQ(call("changed", "add"), 2);
  call("upgraded", "lower tax");
  call("created", "add");

  deploy<old_cart>();
  EXPECT_EQ(call("only read", "count"), 1);
  EXPECT_EQ(call("changed", "count"), 2);
  EXPECT_EQ(call("created", "double"), 1);
  EXPECT_EQ(call("upgraded", "add"), 2);
  EXPECT_EQ(call("upgraded", "double"), std::nullopt) << "it is unknown whether that is still the same line";

  deploy<new_cart>();
  EXPECT_EQ(call("upgraded", "read tax"), 7);
}

TEST_F(keyed_rollback_test, a_new_default_applies_only_to_new_and_erased_keys) {
  deploy<old_cart>();
  for (const auto* action : {"clear", "erase"}) {
    call(action, "add");
    EXPECT_EQ(call(action, action), 0);
  }
  EXPECT_EQ(await(ask(state, std::chrono::seconds{1}, consensus::keys::count{})).value->bytes, 0u);

  deploy<cart_with_gift>();
  EXPECT_EQ(call("clear", "count"), 0);
  EXPECT_EQ(call("erase", "count"), 2);
  EXPECT_EQ(call("new", "count"), 2);
  call("clear", "add");
  call("clear", "add");

  deploy<old_cart>();
  EXPECT_EQ(call("clear", "count"), 2) << "it had reached the other release's default";
}

TEST_F(keyed_rollback_test, a_new_default_is_a_named_problem_if_keys_were_reset_without_a_note) {
  for (const std::uint64_t turn : {1, 2})  // A host of version 1 comes and goes.
    await(ask(state, std::chrono::seconds{1},
              consensus::keys::exchange{.host = {9, 9, turn}, .leaves = turn == 2}));
  const auto warns = testing::Contains(testing::Field(&node_warning::about, "changed-default/cart"));
  deploy<old_cart>();
  EXPECT_EQ(call("absent", "count"), 0);
  deploy<numbered_cart>();
  EXPECT_EQ(call("numbered", "count"), 1) << "a computed default is never replaced";
  deploy<new_cart>();
  EXPECT_EQ(call("absent", "count"), 0);
  EXPECT_THAT(process_warnings().all(), testing::Not(warns)) << "a new field is no new default";
  deploy<cart_with_gift>();
  EXPECT_EQ(call("absent", "count"), 0);
  EXPECT_THAT(process_warnings().all(), warns);
  deploy<cart_with_gift>({.accepts_new_default = true});
  EXPECT_EQ(call("absent", "count"), 2);
  EXPECT_THAT(process_warnings().all(), testing::Not(warns));
}

TEST_F(keyed_rollback_test, a_rollback_to_fewer_fields_is_no_new_default) {
  for (const std::uint64_t turn : {1, 2})
    await(ask(state, std::chrono::seconds{1},
              consensus::keys::exchange{.host = {9, 9, turn}, .leaves = turn == 2}));
  deploy<new_cart>();
  EXPECT_EQ(call("absent", "count"), 0);
  deploy<old_cart>();
  EXPECT_EQ(call("absent", "count"), 0);
  EXPECT_THAT(process_warnings().all(),
              testing::Not(testing::Contains(testing::Field(&node_warning::about, "changed-default/cart"))));
}

TEST_F(keyed_rollback_test, an_unreadable_state_fails_every_waiting_request_and_is_reported_for_a_while) {
  deploy<old_cart>();
  call("k", "add");
  deploy<incompatible_cart>();
  const auto request = ask<int>(keyed_ref{host}["k"], std::chrono::seconds{30}, std::string{"count"});
  cut_off = {1};
  const auto replies = {testkit::started(world.system(), request), testkit::started(world.system(), request)};
  world.drain();
  cut_off = {};
  world.advance(std::chrono::seconds{5});
  for (const auto& reply : replies) EXPECT_EQ(reply->error.value(), caf::sec::unexpected_message);
  const auto warns = testing::Contains(testing::Field(&node_warning::about, "key-schema/cart"));
  EXPECT_THAT(process_warnings().all(), warns);
  world.advance(std::chrono::minutes{6});
  EXPECT_THAT(process_warnings().all(), testing::Not(warns));
}

}  // namespace bulwark::test::rollback

// SPDX-License-Identifier: BSD-3-Clause
// Goal: the state of a service outlives its crashes, unless it is the state that it crashes of.
// Method: a supervised service in virtual time, whose points are in memory.
#include "bulwark/supervision/recoverable_actor.hpp"

#include "supervisor_fixture.hpp"

namespace bulwark {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct tally_state {
  std::int64_t sum = 0;
  bool poisoned = false;
};
BULWARK_OBJECT(tally_state, BULWARK_FIELD(sum), BULWARK_FIELD(poisoned))

constexpr std::int64_t spoilt = -1;

/// Adds numbers up; crashes on "crash", obeys "save", "quit" and "poison" (after which it saves a state that
/// it cannot begin with). On "ask" it adds what another actor answers, 10, and on "watch" 100 when one ends.
/// After "spoil" it can begin, and asks somebody, but fails with the first number.
class tally : public recoverable_actor<tally_state> {
 public:
  using recoverable_actor::recoverable_actor;

  caf::behavior make_behavior() override {
    if (state.poisoned) throw std::runtime_error{"cannot begin with this"};
    set_down_handler([this](caf::down_msg&) { state.sum += 100; });
    if (state.sum == spoilt) request(another(), caf::infinite, std::int64_t{0}).then([](std::int64_t) {});
    return {
        [this](std::int64_t number) {
          if (state.sum == spoilt) throw std::runtime_error{"cannot go on with this"};
          return state.sum += number;
        },
        [this](const std::string& order) {
          if (order == "crash") throw std::runtime_error{"told to"};
          if (order.starts_with("save")) save();
          if (order == "save and crash") throw std::runtime_error{"too early"};
          if (order == "quit") quit();
          if (order == "poison") state.poisoned = true;
          if (order == "spoil") state.sum = spoilt;
          if (order.starts_with("ask")) ask(order == "ask and save");
          if (order == "watch") monitor(another());  // which ends at once, as nobody holds it
        },
    };
  }

 private:
  caf::actor another() { return system().spawn(recorder_behavior, caf::actor{}, log_of_numbers{}); }

  void ask(bool and_save) {
    request(another(), caf::infinite, std::int64_t{9}).then([this, and_save](std::int64_t ten) {
      state.sum += ten;
      if (and_save) save();
    });
  }
};

class recovery_test : public supervisor_fixture {
 protected:
  child service_with(recovery_options options, restart_type restart = restart_type::permanent) {
    points = make_recovery(std::move(options));
    child service;
    service.spec.id = "tally";
    service.spec.restart = restart;
    service.spec.delays.reset_after = duration::zero();
    service.ref = ref = make_stable_ref(world.system(), {"tally"});
    service.recovery = points;
    service.start = [points = points](caf::actor_system& system, const caf::actor&) -> caf::actor {
      return system.spawn<tally>(points);
    };
    return service;
  }

  void supervise(recovery_options options, restart_type restart = restart_type::permanent) {
    start(restart_strategy::one_for_one, {service_with(std::move(options), restart)});
  }

  /// The same below a supervisor "s" that is restarted at once whenever it ends.
  void supervise_below(child service) {
    auto sub = supervisor_child(below("s", restart_strategy::one_for_one, {std::move(service)}));
    sub.spec.delays.reset_after = duration::zero();
    sub.spec.shutdown = shutdown_policy::within(1s);
    start(restart_strategy::one_for_one, {sub}, supervisor_flags::unlimited);
  }

  std::int64_t add(std::int64_t number) {
    const auto reply = testkit::ask<std::int64_t>(world.system(), ref, number);
    world.drain();
    return reply->value.value_or(-1);
  }

  std::vector<std::string> told(event_kind kind) {
    std::vector<std::string> lines;
    for (const auto& event : recorder.events())
      if (event.kind == kind) lines.push_back(to_string(event));
    return lines;
  }

  std::shared_ptr<recovery_store> store = make_memory_recovery_store();
  recovery_ptr points;
  caf::actor ref;
};

TEST_F(recovery_test, the_state_of_the_last_point_is_there_after_a_crash) {
  supervise({.rules = {.every_messages = 3}});
  for (const int number : {1, 2, 3, 4}) add(number);
  tell(ref, "crash");
  EXPECT_EQ(add(0), 6) << "what came since the last point is lost";
  EXPECT_THAT(told(event_kind::restored),
              ElementsAre("restored tally (point 1; the state of its last recovery point)"));
}

TEST_F(recovery_test, a_service_without_rules_is_saved_when_it_says_so) {
  supervise({});
  add(5);
  tell(ref, "save");
  add(7);
  tell(ref, "crash");
  EXPECT_EQ(add(0), 5);
}

TEST_F(recovery_test, a_service_may_say_so_when_it_gets_an_answer) {
  supervise({});
  tell(ref, "ask and save");
  tell(ref, "crash");
  EXPECT_EQ(add(0), 10);
}

TEST_F(recovery_test, what_an_answer_or_the_end_of_another_actor_changed_is_saved_as_well) {
  for (const auto& [order, sum] : {std::pair{"ask", 10}, std::pair{"watch", 100}}) {
    supervise({.rules = {.every_messages = 1}, .store = make_memory_recovery_store()});
    tell(ref, order);
    tell(ref, "crash");
    EXPECT_EQ(add(0), sum) << order;
    caf::anon_send_exit(root_, caf::exit_reason::user_shutdown);
    world.drain();
  }
}

TEST_F(recovery_test, what_an_answer_changed_since_the_last_point_is_saved_at_an_orderly_end) {
  supervise({.rules = {.every_messages = 1}, .store = store});
  tell(ref, "ask");
  caf::anon_send_exit(root_, caf::exit_reason::user_shutdown);
  world.drain();
  supervise({.store = store});
  EXPECT_EQ(add(0), 10);
}

TEST_F(recovery_test, a_message_that_fails_leaves_no_trace_in_a_point) {
  supervise({});
  add(5);
  tell(ref, "save");
  add(7);
  tell(ref, "save and crash");
  EXPECT_EQ(add(0), 5);
  EXPECT_THAT(points->points(), ElementsAre(1));
}

TEST_F(recovery_test, a_save_comes_some_time_after_a_message_though_no_other_one_follows) {
  supervise({.rules = {.every = 10s}});
  add(5);
  world.advance(9s);
  add(7);
  world.advance(1s);
  add(9);
  tell(ref, "crash");
  EXPECT_EQ(add(0), 12);
  world.advance(20s);
  tell(ref, "crash");
  EXPECT_EQ(add(0), 12);
}

TEST_F(recovery_test, an_orderly_end_saves_and_a_new_tree_begins_there) {
  supervise({.store = store}, restart_type::temporary);
  add(5);
  tell(ref, "quit");
  supervise({.store = store});
  EXPECT_EQ(add(0), 5);
}

TEST_F(recovery_test, a_supervisor_that_stops_its_child_lets_it_save) {
  supervise({.store = store});
  add(5);
  caf::anon_send_exit(root_, caf::exit_reason::user_shutdown);
  world.drain();
  supervise({.store = store});
  EXPECT_EQ(add(0), 5);
}

TEST_F(recovery_test, a_state_that_its_service_cannot_begin_with_is_given_up_for_the_one_before) {
  supervise({});
  add(5);
  tell(ref, "save");
  tell(ref, "poison");
  tell(ref, "save");
  tell(ref, "crash");
  world.advance(1min);
  EXPECT_EQ(add(0), 5);
  EXPECT_THAT(told(event_kind::point_given_up),
              ElementsAre("point_given_up tally (point 2; its service crashed right after it was restored)"));
}

TEST_F(recovery_test, so_is_one_that_fails_with_its_first_message_whatever_it_asked_others_before) {
  supervise({.rules = {.every_messages = 1}});
  add(5);
  tell(ref, "spoil");
  for (int crash = 0; crash < 3; ++crash) add(1);  // the first one is not blamed on what it was restored from
  EXPECT_EQ(add(0), 5);
  EXPECT_EQ(told(event_kind::point_given_up).size(), 1u);
}

TEST_F(recovery_test, if_no_point_works_the_service_begins_afresh) {
  supervise({.rules = {.keep = 1}});
  add(5);
  tell(ref, "poison");
  tell(ref, "save");
  tell(ref, "crash");
  world.advance(1min);
  EXPECT_EQ(add(0), 0);
}

TEST_F(recovery_test, a_message_that_crashes_the_service_again_and_again_does_not_cost_its_state) {
  supervise({});
  add(5);
  tell(ref, "save");
  for (int crash = 0; crash < 5; ++crash) {
    tell(ref, "crash");
    EXPECT_EQ(add(0), 5);
  }
  EXPECT_THAT(told(event_kind::point_given_up), IsEmpty());
}

TEST_F(recovery_test, a_service_that_is_killed_again_and_again_keeps_its_state) {
  supervise({});
  add(5);
  tell(ref, "save");
  for (int round = 0; round < 5; ++round) kill("tally");
  EXPECT_EQ(add(0), 5) << "nothing was wrong with it";
  EXPECT_THAT(told(event_kind::point_given_up), IsEmpty());
}

TEST_F(recovery_test, a_service_whose_supervisor_is_killed_again_and_again_keeps_its_state_in_any_schedule) {
  supervise_below(service_with({}));
  add(5);
  tell(ref, "save");
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    world.shuffle(seed);
    kill("s");
  }
  EXPECT_EQ(add(0), 5) << "nothing was wrong with it";
  EXPECT_THAT(told(event_kind::point_given_up), IsEmpty());
}

/// The second start hangs, as all else goes on within it: its supervisor is given up and replaced.
TEST_F(recovery_test, a_start_that_goes_on_after_it_was_replaced_takes_nothing_from_its_successor) {
  auto service = service_with({});
  int starts = 0;
  service.start = [&, start = service.start](auto& system, const auto& supervisor) {
    if (++starts == 2) {
      const auto down = testkit::ask<caf::ok_atom>(world.system(), root_, terminate_child{"s"});
      world.advance(1min);
      const auto up = testkit::ask<child_started>(world.system(), root_, restart_child{"s"});
      world.drain();
      EXPECT_EQ(add(7), 12) << "by the successor";
    }
    return start(system, supervisor);
  };
  supervise_below(service);
  add(5);
  tell(ref, "save");
  tell(ref, "crash");
  EXPECT_EQ(starts, 3);
  tell(ref, "save");
  tell(ref, "crash");
  EXPECT_EQ(add(0), 12);
}

TEST_F(recovery_test, damaged_points_and_those_of_another_version_are_skipped_and_told) {
  store->write(1, encode_recovery_point(std::string(9, '\0'), 1), {});
  store->write(2, "rubbish", {});
  store->write(3, encode_recovery_point("", 2), {});
  store->write(4, encode_recovery_point("short", 1), {});
  store->write(5, encode_recovery_point(std::string(10, '\0'), 1), {});
  supervise({.store = store});
  const auto given_up = told(event_kind::point_given_up);
  ASSERT_EQ(given_up.size(), 4U);
  EXPECT_THAT(given_up[0], HasSubstr("point 5; its state is not understood"));
  EXPECT_THAT(given_up[1], HasSubstr("point 4; its state is not understood"));
  EXPECT_THAT(given_up[2], HasSubstr("point 3; its state has version 2; expected 1"));
  EXPECT_THAT(given_up[3], HasSubstr("point 2; it is not a recovery point, or is truncated"));
  EXPECT_THAT(told(event_kind::restored), ElementsAre(HasSubstr("point 1")));
  EXPECT_THAT(store->numbers(), ElementsAre(1));
}

/// Cannot be saved when it ends.
struct shy_state {
  bool asked = false;

  bool& unless_asked() { return asked ? throw std::runtime_error{"cannot be written"} : asked; }
};
BULWARK_OBJECT(shy_state, BULWARK_FIELD(unless_asked()))

class shy_service : public recoverable_actor<shy_state> {
 public:
  using recoverable_actor::recoverable_actor;
  caf::behavior make_behavior() override {
    return {[this](const std::string&) {
      state.asked = true;
      quit();
    }};
  }
};

TEST_F(recovery_test, a_state_that_cannot_be_written_at_an_orderly_end_is_told) {
  points = make_recovery({.sink = recorder.sink(), .path = "shy"});
  tell(world.system().spawn<shy_service>(points), "quit");
  EXPECT_THAT(told(event_kind::point_lost), ElementsAre("point_lost shy (cannot be written)"));
}

/// Saves when it has had nothing to do for a minute.
class thrifty_service : public recoverable_actor<tally_state> {
 public:
  using recoverable_actor::recoverable_actor;
  caf::behavior make_behavior() override {
    return {[this](std::int64_t number) { state.sum += number; }, caf::after(1min) >> [this] { save(); }};
  }
};

TEST_F(recovery_test, a_service_may_save_when_it_has_nothing_to_do) {
  points = make_recovery();
  const auto service = world.system().spawn<thrifty_service>(points);
  caf::anon_send(service, std::int64_t{5});
  world.advance(59s);
  EXPECT_THAT(points->points(), IsEmpty());
  world.advance(1s);
  EXPECT_THAT(points->points(), ElementsAre(1));
  ask_to_stop(service);
}

/// Takes nothing.
struct broken_store final : recovery_store {
  std::vector<std::uint64_t> numbers() const override { return {7}; }
  std::optional<std::string> read(std::uint64_t) const override { throw std::runtime_error{"cannot read"}; }
  void write(std::uint64_t, std::string, const std::vector<std::uint64_t>&) override {
    throw std::runtime_error{"disk full"};
  }
  void set_aside(std::uint64_t) override { throw std::runtime_error{"cannot rename"}; }
  void flush() override { throw std::runtime_error{"disk full"}; }
};

TEST_F(recovery_test, trouble_with_the_store_is_told_and_the_service_goes_on) {
  supervise({.store = std::make_shared<broken_store>()});
  EXPECT_EQ(add(5), 5);
  tell(ref, "save");
  EXPECT_EQ(add(5), 10);
  EXPECT_FALSE(points->flush(instant{}));
  EXPECT_THAT(told(event_kind::point_given_up),
              ElementsAre(HasSubstr("cannot read; it could not be set aside: cannot rename")));
  EXPECT_THAT(told(event_kind::point_lost), ElementsAre(HasSubstr("disk full"), HasSubstr("disk full")));
}

TEST(recovery, refuses_rules_that_cannot_work) {
  EXPECT_THROW((void)make_recovery({.rules = {.keep = 0}}), std::invalid_argument);
  EXPECT_THROW((void)make_recovery({.store = nullptr}), std::invalid_argument);
  child shared;
  shared.spec.id = "w";
  shared.start = [](caf::actor_system&, const caf::actor&) -> caf::actor { return {}; };
  shared.recovery = make_recovery();
  supervisor_flags flags;
  flags.strategy = restart_strategy::simple_one_for_one;
  EXPECT_THAT(validate(flags, std::vector{shared}), HasSubstr("cannot share their recovery points"));
}

}  // namespace
}  // namespace bulwark

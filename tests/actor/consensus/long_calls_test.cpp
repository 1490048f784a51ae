// SPDX-License-Identifier: BSD-3-Clause
// Goal: a long command or query causes no election, and the state machine still gets one call at a time, in
// log order.
// Method: a long call advances virtual time and runs all other actors before it returns. The state machine
// detects any concurrent call. The exit of a replica is tested with real threads.
#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <future>
#include <random>
#include <set>
#include <sstream>

#include "bulwark/actors/node_config.hpp"
#include "replica_group.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;
using namespace std::chrono_literals;

using busy_flag = std::shared_ptr<std::atomic<bool>>;

void expect_free(const busy_flag& busy, const char* call) {
  EXPECT_FALSE(*busy) << call << " in a long call";
}

class watched_cursor final : public state_cursor {
 public:
  watched_cursor(std::unique_ptr<state_cursor> inner, busy_flag busy)
      : inner_{std::move(inner)}, busy_{std::move(busy)} {}
  ~watched_cursor() override { expect_free(busy_, "the end of a cursor"); }

  bool next(std::size_t bytes_max, bytes& piece) override {
    expect_free(busy_, "a cursor");
    return inner_->next(bytes_max, piece);
  }

 private:
  const std::unique_ptr<state_cursor> inner_;
  const busy_flag busy_;
};

/// Calls `during_call` inside each command or query that begins with "long".
class slow_machine final : public state_machine {
 public:
  explicit slow_machine(std::function<void()> during_call) : during_call_{std::move(during_call)} {}
  ~slow_machine() override { expect_free(busy_, "the end of the machine"); }

  bytes apply(const bytes& command) override {
    take_time(command);
    return inner_.apply(command);
  }
  [[nodiscard]] bytes query(const bytes& question) const override {
    take_time(question);
    return inner_.query(question);
  }
  void stamp(bytes&) override { expect_free(busy_, "stamp"); }
  [[nodiscard]] bool may_take_long(std::string_view payload) const override {
    expect_free(busy_, "a call");
    return *busy_ = payload.starts_with("long");  // the other thread may begin at once
  }
  [[nodiscard]] bool understands() const override {
    expect_free(busy_, "understands");
    return true;
  }
  [[nodiscard]] std::unique_ptr<state_cursor> begin_save() override {
    expect_free(busy_, "begin_save");
    return std::make_unique<watched_cursor>(inner_.begin_save(), busy_);
  }
  [[nodiscard]] std::unique_ptr<state_restorer> begin_restore() override {
    expect_free(busy_, "begin_restore");
    return inner_.begin_restore();
  }

 private:
  void take_time(const bytes& payload) const {
    EXPECT_FALSE(is_in_call_) << "two calls at once";
    if (!payload.starts_with("long")) return;
    *busy_ = is_in_call_ = true;
    during_call_();
    *busy_ = is_in_call_ = false;
  }

  history_machine inner_;
  mutable bool is_in_call_ = false;
  const std::function<void()> during_call_;
  const busy_flag busy_ = std::make_shared<std::atomic<bool>>(false);
};

class discarding_writer final : public snapshot_writer {
 public:
  void append(std::string_view piece) override { size_ += piece.size(); }
  void seal() override {}
  void publish() override {}
  [[nodiscard]] snapshot_id id() const override { return {{}, size_, 0}; }

 private:
  std::uint64_t size_ = 0;
};

class long_calls : public testing::Test {
 protected:
  void SetUp() override { ASSERT_NE(leader = group.leader(), 0u); }
  void TearDown() override { during_call = nullptr; }

  /// Makes the next long call on node `slow_node` run `on_start` and then last for `time`.
  void next_call_takes(
      std::uint32_t slow_node, duration time, const std::function<void()>& on_start = [] {}) {
    during_call = [=, this, is_over = false](std::uint32_t node) mutable {
      if (node != slow_node || std::exchange(is_over, true)) return;
      on_start();
      group.system().advance(time);
    };
  }

  void expect_no_election() {
    group.system().advance(1s);
    for (std::uint32_t node = 1; node <= 3; ++node) {
      EXPECT_EQ(group.status(node).leader, leader);
      EXPECT_EQ(group.status(node).elections, 1u);
    }
  }

  /// Requests the state of `node`, and appends the response to `into`.
  void ask_state(std::uint32_t node, const std::shared_ptr<std::vector<replica_state>>& into) {
    const get_state question{slot::none, [](slot) { return std::make_shared<discarding_writer>(); }, false};
    group.system().get().spawn(
        [=](caf::event_based_actor* self, const caf::actor& replica) {
          self->request(replica, caf::infinite, question)
              .then([into](const replica_state& state) { into->push_back(state); }, [](const caf::error&) {});
        },
        group.replica(node));
  }

  [[nodiscard]] std::uint32_t follower() const { return leader % 3 + 1; }

  std::function<void(std::uint32_t node)> during_call;
  replica_group group{3, 20, {}, [this](std::uint32_t node) {
                        return std::make_unique<slow_machine>([this, node] {
                          if (during_call) during_call(node);
                        });
                      }};
  std::uint32_t leader = 0;
};

TEST_F(long_calls, at_the_leader_cost_no_election_and_what_comes_meanwhile_is_done_behind_them) {
  std::shared_ptr<asked> here, there, read;
  next_call_takes(leader, 3s, [&] {
    here = group.write(leader, "a");
    there = group.write(follower(), "a");
    read = group.read(follower());
  });
  EXPECT_EQ(group.reply_to(group.write(leader, "long")), "1");
  ASSERT_TRUE(here);
  EXPECT_EQ((std::set{group.reply_to(here), group.reply_to(there)}), (std::set<std::string>{"2", "3"}));
  EXPECT_TRUE(group.reply_to(read).starts_with("long "));
  expect_no_election();
}

TEST_F(long_calls, at_all_members_at_once_cost_no_election) {
  int running = 0, running_max = 0;
  during_call = [&](std::uint32_t) {
    running_max = std::max(running_max, ++running);
    group.system().advance(1s);
    --running;
  };
  EXPECT_EQ(group.reply_to(group.write(leader, "long")), "1");
  EXPECT_EQ(running_max, 3);
  EXPECT_EQ(group.reply_to(group.write(leader, "a")), "2");
  expect_no_election();
}

TEST_F(long_calls, that_are_questions_cost_no_election) {
  group.reply_to(group.write(leader, "a"));
  const auto began = group.system().now();
  next_call_takes(leader, 3s);
  EXPECT_EQ(group.reply_to(group.submit(leader, request_kind::read, "long")), "a ");
  EXPECT_GE(group.system().now() - began, 3s);
  expect_no_election();
}

TEST_F(long_calls, leave_a_member_a_bounded_part_of_what_comes_meanwhile_and_it_learns_the_rest) {
  const std::string large(12u << 20, 'x');
  next_call_takes(follower(), 0s, [&] {
    for (int i = 0; i < 7; ++i) group.reply_to(group.write(leader, large));
    group.isolate(follower(), true);
  });
  group.reply_to(group.write(leader, "long"));
  group.system().advance(1s);
  EXPECT_LE(group.status(follower()).last + 2, group.status(leader).last) << "at most five of them fit";
  group.isolate(follower(), false);
  group.system().advance(2s);
  EXPECT_EQ(group.status(follower()).applied, group.status(leader).applied);
}

TEST_F(long_calls, in_a_replay_keep_the_rest_of_the_log_on_disk) {
  for (int i = 0; i < 10; ++i) group.reply_to(group.write(leader, "long" + std::string(64, 'x')));
  group.system().advance(2s);
  group.kill(follower());
  std::uint64_t applied_during_call = 0;
  next_call_takes(follower(), 0s, [&] {
    group.system().settle();
    applied_during_call = group.status(follower()).applied;
  });
  group.start(follower());
  EXPECT_GT(applied_during_call, 0u);
  EXPECT_LT(applied_during_call, 4u);
  EXPECT_GT(group.status(follower()).applied, 10u);
}

TEST_F(long_calls, may_begin_at_any_turn_of_a_state_that_is_being_written) {
  group.reply_to(group.write(leader, std::string(100, 'x')));
  const auto states = std::make_shared<std::vector<replica_state>>();
  during_call = [&](std::uint32_t) { group.system().settle(); };
  constexpr std::size_t turns_max = 40;
  for (std::size_t turns = 0; turns < turns_max; ++turns) {
    ask_state(leader, states);
    for (std::size_t i = 0; i < turns; ++i) group.system().scheduler().run_once();
    EXPECT_EQ(group.reply_to(group.submit(leader, request_kind::read, "long")).size(), 101u);
  }
  EXPECT_EQ(std::ranges::count(*states, true, &replica_state::found), turns_max);
}

TEST_F(long_calls, among_snapshots_restarts_and_askers_keep_one_history) {
  std::mt19937 random{7};
  std::map<std::string, std::shared_ptr<asked>> writes;
  const auto states = std::make_shared<std::vector<replica_state>>();
  int depth = 0;
  const auto act = [&] {
    const std::uint32_t node = 1 + random() % 3;
    const auto payload = (random() % 3 == 0 ? "long" : "short") + std::to_string(writes.size());
    switch (random() % 6) {
      case 0: group.submit(node, request_kind::read, payload); break;
      case 1: ask_state(node, states); break;
      default: writes.emplace(payload, group.write(node, payload));
    }
  };
  during_call = [&](std::uint32_t) {
    // Interrupts the other actors at a random point of their work.
    for (auto turns = random() % 20; turns > 0; --turns) group.system().scheduler().run_once();
    if (++depth == 1 && random() % 8 == 0) act();
    if (random() % 4 == 0) group.system().advance(std::chrono::milliseconds{random() % 30});
    --depth;
  };
  for (int round = 0; round < 12; ++round) {
    const std::uint32_t absent = group.leader() % 3 + 1;
    group.isolate(absent, round % 3 == 1);
    for (int i = 0; i < 60; ++i) {
      act();
      for (auto turns = random() % 30; turns > 0; --turns) group.system().scheduler().run_once();
      if (i % 4 == 0) group.system().advance(10ms);
    }
    group.isolate(absent, false);
    group.system().advance(1s);
    if (round % 3 != 2) continue;
    const auto paused = std::exchange(during_call, nullptr);
    group.kill(absent);
    group.start(absent);
    during_call = paused;
  }
  during_call = nullptr;
  group.system().advance(6s);
  const auto history = group.reply_to(group.read(group.leader()));
  std::vector<std::string> order;
  std::istringstream words{history};
  for (std::string word; words >> word;) order.push_back(word);
  std::size_t acknowledged = 0;
  for (const auto& [payload, request] : writes) {
    if (!request->result || request->result->outcome != done) continue;
    ++acknowledged;
    EXPECT_EQ(order.at(std::stoul(request->result->reply) - 1), payload);
  }
  EXPECT_GT(acknowledged, 300u);
  for (std::uint32_t node = 1; node <= 3; ++node) ask_state(node, states);
  group.system().advance(1s);
  std::map<slot, std::uint64_t> hashes;
  for (const auto& state : *states)
    if (state.found) {
      EXPECT_EQ(hashes.emplace(state.at, state.hash).first->second, state.hash)
          << "slot " << number(state.at);
    }
  ASSERT_GT(hashes.size(), 30u);
  EXPECT_EQ(std::ranges::count(*states, hashes.rbegin()->first, &replica_state::at), 3);
}

TEST(long_call, is_waited_for_by_a_replica_that_ends) {
  node_config config{{.threads = 2}};
  add_consensus_messages(config);
  caf::actor_system system{config};
  caf::scoped_actor self{system};
  std::promise<void> has_begun, may_end, has_ended;
  replica_actor_options options;
  options.core.self = node_id{1};
  options.core.members = {node_id{1}};
  const auto log = options.log = spawn_log_store(
      system,
      {.open = [] { return std::make_unique<memory_log_store>(std::make_shared<memory_log_medium>()); },
       .on_ready = {}});
  options.machine = [&] {
    return std::make_unique<slow_machine>([&] {
      has_begun.set_value();
      may_end.get_future().wait();
    });
  };
  const auto replica = spawn_replica(system, std::move(options));
  replica->attach_functor([&](const caf::error&) { has_ended.set_value(); });
  self->send(replica, submit{static_cast<std::uint8_t>(request_kind::write), "long"});
  has_begun.get_future().wait();
  self->send_exit(replica, caf::exit_reason::kill);
  const auto ended = has_ended.get_future();
  EXPECT_EQ(ended.wait_for(200ms), std::future_status::timeout);
  may_end.set_value();
  ended.wait();
  self->send_exit(log, caf::exit_reason::kill);
}

}  // namespace
}  // namespace bulwark::test

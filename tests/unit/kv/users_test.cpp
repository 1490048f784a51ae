// SPDX-License-Identifier: BSD-3-Clause
// Goal: a user can do exactly what its ACL rules allow, however a command is wrapped. Passwords are never
// stored, and guessing them is slow.
// Method: clients use two replicas, also through a node that has not yet seen a change.
#include <random>

#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

struct user_rules : store_fixture {
  void log_in_with(const std::string& rules) {
    ASSERT_EQ(ask("acl setuser ann reset on >secret " + rules), ok_reply);
    ASSERT_EQ(ann("auth ann secret"), ok_reply);
  }

  /// Sends the command in every possible way, and returns the replies.
  std::vector<std::string> by_all_ways(const std::string& line) {
    std::vector<std::string> replies{ann(line), ann.transact({line}),
                                     ann("session s" + std::to_string(++sessions) + " 1 " + line),
                                     ann("eval 'return redis.call(unpack(ARGV))' 0 " + line)};
    if (find_command(words_of(line)[0])->kind == command_kind::write) return replies;
    replies.push_back(ann("stale 100 " + line));
    replies.push_back(ann("eval_ro 'return redis.call(unpack(ARGV))' 0 " + line));
    return replies;
  }

  void expect_denied(const std::string& line) {
    const auto revision = totals().revision;
    EXPECT_THAT(by_all_ways(line),
                testing::Each(testing::AnyOf(HasSubstr("-NOPERM"), StartsWith("-EXECABORT"),
                                             StartsWith("-ERR The user executing the script can't"))))
        << line;
    EXPECT_EQ(totals().revision, revision) << line;
  }

  void expect_allowed(const std::string& line) {
    EXPECT_THAT(by_all_ways(line), testing::Each(Not(testing::ContainsRegex("-[A-Z]")))) << line;
  }

  store_client ann{store, {.id = 2, .address = "192.0.2.1:4000"}};
  int sessions = 0;
};

TEST_F(user_rules, commands_are_denied_by_name_and_by_category_by_every_way) {
  log_in_with("~* +@all -@dangerous -del -@string +get");
  ask("set k v");
  for (const auto* line : {"del k", "flushall", "keys *", "set k w", "strlen k"}) expect_denied(line);
  for (const auto* line : {"get k", "exists k", "expire k 100"}) expect_allowed(line);
}

TEST_F(user_rules, keys_are_denied_by_their_patterns_by_every_way) {
  log_in_with("+@all ~ann:* %R~news:* %W~drop:*");
  ask("mset bob:1 v news:1 v drop:1 v ann:1 v");
  for (const auto* line :
       {"get bob:1",          "mget ann:1 bob:1",  "mset ann:1 v bob:1 v", "rename bob:1 ann:2",
        "rename ann:1 bob:1", "copy bob:1 ann:2",  "lcs ann:1 bob:1",      "memory usage bob:1",
        "revision bob:1",     "set news:1 w",      "del news:1",           "expire news:1 1",
        "get drop:1",         "set drop:1 w get",  "getset drop:1 w",      "getex drop:1",
        "cas drop:1 v w",     "copy drop:1 ann:2", "rename drop:1 ann:2",  "incrbyfloat drop:1 0"})
    expect_denied(line);
  for (const auto* line : {"set ann:1 bob:1", "get news:1", "mget ann:1 news:1", "set drop:1 w"})
    expect_allowed(line);
  EXPECT_THAT(ann("watch bob:1"), StartsWith("-NOPERM"));
}

TEST_F(user_rules, a_right_that_was_taken_is_gone_also_at_a_node_that_has_not_heard_of_it) {
  log_in_with("+@all ~*");
  store.stale_settings = store.settings();
  ask("acl setuser ann resetkeys ~ann:*");
  expect_denied("set k v");
  expect_denied("get k");
  ask("acl deluser ann");
  EXPECT_THAT(ann("get ann:1"), StartsWith("-NOAUTH"));
  store.stale_settings = nullptr;
  EXPECT_EQ(ann("get ann:1"), "");
  EXPECT_TRUE(ann.is_closed());
}

TEST_F(user_rules, a_first_password_counts_also_at_a_node_that_has_not_heard_of_it) {
  store.stale_settings = store.settings();
  ask("set k v");
  ask("config set requirepass secret");
  for (const auto* line : {"get k", "del k", "stale 5 get k", "session s 1 get k", "ttl k"})
    EXPECT_THAT(ann(line), HasSubstr("-NOAUTH")) << line;
  EXPECT_THAT(ann.transact({"del k"}), HasSubstr("NOAUTH"));
  EXPECT_EQ(ann("auth secret"), ok_reply);
  EXPECT_EQ(ann("get k"), bulk_reply("v"));
}

TEST_F(user_rules, a_right_that_is_taken_before_exec_stops_the_whole_transaction) {
  log_in_with("+@all ~*");
  for (const auto* line : {"multi", "set a 1", "incr b"}) ann(line);
  ask("acl setuser ann -incr");
  EXPECT_THAT(ann("exec"), StartsWith("-EXECABORT"));
  EXPECT_EQ(totals().keys, 0u);
}

TEST_F(user_rules, a_stranger_can_only_log_in_and_puts_nothing_into_the_log) {
  ask("config set requirepass secret");
  const auto entries = store.log.size();
  for (const auto& command : all_commands())
    for (const auto& spec :
         command.has(trait::container) ? subcommands_of(command) : std::span{&command, 1}) {
      if (spec.has(trait::for_anybody)) continue;
      std::string line{spec.name};
      std::ranges::replace(line, '|', ' ');
      auto words = words_of(line);
      words.resize(static_cast<std::size_t>(std::abs(spec.arity)), "1");
      EXPECT_THAT(ann.say(words), testing::AnyOf(StartsWith("-NOAUTH"), StartsWith("-EXECABORT"))) << line;
    }
  for (const auto* line : {"session s 1 set k v", "stale 1 get k", "hello 3"})
    EXPECT_THAT(ann(line), StartsWith("-NOAUTH")) << line;
  EXPECT_THAT(ann("auth wrong"), StartsWith("-WRONGPASS"));
  EXPECT_EQ(store.log.size(), entries);
}

TEST_F(user_rules, another_machine_is_served_only_as_a_user_with_a_password) {
  store_client remote{store, {.id = 3, .address = "192.0.2.2:4000", .needs_password = true}};
  EXPECT_THAT(remote("get k"), StartsWith("-DENIED"));
  remote("auth anything");
  EXPECT_THAT(remote("config set requirepass mine"), StartsWith("-DENIED"));
  ask("acl setuser ann on >secret +@all ~*");
  EXPECT_EQ(remote("auth ann secret"), ok_reply);
  EXPECT_EQ(remote("get k"), null_reply);
}

TEST_F(user_rules, one_user_does_not_get_the_replies_of_the_session_of_another) {
  log_in_with("+@all ~ann:*");
  ask("set hidden v");
  EXPECT_EQ(ask("session s 1 get hidden"), bulk_reply("v"));
  EXPECT_EQ(ann("session s 1 get ann:1"), null_reply);
}

TEST_F(user_rules, users_and_their_rules_outlast_a_snapshot) {
  log_in_with("+@read -strlen +config|get +multi +exec +@scripting %R~ann:* &news");
  const auto listed = ask("acl list");
  store.restore_follower();
  store.fail_over();
  EXPECT_EQ(ask("acl list"), listed);
  expect_allowed("get ann:1");
  expect_denied("strlen ann:1");
  ask("acl setuser ann off");
  EXPECT_THAT(ann("auth ann secret"), StartsWith("-WRONGPASS"));
}

/// A user is saved as rules, which must make the same user again.
TEST_F(user_rules, any_rules_mean_the_same_on_a_replica_that_was_restored_between_them) {
  const auto rules = words_of(
      "on off nopass resetpass >a >b <a reset allkeys resetkeys ~* ~a* %R~a* %W~a* %R~* %W~* %RW~b ~ &* &a "
      "resetchannels +@all -@all +@read -@write -@string +get -get +set -set +object -object|encoding "
      "+object|encoding -object +select|0 +get|a");
  std::mt19937 random{1};
  for (int round = 0; round < 3000; ++round) {
    ask.say({"acl", "setuser", "ann", rules[random() % rules.size()], rules[random() % rules.size()]});
    if (round % 4 == 0) store.restore_follower();
    for (const auto* line : {"get a", "get b", "set a 1", "set b 1", "getset a 1", "object encoding a"})
      ask.transact({std::string{"acl dryrun ann "} + line});
    ASSERT_TRUE(store.are_equal()) << round << ": " << ask("acl list");
  }
}

TEST_F(user_rules, no_password_is_kept_or_shown_in_the_clear) {
  std::string exposed;
  for (const auto* line :
       {"acl setuser ann on >hush-1 >hush-2 <hush-2 +@all", "acl setuser ann <hush-3",
        "acl setuser ann >hush-4 nonsense", "config set maxmemory 0 REQUIREPASS hush-5",
        "config set requirepass hush-6 maxmemory wrong", "session s 1 acl setuser ann >hush-7",
        "session s 1 config set requirepass hush-8", "session s 1 auth hush-5", "multi",
        "acl setuser ann >hush-9", "config set requirepass hush-10", "auth hush-5", "exec"})
    exposed += ask(line);
  for (const auto* line : {"auth hush-11", "auth ann hush-12", "hello 3 auth ann hush-13"})
    EXPECT_THAT(ann(line), StartsWith("-WRONGPASS"));
  EXPECT_EQ(ann("auth hush-5"), ok_reply);
  EXPECT_THAT(ann("hello 3 auth ann hush-1"), StartsWith("%"));
  EXPECT_THAT(ask("client list"), HasSubstr("user=ann"));
  EXPECT_THAT(strings_in(ask("acl log")), testing::IsSupersetOf({"auth", "ann"}));
  for (const auto* line : {"client list", "acl log", "acl list", "acl getuser ann", "config get *", "info"})
    exposed += ask(line);
  for (const auto* batches : {&store.log, &store.questions})
    for (const auto& batch : *batches) exposed += batch;
  exposed += *store.leader().save();
  EXPECT_THAT(exposed, HasSubstr(store.hash_of_password("hush-1")));
  EXPECT_THAT(exposed, Not(HasSubstr("hush")));
}

TEST_F(user_rules, a_hash_is_no_password) {
  ask("config set requirepass secret");
  EXPECT_THAT(ann("auth " + store.hash_of_password("secret")), StartsWith("-WRONGPASS"));
}

TEST_F(user_rules, failed_logins_are_slowed_for_their_host_alone_and_forgiven_after_a_minute) {
  ask("config set requirepass secret");
  const auto wait_of = [&](const std::string& address, const std::string& password) {
    const auto before = store.now.wall;
    store_client{store, {.address = address}}("auth " + password);
    return store.now.wall - before;
  };
  std::int64_t waited = 0;
  for (int port = 1; port <= 54; ++port) waited += wait_of("192.0.2.1:" + std::to_string(port), "wrong");
  EXPECT_EQ(waited, 5000);
  EXPECT_EQ(wait_of("192.0.2.1:99", "secret"), 100) << "or the wait would tell which one is right";
  EXPECT_EQ(wait_of("192.0.2.2:1", "secret") + wait_of("192.0.2.2:2", "secret"), 0);
  EXPECT_THAT(ask("acl log"), HasSubstr(bulk_reply("count") + integer_reply(54)));
  store.pass(61'000);
  EXPECT_EQ(wait_of("192.0.2.1:1", "wrong") + wait_of("192.0.2.1:2", "wrong"), 0);
}

TEST(auth_throttle, lets_only_so_many_logins_of_one_host_wait) {
  auth_throttle throttle;
  const client_record guesser{.address = "192.0.2.1:1"};
  for (int i = 0; i < 3; ++i) throttle.note({{denial::cause::password}, "ann", guesser}, {});
  int waiting = 0;
  while (waiting < 1000 && throttle.turn_of(guesser, {})) ++waiting;
  EXPECT_EQ(waiting, 51);
}

}  // namespace
}  // namespace bulwark::kv

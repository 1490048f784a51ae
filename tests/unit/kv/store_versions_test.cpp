// SPDX-License-Identifier: BSD-3-Clause
// Goal: logs and snapshots of 0.1.0 keep their meaning, no feature that 0.1.0 lacks is used while it is a
// member, and an extended store is saved completely.
// Method: the test writes both formats field by field, runs random commands between snapshots, and corrupts
// bytes.
#include "random_talker.hpp"
#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

struct store_versions : store_fixture {
  /// Applies a batch in the format of 0.1.0.
  std::string apply_plain(std::uint8_t number, const std::string& arguments) {
    std::string batch;
    wire_writer out{batch};
    const auto words = words_of(arguments);
    out.write(std::uint8_t{1}, std::uint64_t{0}, 1u << 20, 1u << 20, 8u << 20, number,
              static_cast<std::uint32_t>(words.size()));
    for (const auto& word : words) out.put_bytes(word);
    return rendered(store.write(batch));
  }

  std::string saved() { return *store.leader().save(); }

  void fill_all_parts() {
    for (const auto* line :
         {"set a 1", "session s 1 set b 2 px 5000", "script load 'return 1'",
          "function load \"#!lua name=l\\nredis.register_function('f', function() return 7 end)\"",
          "acl setuser ann on >secret +get ~a*", "config set maxmemory 1mb maxmemory-policy volatile-ttl"})
      ASSERT_THAT(ask(line), Not(StartsWith("-"))) << line;
  }
};

TEST_F(store_versions, a_plain_batch_knows_no_more_than_it_did) {
  EXPECT_EQ(apply_plain(2, "k v"), ok_reply);
  EXPECT_THAT(apply_plain(2, "k w ex 10"), HasSubstr("is not supported yet"));
  EXPECT_THAT(apply_plain(18, "s 1 0 set k w px 10"), HasSubstr("is not supported yet"));
  EXPECT_THAT(apply_plain(21, "0 5 set k w ex 10 2 get k"),
              testing::EndsWith("supported yet\r\n$1\r\nv\r\n"));
  EXPECT_THAT(apply_plain(24, "k 10"), StartsWith("-ERR unknown command number 24"));
  EXPECT_THAT(apply_plain(18, "s 2 0 expire k 10"), StartsWith("-ERR unknown command 'expire'"));
  EXPECT_THAT(apply_plain(21, "0 3 expire k 10"), StartsWith("-ERR unknown command 'expire'"));
  EXPECT_EQ(totals().revision, 1u);
  EXPECT_EQ(saved()[0], 2);
}

TEST_F(store_versions, a_state_of_version_2_is_saved_as_it_was_until_it_is_extended) {
  std::string keys, old;
  wire_writer{keys}.write(std::uint64_t{9}, std::uint64_t{1}, std::string_view{"k"}, std::string_view{"v"},
                          std::uint64_t{7});
  wire_writer{old}.write(std::uint8_t{2}, static_cast<std::uint64_t>(keys.size()));
  consensus::session_table{}.save(old += keys);
  ASSERT_TRUE(store.leader().restore(old) && store.follower().restore(old));
  EXPECT_EQ(ask("ttl k"), integer_reply(-1));
  EXPECT_EQ(ask("revision k"), "*1\r\n:7\r\n");
  EXPECT_EQ(saved(), old);
  EXPECT_EQ(ask("expire k 10"), integer_reply(1));
  EXPECT_EQ(ask("revision k"), "*1\r\n:10\r\n");
  EXPECT_EQ(saved()[0], 3);
}

TEST_F(store_versions, a_state_of_version_3_has_this_form) {
  using std::uint32_t, std::uint64_t, std::uint8_t;
  using text = std::string_view;
  ask("set k v px 100");
  std::string keys, expected;
  wire_writer{keys}.write(uint64_t{1}, uint64_t{1}, text{"k"}, text{"v"}, uint64_t{1},
                          static_cast<uint64_t>(store.leader().state().clock.time + 100), uint8_t{0});
  wire_writer out{expected};
  out.write(uint8_t{3}, static_cast<uint64_t>(keys.size()));
  expected += keys;
  const auto& clock = store.leader().state().clock;
  out.write(clock.life, clock.epoch, static_cast<uint64_t>(clock.time),
            static_cast<uint64_t>(clock.wall_ahead));
  out.write(uint64_t{1}, uint64_t{0}, uint8_t{0}, uint32_t{128}, uint32_t{5000}, uint32_t{1});
  out.write(text{"default"}, uint64_t{0}, uint32_t{5}, text{"on"}, text{"nopass"}, text{"~*"}, text{"&*"},
            text{"+@all"});
  out.write(uint32_t{0}, uint32_t{0}, uint64_t{0});
  consensus::session_table{}.save(expected);
  EXPECT_EQ(saved(), expected);
}

TEST_F(store_versions, nothing_new_is_done_while_an_old_node_is_a_member) {
  store.obstacle = "n3 is older";
  ask("set k 1");
  const auto before = saved();
  for (const auto* line : {"set k 2 ex 10", "expire k 10", "rename k l", "flushall", "eval 'return 1' 0",
                           "session s 1 setex k 10 2", "acl setuser ann on", "config set requirepass secret"})
    EXPECT_EQ(ask(line), "-" + std::string{lacks_upgrade} + ": n3 is older\r\n") << line;
  EXPECT_THAT(ask.transact({"incr k", "expire k 10"}), HasSubstr(lacks_upgrade));
  store.tick();
  EXPECT_EQ(saved(), before);

  const auto entries = store.log.size();
  EXPECT_EQ(ask("incr k"), integer_reply(2));
  EXPECT_EQ(ask("session s 1 incr k"), integer_reply(3));
  EXPECT_EQ(ask.transact({"set k 4 keepttl"}), "*1\r\n+OK\r\n");
  EXPECT_EQ(ask("keys *"), multibulk("k"));
  for (const auto& batch : std::span{store.log}.subspan(entries)) EXPECT_FALSE(is_extended_batch(batch));

  store.obstacle.clear();
  EXPECT_EQ(ask("expire k 10"), integer_reply(1));
  store.obstacle = "too late";
  EXPECT_EQ(ask("persist k"), integer_reply(1));
}

TEST_F(store_versions, a_node_that_takes_the_store_for_plain_meets_no_key_that_has_ended) {
  store.stale_settings = store.settings();
  ask("set k 1 px 100");
  store_client stale_client{store};
  EXPECT_EQ(stale_client("incr k"), integer_reply(2));
  store.pass(101);
  EXPECT_EQ(stale_client("get k"), null_reply);
  ask("set k 1 px 100");
  store.pass(101);
  EXPECT_EQ(stale_client("incr k"), integer_reply(1));
}

TEST_F(store_versions, commands_of_the_membership_and_of_applications_are_not_stamped) {
  ask("set k 1 px 100");
  const auto foreign = "\xff\xff\xff\xff" + std::string(100, '\1');
  auto stamped = foreign;
  store.leader().stamp(stamped);
  EXPECT_EQ(stamped, foreign);
}

TEST_F(store_versions, all_parts_of_an_extended_store_outlast_a_snapshot) {
  fill_all_parts();
  store.restore_follower();
  EXPECT_TRUE(store.are_equal());
  store.fail_over();
  EXPECT_EQ(ask("session s 1 del b"), ok_reply);
  EXPECT_EQ(ask("pttl b"), integer_reply(5000));
  EXPECT_EQ(totals().scripts, 1u);
  EXPECT_EQ(ask("fcall f 0"), integer_reply(7));
  EXPECT_EQ(ask("config get maxmemory*"), multibulk("maxmemory 1048576 maxmemory-policy volatile-ttl"));
  EXPECT_EQ(ask("auth ann secret"), ok_reply);
}

TEST_F(store_versions, a_snapshot_is_of_its_first_moment_whatever_commands_come_between_its_pieces) {
  for (unsigned seed = 1; seed <= 150; ++seed) {
    if (seed % 10 == 1) {
      const auto empty = *machine{}.save();
      ASSERT_TRUE(store.leader().restore(empty) && store.follower().restore(empty));
      ask("mset a 1 b 2 c 3");
    }
    const auto snapshot = saved();
    const auto cursor = store.leader().begin_save();
    std::string pieces;
    bool has_more = true;
    store_client client{store};
    for (const auto& words : random_talker{seed}.commands(100)) {
      client.say(words);
      has_more = has_more && cursor->next(5, pieces);
      store.pass(seed % 5 == 0 ? 500'000'000 : 1);
    }
    while (has_more) has_more = cursor->next(100, pieces);
    ASSERT_EQ(pieces, snapshot) << seed;
    ASSERT_TRUE(store.are_equal()) << seed;
    store.restore_follower();
    ASSERT_TRUE(store.are_equal()) << seed;
  }
}

TEST_F(store_versions, an_extended_state_that_is_cut_or_too_long_or_of_a_later_version_changes_nothing) {
  fill_all_parts();
  const auto snapshot = saved();
  for (std::size_t size = 0; size < snapshot.size(); ++size)
    ASSERT_FALSE(store.leader().restore(snapshot.substr(0, size))) << size;
  EXPECT_FALSE(store.leader().restore(snapshot + '\0'));
  EXPECT_FALSE(store.leader().restore('\4' + snapshot.substr(1)));
  EXPECT_EQ(saved(), snapshot);
}

TEST_F(store_versions, a_damaged_extended_state_is_refused_or_can_be_worked_with) {
  fill_all_parts();
  const auto snapshot = saved();
  std::size_t refused = 0;
  for (std::size_t offset = 0; offset < snapshot.size(); ++offset)
    for (const char flipped : {'\x01', '\x40', '\x80'}) {
      auto damaged = snapshot;
      damaged[offset] = static_cast<char>(damaged[offset] ^ flipped);
      if (!store.leader().restore(damaged)) {
        ++refused;
        continue;
      }
      ASSERT_TRUE(store.follower().restore(saved())) << offset;
      store_client after{store};
      for (const auto* line : {"pttl b", "pexpiretime b", "set c 1 ex 5", "fcall f 0", "acl list"})
        after(line);
      ASSERT_TRUE(store.are_equal()) << offset;
    }
  EXPECT_GT(refused, snapshot.size());
}

}  // namespace
}  // namespace bulwark::kv

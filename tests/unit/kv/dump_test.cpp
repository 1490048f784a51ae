// SPDX-License-Identifier: BSD-3-Clause
// Goal: a dump is either a point-in-time copy of the store or recognizably incomplete. It requires read
// access to all keys, and uses bounded resources.
// Method: pieces are fetched while the store changes. cluster/store/tools.py checks that Redis loads the
// file.
#include <array>

#include "bulwark/actors/core/random.hpp"
#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

class dumping : public store_fixture {
 protected:
  dumping() {
    for (int key = 0; key < keys; ++key)
      ask.say({"set", "k" + std::to_string(key), std::string(1000, 'v'), "ex", key % 2 == 0 ? "9" : "900"});
  }

  /// Returns the piece at `offset` as RESP.
  std::string piece(std::string_view name, std::size_t offset, std::string_view user = {}) {
    batch_writer batch{{}, {.is_extended = true, .user = user}};
    batch.add(command_id::piece, std::array<std::string_view, 2>{name, std::to_string(offset)});
    return rendered(store.leader().query(std::move(batch).take()));
  }

  /// Appends the next piece. Returns false if there is none left.
  bool fetch(std::string_view name, std::string& file) {
    const auto reply = piece(name, file.size());
    if (reply == null_reply) return false;
    file += strings_in(reply).at(0);
    return true;
  }

  std::string whole_file() {
    std::string file;
    while (fetch("whole", file)) continue;
    return file;
  }

  static constexpr int keys = 1000;
};

TEST_F(dumping, gives_the_moment_at_which_it_began) {
  const auto before = whole_file();
  ASSERT_GT(before.size(), keys * 1000u);
  random_stream random{7};
  std::string file;
  for (int pieces = 1; fetch("slow", file); ++pieces) {
    for (const std::string change : {"del", "incr", "persist", "getdel"})
      for (int times = 0; times < 20; ++times) ask(change + " k" + std::to_string(random.below(2UL * keys)));
    store.pass(3000);
    if (pieces == 5) ask("flushall");
  }
  EXPECT_TRUE(file == before);
  EXPECT_LT(whole_file().size(), 10'000u);
}

TEST_F(dumping, comes_between_two_marks_and_ends_the_connection) {
  EXPECT_THAT(ask("sync"), StartsWith("-ERR Redis cannot replicate from"));
  EXPECT_THAT(ask("replconf listening-port 6379"), StartsWith("-ERR Redis cannot replicate from"));
  EXPECT_EQ(ask("replconf capa eof rdb-only 1"), ok_reply);
  const auto reply = ask("sync");
  const auto mark = reply.substr(5, 40);
  EXPECT_TRUE(reply == "$EOF:" + mark + "\r\n" + whole_file() + mark);
  EXPECT_TRUE(ask.is_closed());
}

TEST_F(dumping, lacks_its_second_mark_if_the_leader_changes) {
  conversation connection{store.limits, {.wants_dump = true}, store};
  connection.received("sync\r\n");
  for (; connection.advance() == conversation::need::submit; store.fail_over())
    connection.answered(consensus::outcome::done, store.leader().query(connection.take_submit().payload));
  const auto reply = connection.take_output();
  EXPECT_THAT(reply.substr(47), StartsWith("REDIS"));
  EXPECT_EQ(reply.rfind(reply.substr(5, 40)), 5u);
  EXPECT_TRUE(connection.finished());
}

TEST_F(dumping, goes_on_only_where_it_stands_and_not_in_another_state) {
  std::string file;
  ASSERT_TRUE(fetch("one", file));
  EXPECT_THAT(piece("one", file.size() - 1), StartsWith("-TRYAGAIN"));
  ASSERT_TRUE(fetch("one", file));
  ASSERT_TRUE(store.leader().restore(store.follower().save().value_or("")));
  EXPECT_THAT(piece("one", file.size()), StartsWith("-TRYAGAIN"));
}

TEST_F(dumping, serves_four_at_once_and_forgets_who_is_gone) {
  std::array<std::string, 4> files;
  for (std::size_t index = 0; index < files.size(); ++index)
    ASSERT_TRUE(fetch(std::to_string(index), files.at(index)));
  ask("replconf rdb-only 1");
  EXPECT_THAT(ask("sync"), StartsWith("-BUSY"));
  store.pass(20'000);
  ASSERT_TRUE(fetch("0", files[0]));
  store.pass(20'000);
  ask("set k 1");
  EXPECT_TRUE(fetch("0", files[0]));
  EXPECT_THAT(piece("1", files[1].size()), StartsWith("-TRYAGAIN"));
  EXPECT_THAT(ask("sync"), StartsWith("$EOF:"));
}

TEST_F(dumping, is_for_those_who_may_read_every_key) {
  ask("acl setuser some on nopass +@all ~k1* %W~*");
  ask("acl setuser reader on nopass +sync %R~*");
  EXPECT_THAT(piece("a", 0, "some"), StartsWith("-NOPERM"));
  const auto first = strings_in(piece("b", 0, "reader")).at(0);
  ask("acl setuser reader -sync");
  EXPECT_THAT(piece("b", first.size(), "reader"), StartsWith("-NOPERM"));
}

TEST_F(dumping, is_not_mixed_with_messages) {
  for (const auto* line : {"hello 3", "subscribe news", "replconf rdb-only 1"}) ask(line);
  EXPECT_THAT(ask("sync"), StartsWith("-ERR SYNC is not allowed on a connection with subscriptions"));
}

}  // namespace
}  // namespace bulwark::kv

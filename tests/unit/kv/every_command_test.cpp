// SPDX-License-Identifier: BSD-3-Clause
// Goal: limits, sessions, stale reads, transactions and scripts hold for every command on keys, also for the
// next one that is added. Method: walks the table of commands. Each needs an example here that succeeds and,
// if it writes, changes something.
#include <map>

#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

constexpr const char* counting_script = "return redis.call('incr', 'k')";
constexpr const char* reading_script = "return redis.call('get', 'k')";
constexpr const char* example_library =
    "#!lua name=l\n"
    "redis.register_function('count', function() return redis.call('incr', 'k') end) "
    "redis.register_function{function_name = 'look', flags = {'no-writes'}, "
    "callback = function() return redis.call('get', 'k') end}";

/// The key k is a string with a TTL, and h, l, s, z and x have the other types. The key n does not exist.
// clang-format off
constexpr auto command_examples = std::to_array<std::string_view>({
    "append k 1", "cas k 10 11", "copy k n", "dbsize", "decr k", "decrby k 2", "del k", "eval COUNTING 0",
    "eval_ro READING 0", "evalsha COUNTING 0", "evalsha_ro READING 0", "exists k", "expire k 5",
    "expireat k 4102444800", "expiretime k", "fcall count 0", "fcall_ro look 0", "flushall", "flushdb",
    "get k", "getbit k 2", "getdel k", "getex k persist", "getrange k 0 0", "getset k 1", "incr k",
    "incrby k 2", "incrbyfloat k 0.5", "keys *", "lcs k k", "memory usage k", "mget k n", "mset k 1 n 2",
    "msetnx n 1", "object encoding k", "object freq n", "object idletime n", "object refcount k", "persist k",
    "pexpire k 5", "pexpireat k 4102444800000", "pexpiretime k", "psetex k 5 1", "pttl k", "randomkey",
    "rename k n", "renamenx k n", "revision k", "scan 0", "set k 1 ex 5", "setbit k 0 1", "setex k 5 1",
    "setnx n 1", "setrange k 1 23", "strlen k", "substr k 0 0", "touch k", "ttl k", "type k", "unlink k",
    "bitcount k", "bitfield k incrby u4 0 1", "bitfield_ro k get u4 0", "bitop not n k", "bitpos k 1",
    "dump l", "move k 1", "restore n 0 PAYLOAD", "sort l alpha store n", "sort_ro l alpha", "swapdb 0 1",
    "hset h g 1", "hmset h g 1", "hsetnx h g 1", "hget h f", "hmget h f g", "hdel h f", "hexists h f",
    "hstrlen h f", "hlen h", "hkeys h", "hvals h", "hgetall h", "hincrby h f 1", "hincrbyfloat h f 1.5",
    "hrandfield h", "hscan h 0", "lpush l c", "rpush l c", "lpushx l c", "rpushx l c", "lpop l", "rpop l 2",
    "blpop n l 0", "brpop l 0", "lmpop 2 n l left", "blmpop 0 1 l right", "lmove l n left left",
    "blmove l n left left 0", "rpoplpush l n", "brpoplpush l n 0", "llen l", "lindex l 0", "lset l 0 c",
    "lrange l 0 -1", "ltrim l 0 0", "linsert l after a c", "lrem l 0 a", "lpos l b", "sadd s b", "srem s a",
    "scard s", "smembers s", "sismember s a", "smismember s a b", "smove s n a", "spop s", "srandmember s",
    "sscan s 0", "sinter s s", "sunion s n", "sdiff s n", "sinterstore n s", "sunionstore n s",
    "sdiffstore n s", "sintercard 1 s", "zadd z 2 b", "zincrby z 1 a", "zrem z a", "zcard z", "zscore z a",
    "zmscore z a b", "zrank z a", "zrevrank z a", "zpopmin z", "zpopmax z", "bzpopmin z 0", "bzpopmax z 0",
    "zmpop 1 z min", "bzmpop 0 1 z max", "zrandmember z", "zscan z 0", "zrange z 0 1 withscores",
    "zrevrange z 0 1", "zrangebyscore z 0 1", "zrevrangebyscore z 1 0", "zrangebylex z - +",
    "zrevrangebylex z + -", "zrangestore n z 0 1", "zcount z 0 1", "zlexcount z - +", "zremrangebyrank z 0 1",
    "zremrangebyscore z 0 1", "zremrangebylex z - +", "zunion 2 z s", "zinter 2 z s", "zdiff 2 z n",
    "zunionstore n 1 z", "zinterstore n 1 z", "zdiffstore n 1 z", "zintercard 1 z", "xadd x * f 1", "xlen x",
    "xrange x - +", "xrevrange x + -", "xdel x 1", "xtrim x maxlen 0", "xsetid x 9", "xread streams x 0",
    "xreadgroup group g c noack streams x 0", "xgroup create x other 0", "xgroup setid x g 0",
    "xgroup destroy x g", "xgroup createconsumer x g d", "xgroup delconsumer x g c", "xack x g 1",
    "xpending x g", "xclaim x g c 0 1", "xautoclaim x g c 0 0", "xinfo stream x", "xinfo groups x",
    "xinfo consumers x g",
});
// clang-format on

const command_spec& spec_of_example(std::string_view example) {
  const auto words = words_of(example);
  return *find_command(std::vector<std::string_view>{words.begin(), words.end()});
}

struct prepared_store {
  explicit prepared_store(std::string_view example = {}) {
    ask("set k 10 ex 100");
    // The other examples run on a store that is not typed.
    if (!example.empty() && spec_of_example(example).has(trait::typed))
      for (const auto* line : {"hset h f 1", "rpush l a b", "sadd s a", "zadd z 1 a", "xadd x 1 f 1",
                               "xgroup create x g 0", "xreadgroup group g c streams x >"})
        ask(line);
    if (example.starts_with("restore")) payload = strings_in(ask("dump l")).at(0);
    ask.say({"function", "load", example_library});
    for (const auto* code : {counting_script, reading_script})
      digests[code] = strings_in(ask.say({"script", "load", code})).at(0);
    before = keys();
  }

  /// Sends the example, prefixed by `words`.
  std::string run(std::string_view example, std::vector<std::string> words = {}) {
    for (const auto& word : words_of(example)) {
      if (word == "COUNTING" || word == "READING") {
        const std::string code = word == "COUNTING" ? counting_script : reading_script;
        words.push_back(example.starts_with("evalsha") ? digests[code] : code);
      } else {
        words.push_back(word == "PAYLOAD" ? payload : word);
      }
    }
    return ask.say(words);
  }
  std::string run_in_transaction(std::string_view example, std::string_view exec = "exec") {
    ask("multi");
    run(example);
    return ask(exec);
  }
  std::uint64_t keys() { return store.leader().hash(); }

  store_rig store;
  store_client ask{store};
  std::map<std::string, std::string> digests;
  std::string payload;
  std::uint64_t before = 0;
};

class every_command : public testing::Test {
 protected:
  /// Calls `check(example, spec)` for each example.
  template <class Check>
  static void for_each(Check check) {
    for (const auto example : command_examples) {
      SCOPED_TRACE(example);
      check(example, spec_of_example(example));
    }
  }
};

TEST_F(every_command, on_keys_has_an_example) {
  std::vector<std::string_view> in_table, with_example;
  for (const auto& command : all_commands())
    for (const auto& spec : command.has(trait::container) ? subcommands_of(command) : std::span{&command, 1})
      if ((spec.has(trait::on_keys | trait::on_strings | trait::on_bits | trait::on_collections) &&
           !spec.name.ends_with("|help")) ||
          (spec.run && (spec.first_key > 0 || (spec.has(trait::scripting) && spec.name_words() == 1))))
        in_table.push_back(spec.name);
  for_each([&](auto, const command_spec& spec) { with_example.push_back(spec.name); });
  EXPECT_THAT(with_example, testing::UnorderedElementsAreArray(in_table));
}

TEST_F(every_command, does_the_same_in_a_transaction_a_session_a_script_and_as_a_stale_read) {
  for_each([](auto example, const command_spec& spec) {
    prepared_store alone{example}, queued{example}, numbered{example}, scripted{example}, stale{example};
    const bool writes = spec.kind == command_kind::write;
    const auto entries = alone.store.log.size();
    const auto reply = alone.run(example);
    EXPECT_THAT(reply, Not(StartsWith("-")));
    EXPECT_EQ(alone.keys() != alone.before, writes);
    EXPECT_EQ(alone.store.log.size() - entries, writes ? 1u : 0u);
    EXPECT_EQ(queued.run_in_transaction(example), "*1\r\n" + reply);
    EXPECT_EQ(numbered.run(example, {"session", "s", "1"}), reply);
    EXPECT_THAT(scripted.run(example, {"eval", "return redis.call(unpack(ARGV))", "0"}),
                StartsWith(spec.has(trait::scripting) ? "-ERR This Redis command is not allowed" : reply));
    EXPECT_THAT(stale.run(example, {"stale", "100"}),
                StartsWith(writes ? "-ERR STALE" : "*2\r\n:0\r\n" + reply));
    EXPECT_EQ(queued.keys(), alone.keys());
    EXPECT_EQ(numbered.keys(), alone.keys());
    EXPECT_EQ(scripted.keys(), spec.has(trait::scripting) ? alone.before : alone.keys());
    EXPECT_EQ(stale.keys(), alone.before);
  });
}

TEST_F(every_command, that_may_take_long_says_so_however_it_is_wrapped) {
  for_each([](auto example, const command_spec& spec) {
    prepared_store rig{example};
    const auto is_long = [&](const std::vector<std::string>& batches) {
      return rig.store.leader().may_take_long(batches.back());
    };
    const bool expected = spec.has(trait::scripting) || example.starts_with("flush") || spec.name == "keys" ||
                          spec.name == "scan" || spec.name == "lcs" ||
                          (spec.has(trait::typed) && spec.has(trait::lengthy));
    rig.run(example);
    EXPECT_EQ(is_long(spec.kind == command_kind::write ? rig.store.log : rig.store.questions), expected);
    rig.run(example, {"session", "s", "1"});
    EXPECT_EQ(is_long(rig.store.log), expected);
    for (const auto* exec : {"exec", "session s 2 exec"}) {
      rig.run_in_transaction(example, exec);
      EXPECT_EQ(is_long(rig.store.log), expected) << exec;
    }
  });
}

TEST_F(every_command, that_writes_leaves_the_next_of_its_pipeline_whole_however_long_its_reply_is) {
  const std::string filler(4 * short_reply_bytes_max, 'x');
  const auto library = "#!lua name=" + filler + "\nredis.register_function('f', function() end)";
  store_rig store;
  store.limits.batches.reply_bytes_stop = 2 * short_reply_bytes_max + 1;
  store_client ask{store};
  const auto try_with_long_words = [&](std::string name) {
    std::ranges::replace(name, '|', ' ');
    for (const auto& word : {filler, "return 1 '" + filler + "'", "#!lua " + filler + "\n", library})
      for (const auto* prefix : {"", " k", " k 1", " k 1 1"})
        for (auto words = words_of(name + prefix); words.size() < 6;) {
          words.push_back(word);
          EXPECT_THAT(ask.send(multibulk_of(words) + multibulk_of({"set", "next", "1"})),
                      testing::EndsWith(ok_reply))
              << name << prefix;
        }
  };
  for (const auto& command : all_commands())
    for (const auto& spec : command.has(trait::container) ? subcommands_of(command) : std::span{&command, 1})
      if (spec.kind == command_kind::write && !spec.has(trait::alone))
        try_with_long_words(std::string{spec.name});
}

TEST_F(every_command, runs_once_in_a_session_however_often_it_comes) {
  for_each([](auto example, const command_spec&) {
    for (const bool is_queued : {false, true}) {
      prepared_store rig{example};
      const auto send = [&] {
        return is_queued ? rig.run_in_transaction(example, "session s 1 exec")
                         : rig.run(example, {"session", "s", "1"});
      };
      const auto reply = send();
      rig.ask("mset k 77 other 1");
      rig.store.restore_follower();
      rig.store.fail_over();
      const auto keys = rig.keys();
      EXPECT_EQ(send(), reply);
      EXPECT_EQ(rig.keys(), keys);
    }
  });
}

TEST_F(every_command, that_changes_a_watched_key_is_noticed) {
  for_each([](auto example, const command_spec& spec) {
    prepared_store rig{example};
    store_client other{rig.store};
    other("watch k n h l s z x");
    rig.run(example);
    EXPECT_EQ(other.transact({}), spec.kind == command_kind::write ? "*-1\r\n" : "*0\r\n");
  });
}

TEST_F(every_command, is_refused_with_any_key_that_is_too_long) {
  for_each([](auto example, const command_spec& spec) {
    const auto words = words_of(example);
    for_each_key(spec, std::vector<std::string_view>{words.begin(), words.end()}, [&](std::size_t key_index) {
      prepared_store rig{example};
      std::string line;
      for (std::size_t i = 0; i < words.size(); ++i)
        line += (i == key_index ? std::string(rig.store.limits.key_bytes_max + 1, 'k') : words[i]) + " ";
      const bool writes = spec.kind == command_kind::write;
      for (const auto* prefix :
           {"", "session s 1 ", writes ? "eval 'return redis.call(unpack(ARGV))' 0 " : "stale 1 "})
        EXPECT_THAT(rig.ask(prefix + line), StartsWith("-ERR key is too long")) << prefix;
      EXPECT_THAT(rig.run_in_transaction(line), StartsWith("-EXECABORT"));
      EXPECT_EQ(rig.keys(), rig.before);
    });
  });
}

TEST_F(every_command, is_refused_with_an_argument_that_is_too_long_and_keeps_its_connection) {
  prepared_store rig;
  for_each([&](auto example, const command_spec&) {
    auto words = words_of(example);
    words.emplace_back(rig.store.limits.requests.bulk_bytes_max + 1, 'v');
    EXPECT_THAT(rig.ask.say(words), StartsWith("-ERR the command is too long"));
    EXPECT_EQ(rig.ask("get k"), bulk_reply("10"));
  });
}

TEST_F(every_command, takes_no_more_memory_once_that_is_used_up) {
  for_each([](auto example, const command_spec& spec) {
    prepared_store rig{example};
    if (spec.name == "smove") return;  // As in Redis, it may create its destination.
    rig.ask("config set maxmemory 1");
    const auto bytes = rig.store.leader().totals().bytes;
    for (const auto& reply : {rig.run(example), rig.run(example, {"session", "s", "1"})})
      EXPECT_EQ(reply.starts_with("-OOM"), spec.may_need_room()) << reply;
    rig.run_in_transaction(example);
    rig.run(example, {"eval", "return redis.call(unpack(ARGV))", "0"});
    EXPECT_LE(rig.store.leader().totals().bytes, bytes);
  });
}

TEST_F(every_command, is_denied_to_a_user_without_it_or_its_keys) {
  for_each([](auto example, const command_spec& spec) {
    for (const auto& rules : {"~* +@all -watch -" + std::string{spec.name}, std::string{"~other +@all"}}) {
      if (rules.starts_with("~other") && spec.first_key == 0 && spec.more_keys == movable_keys::none)
        continue;
      prepared_store rig{example};
      rig.ask("acl setuser default resetkeys " + rules);
      EXPECT_THAT(rig.run(example), StartsWith("-NOPERM")) << rules;
    }
  });
}

TEST(values, grow_to_their_bound_and_no_further) {
  prepared_store rig;
  const auto bound = std::int64_t{rig.store.limits.batches.value_bytes_max};
  EXPECT_EQ(rig.ask("setrange k " + std::to_string(bound - 1) + " x"), integer_reply(bound));
  for (const auto& line : std::vector<std::string>{
           "append k x", "setrange k " + std::to_string(bound) + " x", "setrange n 9223372036854775807 x",
           "setbit k " + std::to_string(8 * bound) + " 1",
           "eval 'return redis.call(\"set\", \"n\", redis.call(\"get\", \"k\") .. 1)' 0"}) {
    EXPECT_THAT(rig.ask(line), StartsWith("-ERR string exceeds")) << line;
    EXPECT_THAT(rig.ask.transact({line}), HasSubstr("-ERR string exceeds")) << line;
  }
}

TEST(replies, are_bounded_also_where_their_size_is_known_only_afterwards) {
  prepared_store rig;
  rig.store.limits.batches.reply_bytes_max = 10'000;
  for (int i = 0; i < 30; ++i) rig.ask("set " + std::string(500, 'k') + std::to_string(i) + " v");
  for (const auto* line : {"keys *", "scan 0 count 100"})
    EXPECT_THAT(rig.ask(line), StartsWith("-ERR the reply exceeds")) << line;
  std::vector<std::string> lines{"setrange large 5000 x"};
  lines.resize(20, "getrange large 0 -1");
  EXPECT_LT(rig.ask.transact(lines).size(), 10'000u);
}

}  // namespace
}  // namespace bulwark::kv

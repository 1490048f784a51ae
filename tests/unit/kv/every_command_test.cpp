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

/// The key k exists and has a TTL. The key n does not exist.
constexpr auto command_examples = std::to_array<std::string_view>({"append k 1",
                                                                   "cas k 10 11",
                                                                   "copy k n",
                                                                   "dbsize",
                                                                   "decr k",
                                                                   "decrby k 2",
                                                                   "del k",
                                                                   "eval COUNTING 0",
                                                                   "eval_ro READING 0",
                                                                   "evalsha COUNTING 0",
                                                                   "evalsha_ro READING 0",
                                                                   "exists k",
                                                                   "expire k 5",
                                                                   "expireat k 4102444800",
                                                                   "expiretime k",
                                                                   "fcall count 0",
                                                                   "fcall_ro look 0",
                                                                   "flushall",
                                                                   "flushdb",
                                                                   "get k",
                                                                   "getbit k 2",
                                                                   "getdel k",
                                                                   "getex k persist",
                                                                   "getrange k 0 0",
                                                                   "getset k 1",
                                                                   "incr k",
                                                                   "incrby k 2",
                                                                   "incrbyfloat k 0.5",
                                                                   "keys *",
                                                                   "lcs k k",
                                                                   "memory usage k",
                                                                   "mget k n",
                                                                   "mset k 1 n 2",
                                                                   "msetnx n 1",
                                                                   "object encoding k",
                                                                   "object freq n",
                                                                   "object idletime n",
                                                                   "object refcount k",
                                                                   "persist k",
                                                                   "pexpire k 5",
                                                                   "pexpireat k 4102444800000",
                                                                   "pexpiretime k",
                                                                   "psetex k 5 1",
                                                                   "pttl k",
                                                                   "randomkey",
                                                                   "rename k n",
                                                                   "renamenx k n",
                                                                   "revision k",
                                                                   "scan 0",
                                                                   "set k 1 ex 5",
                                                                   "setbit k 0 1",
                                                                   "setex k 5 1",
                                                                   "setnx n 1",
                                                                   "setrange k 1 23",
                                                                   "strlen k",
                                                                   "substr k 0 0",
                                                                   "touch k",
                                                                   "ttl k",
                                                                   "type k",
                                                                   "unlink k"});

struct prepared_store {
  prepared_store() {
    ask("set k 10 ex 100");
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
        words.push_back(word);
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
  std::uint64_t before = 0;
};

const command_spec& spec_of_example(std::string_view example) {
  const auto words = words_of(example);
  return *find_command(std::vector<std::string_view>{words.begin(), words.end()});
}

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
      if ((spec.has(trait::on_keys | trait::on_strings | trait::on_bits) && spec.name != "object|help") ||
          (spec.run && (spec.first_key > 0 || (spec.has(trait::scripting) && spec.name_words() == 1))))
        in_table.push_back(spec.name);
  for_each([&](auto, const command_spec& spec) { with_example.push_back(spec.name); });
  EXPECT_THAT(with_example, testing::UnorderedElementsAreArray(in_table));
}

TEST_F(every_command, does_the_same_in_a_transaction_a_session_a_script_and_as_a_stale_read) {
  for_each([](auto example, const command_spec& spec) {
    prepared_store alone, queued, numbered, scripted, stale;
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
    prepared_store rig;
    const auto is_long = [&](const std::vector<std::string>& batches) {
      return rig.store.leader().may_take_long(batches.back());
    };
    const bool expected = spec.has(trait::scripting) || example.starts_with("flush") || spec.name == "keys" ||
                          spec.name == "scan" || spec.name == "lcs";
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
      prepared_store rig;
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
    prepared_store rig;
    store_client other{rig.store};
    other("watch k n");
    rig.run(example);
    EXPECT_EQ(other.transact({}), spec.kind == command_kind::write ? "*-1\r\n" : "*0\r\n");
  });
}

TEST_F(every_command, is_refused_with_any_key_that_is_too_long) {
  for_each([](auto example, const command_spec& spec) {
    const auto words = words_of(example);
    for_each_key(spec, std::vector<std::string_view>{words.begin(), words.end()}, [&](std::size_t key_index) {
      prepared_store rig;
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
    prepared_store rig;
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
      if (rules.starts_with("~other") && spec.first_key == 0) continue;
      prepared_store rig;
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

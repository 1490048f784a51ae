// SPDX-License-Identifier: BSD-3-Clause
// Goal: a script terminates, stays in its sandbox, leaves no state to the next script, and behaves the same
// on every replica.
// Method: two real engines run scripts that exceed the limits from one log, and their replies and states are
// compared.
#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

using scripting = store_fixture;

constexpr const char* out_of_steps = "used up its 10000000 steps";

TEST_F(scripting, what_would_never_end_runs_out_of_steps) {
  for (const auto* script :
       {"while true do end", "while true do pcall(function() while true do end end) end",
        "local function again() return again() end again()", "while true do redis.pcall('nonsense') end",
        "local s = ('a'):rep(1e6) while true do s:upper() end",
        "local s = ('a'):rep(1e6) while true do redis.sha1hex(s) end", "return (''):rep(2e9)",
        "local s = ('a'):rep(1e6) while true do local t = s .. 'b' end",
        "local t = {1} for i = 1, 15 do t = {t, t, t, t} end return cmsgpack.pack(t)",
        "local t = {} for i = 1, 1e9 do table.insert(t, 1, i) end",
        "local t = {} for i = 1, 5e4 do t[i] = -i end while true do table.sort(t) end",
        "local t = {1} for i = 1, 60 do t = {t, t} end return cjson.encode(t)"}) {
    EXPECT_THAT(ask.eval(script), HasSubstr(out_of_steps)) << script;
    EXPECT_EQ(ask.eval("return 1"), integer_reply(1));
  }
}

/// Lua counts no instructions in an error handler that it calls for an error raised by the count hook.
TEST_F(scripting, a_handler_of_errors_runs_out_of_steps_too) {
  EXPECT_THAT(ask.eval("local function spin() while true do end end xpcall(spin, spin)"),
              HasSubstr(out_of_steps));
}

TEST_F(scripting, patterns_that_take_for_ever_run_out_of_steps) {
  for (const auto* script :
       {"return ('a'):rep(200):find(('a*'):rep(12) .. 'b')",
        "return ('a'):rep(200):gsub(('.-'):rep(12) .. 'b', '')",
        "for one in ('a'):rep(100):gmatch(('a?'):rep(60) .. 'b') do end",
        "return ('('):rep(1e5):match('%b()')", "return ('a'):rep(2e6):find(('a'):rep(1e6) .. 'b', 1, true)"})
    EXPECT_THAT(ask.eval(script), HasSubstr(out_of_steps)) << script;
}

TEST_F(scripting, the_work_of_commands_counts_as_steps) {
  store.is_finalized = false;  // Otherwise the scripts would earn further steps.
  ask("setrange large 1000000 x");
  ask("setrange medium 1999 x");
  ask("set " + std::string(4000, 'a') + " v");
  for (const auto* call :
       {"'setrange', 'k' .. i, 1e6, 'x'", "'setbit', 'b' .. i, 8e6, 1", "'copy', 'large', i",
        "'lcs', 'medium', 'medium', 'len'", "'keys', '*' .. ('a'):rep(2000) .. 'b'",
        "'rename', i % 2 == 1 and 'large' or 'moved', i % 2 == 1 and 'moved' or 'large'"})
    EXPECT_THAT(ask.eval(std::string{"for i = 1, 60 do redis.call("} + call + ") end"),
                HasSubstr(out_of_steps))
        << call;
}

/// If each call counted as only a few instructions, these loops would fit the limit, and a script at the
/// limit could keep every node busy for minutes.
TEST_F(scripting, digits_of_numbers_count_as_steps) {
  const std::string begin =
      "local x, list = 1 / 3, {} for i = 1, 100 do list[i] = x end local json = cjson.encode(list) "
      "for i = 1, ";
  for (const auto* loop :
       {"6e5 do tostring(x)", "6e5 do string.len(x)", "6e5 do string.upper(x)", "6e5 do string.rep(x, 1)",
        "6e5 do ('%g'):format(x)", "5e4 do ('%f'):format(1e300)", "5e4 do ('%f'):format('1e300')",
        "5e4 do math.fmod(1e300, 1e-300)", "5e4 do math.mod(1e300, 1e-300)", "1e4 do table.concat(list)",
        "3e4 do cjson.decode(json)", "1e5 do ('aaaaaaaa'):gsub('a', {a = x})",
        "500 do redis.call('set', 'n', '1e4000') redis.call('incrbyfloat', 'n', 1)"})
    EXPECT_THAT(ask.eval(begin + loop + " end"), HasSubstr(out_of_steps)) << loop;
  EXPECT_EQ(ask.eval(begin + "1e5 do list[1] = ('%d: %.2f'):format(i, x) end return list[1]"),
            bulk_reply("100000: 0.33"));
}

TEST_F(scripting, until_finalization_the_writes_before_the_limit_stay_and_are_the_same_everywhere) {
  store.is_finalized = false;
  EXPECT_THAT(ask.eval("while true do redis.call('incr', 'n') end"), HasSubstr(out_of_steps));
  const auto first = ask("getdel n");
  EXPECT_NE(first, null_reply);
  store.restore_follower();
  ask.eval("while true do redis.call('incr', 'n') end");
  EXPECT_EQ(ask("get n"), first);
}

TEST_F(scripting, memory_is_bounded_and_comes_back) {
  for (const auto* script : {"local s = 'x' while true do s = s .. s end",
                             "local t = {} for i = 1, 1e9 do t[i] = {i, i, i, i, i, i, i, i} end"}) {
    EXPECT_THAT(ask.eval(script), testing::AnyOf(HasSubstr("not enough memory"), HasSubstr(out_of_steps)));
    EXPECT_EQ(ask.eval("return #('x'):rep(8e6)"), integer_reply(8'000'000));
  }
  EXPECT_THAT(ask.eval("return #('x'):rep(7e7)"), HasSubstr("not enough memory"));
}

TEST_F(scripting, depth_is_bounded) {
  for (const std::string& script : std::vector<std::string>{
           "local function f() return 1 + f() end return f()",
           "local function f() return (('a'):gsub('a', f)) end return f()",
           "local t = setmetatable({}, {__index = function(t, k) return t[k + 1] end}) return t[1]",
           "return " + std::string(5000, '(') + "1" + std::string(5000, ')'),
           "local t = {} t[1] = t return cjson.encode(t)", "return cjson.decode(('['):rep(1e5))",
           "return ('a'):rep(1e5):find(('a?'):rep(1e5))", "return unpack({}, 1, 1e6)"})
    EXPECT_THAT(ask.eval(script), StartsWith("-ERR")) << script.substr(0, 80);
  EXPECT_THAT(ask.eval("local t = {} t[1] = t return t"), HasSubstr("-ERR reached lua stack limit"));
}

TEST_F(scripting, a_reply_is_bounded) {
  EXPECT_THAT(ask.eval("local t = {('x'):rep(1e5)} for i = 1, 40 do t = {t, t} end return t"),
              HasSubstr("reply is too long"));
}

TEST_F(scripting, bytecode_is_not_loaded) {
  EXPECT_THAT(ask.eval("\x1bLuaQ"), HasSubstr("bytecode is not loaded"));
  EXPECT_EQ(ask.eval("return select(2, loadstring('\\27LuaQ'))"), bulk_reply("bytecode is not loaded"));
  EXPECT_THAT(ask.eval("return loadstring(string.dump(function() return 1 end))()"), StartsWith("-ERR"));
}

TEST_F(scripting, nothing_of_the_machine_is_within_reach) {
  for (const std::string name :
       {"io", "package", "require", "debug", "dofile", "loadfile", "print", "getfenv", "setfenv", "newproxy"})
    EXPECT_THAT(ask.eval("return " + name), HasSubstr("nonexistent global variable '" + name + "'"));
  for (const auto* call : {"'eval', 'return 1', 0", "'multi'", "'session', 's', 1, 'get', 'k'", "'tick', 1",
                           "'config', 'set', 'maxmemory', 1", "'acl', 'setuser', 'u'", "'script', 'flush'",
                           "'authenticate', 'default', 'x'", "'transaction', 0"})
    EXPECT_THAT(ask.eval(std::string{"return redis.call("} + call + ")"), StartsWith("-ERR")) << call;
}

TEST_F(scripting, nothing_is_left_to_the_next_script) {
  const std::string probe =
      "return {type(string.leak), type(math.leak), ('a'):upper(), cjson.encode(1 / 3), tostring({}), "
      "type(redis.call('get', 'none')), type(table.concat), tostring(pcall(function() return leak end))}";
  const auto at_first = ask.eval(probe);
  ASSERT_THAT(at_first, StartsWith("*8"));
  for (const auto* script :
       {"leak = 1", "rawset(_G, 'leak', 1)", "string.leak = 1", "math.leak = 1", "table.concat = nil",
        "getmetatable('').__index = {}", "cjson.encode_number_precision(2)", "redis.setresp(3)",
        "redis.call = nil", "string.leak = 1 error('x')", "string.leak = 1 while true do end"}) {
    ask.eval(script);
    EXPECT_EQ(ask.eval(probe), at_first) << script;
  }
}

TEST_F(scripting, addresses_chance_and_the_collector_are_alike_on_replicas_of_different_pasts) {
  ask("mset a 1 b 2 c 3 d 4 e 5");
  for (const auto* script :
       {"local t, order = {}, {} for i = 1, 200 do t[i % 2 == 0 and {} or function() end] = i end "
        "for _, i in pairs(t) do order[#order + 1] = i end return order",
        "return {tostring({}), tostring(redis.call), tostring(cjson.null), string.format('%s', "
        "tostring(pairs))}",
        "local weak, left = setmetatable({}, {__mode = 'v'}), 0 for i = 1, 1e5 do weak[i] = {} end "
        "for _ in pairs(weak) do left = left + 1 end return left",
        "return {math.random(1e9), redis.call('randomkey'), redis.call('time'), redis.call('scan', 0)}",
        "local t = {} pcall(function() for i = 1, 1e9 do t[i] = ('x'):rep(1e5) .. i end end) return #t"}) {
    store.restore_follower();
    ask("eval_ro 'local t = {} for i = 1, 1e4 do t[i] = {} end return math.random(9)' 0");
    EXPECT_THAT(ask.eval(script), Not(StartsWith("-"))) << script;
  }
}

TEST_F(scripting, chance_differs_from_one_entry_to_the_next) {
  EXPECT_NE(ask.eval("return math.random(1e9)"), ask.eval("return math.random(1e9)"));
}

TEST_F(scripting, a_script_is_one_entry_and_one_that_only_reads_none) {
  ask.eval("for i = 1, 100 do redis.call('incr', 'n') end");
  EXPECT_EQ(ask("eval_ro 'return redis.call(\"get\", \"n\")' 0"), bulk_reply("100"));
  EXPECT_THAT(ask("eval_ro 'return redis.call(\"del\", \"n\")' 0"), HasSubstr("not allowed from read-only"));
  EXPECT_EQ(store.log.size(), 1u);
}

TEST_F(scripting, scripts_are_kept_through_a_snapshot_and_the_oldest_go_when_there_are_too_many) {
  std::vector<std::string> digests;
  for (int i = 0; i < 20; ++i) {
    const auto code = "return " + std::to_string(i) + " --" + std::string(1'000'000, '-');
    digests.push_back(strings_in(ask.say({"script", "load", code})).at(0));
    if (i == 10) store.restore_follower();
  }
  store.fail_over();
  EXPECT_THAT(ask("evalsha " + digests[0] + " 0"), StartsWith("-NOSCRIPT"));
  EXPECT_EQ(ask("evalsha " + digests[5] + " 0"), integer_reply(5));
}

}  // namespace
}  // namespace bulwark::kv

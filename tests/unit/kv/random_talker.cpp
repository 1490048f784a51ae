// SPDX-License-Identifier: BSD-3-Clause
#include "random_talker.hpp"

#include <utility>

#include "scripts.hpp"

namespace bulwark::kv {

namespace {

using namespace std::string_view_literals;

constexpr auto calling_script = "return redis.call(unpack(ARGV))";
constexpr auto calling_digest = "3c44b7a40779a5c68a6e3920550ff76660a813aa";
constexpr auto rough_time_left =
    "local left = redis.call('ttl', KEYS[1]) "
    "return left < 0 and left or {(left + 5e6) / 1e7, (redis.call('pttl', KEYS[1]) + 5e9) / 1e10}";

}  // namespace

std::string random_talker::any_of(std::initializer_list<std::string_view> choices) {
  return std::string{choices.begin()[random_() % choices.size()]};
}

std::string random_talker::pattern() {
  if (one_in(4)) return "*";
  std::string result;
  for (auto parts = 1 + random_() % 3; parts > 0; --parts)
    result += any_of({"*",     "*",   "?",  "a", "b", "user:", "1",     "[ab]", "[^a]", "[a-c]", "[c-a]",
                      "[0-9]", "\\*", "\\", "[", "]", "[]",    "[\\]]", "[a-]", "^",    "-",     ":"});
  return result;
}

/// A capital letter stands for a kind of argument.
std::string random_talker::in_place_of(std::string_view word) {
  if (word.size() != 1) return std::string{word};
  if ("NOFSM"sv.find(word[0]) != std::string_view::npos && one_in(12))
    return any_of({"x", "", "1.5", "+1", "01", "-0", " 1", "99999999999999999999"});
  switch (word[0]) {
    case 'K': return any_of({"a", "a", "b", "b", "c", "ab", "user:1", "user:22", "a*", "]", "\0\r\n"sv});
    case 'V':
      return any_of({"1", "-1", "10", "text", "", "9223372036854775807", "-9223372036854775808", "007", "1.5",
                     "\xff\0"sv, "abracadabra", "a barbaric cadaver", "3.0e3"});
    case 'N':
      return any_of({"0", "1", "2", "3", "7", "-1", "-2", "-5", "-100", "100", "9223372036854775807",
                     "-9223372036854775808"});
    case 'O': return any_of({"0", "1", "2", "7", "8", "13", "40", "-1"});
    case 'B': return any_of({"0", "1", "0", "1", "2", "-1", "x"});
    case 'F':
      return any_of({"0.1",  "0.2",      "-0.3", "1",         "5.0e3", "1e-10",  "-1E17",   ".5", "5.",
                     "1e30", "1e-30",    "inf",  "-Infinity", "nan",   "1e5000", "1e-5000", "1e", "1 ",
                     "0x10", "-0X1.8p1", "0x",   "+-1",       "--1",   "0x-1",   "0xinf",   "+2", "."});
    case 'S': return any_of({"4102444800", "4102444801", "7258118400", "1", "0", "-1", "9223372036854776"});
    case 'M': return any_of({"4102444800000", "4102444800499", "4102444800500", "7258118400123", "1", "0"});
    case 'C': return any_of({"nx", "XX", "gt", "LT", "xx", "GT", "lt", "sooner"});
    case 'P': return pattern();
    default: return std::string{word};
  }
}

random_talker::command random_talker::filled(std::string_view line_template) {
  auto words = words_of(line_template);
  for (auto& word : words) word = in_place_of(word);
  return words;
}

random_talker::command random_talker::on_strings() {
  if (!is_nested_ && one_in(40))
    return filled(any_of(
        {"set K V wrong", "set K V persist", "getex K nx", "getex K keepttl", "msetnx K V K", "mset K V K"}));
  return filled(any_of({"get K",
                        "set K V",
                        "set K V",
                        "SET K V nx",
                        "set K V XX get",
                        "set K V nx GET",
                        "set K V keepttl",
                        "set K V get keepttl xx",
                        "set K V nx xx",
                        "set K V keepttl ex 10",
                        "set K V ex 1 px 1",
                        "set K V ex",
                        "set K V ex 0",
                        "set K V px -1",
                        "set K V ex 9223372036854775807",
                        "set K V exat 4102444800",
                        "setex K 0 V",
                        "psetex K x V",
                        "setex K 9223372036854775 V",
                        "setnx K V",
                        "GetSet K V",
                        "getdel K",
                        "getex K",
                        "getex K persist",
                        "getex K exat S",
                        "getex K PXAT M",
                        "getex K persist ex 1",
                        "getex K ex 0",
                        "getex K px",
                        "mget K K K",
                        "mset K V K V",
                        "msetnx K V K V",
                        "strlen K",
                        "append K V",
                        "incr K",
                        "decr K",
                        "incrby K N",
                        "decrby K N",
                        "incrbyfloat K F",
                        "incrbyfloat K F",
                        "getrange K N N",
                        "substr K N N",
                        "setrange K O V",
                        "getbit K O",
                        "getbit K 4294967296",
                        "setbit K O B",
                        "lcs K K",
                        "lcs K K len",
                        "lcs K K idx",
                        "lcs K K IDX minmatchlen N withmatchlen",
                        "lcs K K idx len",
                        "lcs K K minmatchlen"}));
}

random_talker::command random_talker::on_keys() {
  if (one_in(100)) return filled(any_of({"flushdb", "flushdb async", "flushdb now", "flushall sync"}));
  return filled(any_of({"del K K",
                        "unlink K",
                        "exists K K K",
                        "touch K K",
                        "type K",
                        "dbsize",
                        "rename K K",
                        "renamenx K K",
                        "copy K K",
                        "copy K K replace",
                        "copy K K db 0 REPLACE",
                        "copy K K db",
                        "copy K K db x",
                        "copy K K db 99",
                        "expireat K S",
                        "expireat K S C",
                        "pexpireat K M",
                        "pexpireat K M C",
                        "pexpireat K M C C",
                        "expire K -1",
                        "pexpire K 0 C",
                        "expire K 9223372036854775807",
                        "pexpire K 9223372036854775807",
                        "expire K -9223372036854775808",
                        "persist K",
                        "expiretime K",
                        "pexpiretime K",
                        "pexpiretime K",
                        "ttl none",
                        "pttl none",
                        "scan x",
                        "scan 0 count 0",
                        "scan 0 match",
                        "scan 0 count x",
                        "object encoding none",
                        "object refcount none",
                        "memory usage none",
                        "memory usage none samples O",
                        "memory usage none samples"}));
}

random_talker::command random_talker::script() {
  if (one_in(2)) {
    auto words = filled(any_of({"eval ? 2 K K V V", "eval ? 2 K K V V", "eval_ro ? 2 K K V V"}));
    if (one_in(20)) words[2] = any_of({"-1", "9", "x"});
    words[1] = any_of(
        {"return {KEYS[1], KEYS[2], ARGV[1], ARGV[2], #KEYS}",
         "return {1.9, -1.9, true, false, 'x', {{}}, nil, 2}",
         "return {tonumber(ARGV[1]) ~= nil, ARGV[1] < ARGV[2], #ARGV[1]}",
         "return nil",
         "return false",
         "return {ok = 'fine'}",
         "return {err = 'MINE went wrong'}",
         "return redis.error_reply('MINE too')",
         "return redis.status_reply('fine')",
         "return redis.sha1hex(ARGV[1])",
         "return {double = 1.5}",
         "return {map = {a = 1}}",
         "return {set = {a = true}}",
         "error('on purpose')",
         "return unknown",
         "leak = 1",
         "return 1 +",
         "return redis.call('nonsense')",
         "return redis.call('get')",
         "return redis.call('multi')",
         "return redis.call('ping')",
         "return cjson.encode({1, 'a', {b = 2}})",
         "return cjson.decode('[1, \"a\", [2]]')",
         "return bit.band(#ARGV[1], 6)",
         "return {string.find(ARGV[1], '(a.-)a')}",
         "return {ARGV[1]:gsub('%d+', '<%0>')}",
         "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0",
         "redis.call('set', KEYS[1], ARGV[1]) return redis.call('incr', KEYS[2])",
         "return redis.call('set', KEYS[1], #ARGV[1] / 4)",
         "local all = redis.call('keys', '*') table.sort(all) return #all"});
    return words;
  }
  command words{any_of({"eval", "eval", "eval_ro"}),
                any_of({calling_script, "return redis.pcall(unpack(ARGV))",
                        "redis.setresp(3) return redis.call(unpack(ARGV))",
                        "local got = redis.pcall(unpack(ARGV)) return {type(got), got}"}),
                "0"};
  if (one_in(3)) words = {any_of({"evalsha", "evalsha", "evalsha_ro"}), calling_digest, "0"};
  const bool was_nested = std::exchange(is_nested_, true);
  const auto inner = one_in(2) ? on_strings() : on_keys();
  is_nested_ = was_nested;
  words.insert(words.end(), inner.begin(), inner.end());
  return words;
}

/// Adds a command that sets an expiry. Redis counts a key whose expiry is in the past until the key is
/// accessed. A relative expiry depends on the current time, so it is read approximately and then replaced.
void random_talker::add_expiry() {
  const auto words = filled(
      any_of({"set K V exat S", "set K V pxat M nx", "set K V get PXAT M", "set K V ex 10000000",
              "set K V px 20000000000 xx", "set K V ex 1 ex 30000000", "setex K 10000000 V",
              "psetex K 10000000000 V", "getex K ex 10000000", "getex K px 20000000000", "expire K 10000000",
              "expire K 10000000 C", "expire K 10000000000 C", "pexpire K 10000000000 C"}));
  commands_.push_back(words);
  commands_.push_back({"eval", rough_time_left, "1", words[1]});
  if (words[0] == "set" && words[3].find("at") != std::string::npos)
    commands_.push_back({"pexpiretime", words[1]});
  commands_.push_back({"pexpireat", words[1], "4102444800000", "xx"});
}

void random_talker::add_step() {
  if (one_in(12)) return add_expiry();
  if (one_in(8)) return commands_.push_back(script());
  if (one_in(60))
    return commands_.push_back(
        filled(any_of({"ping", "echo V", "select 0", "script exists x", "evalsha x 0", "object encoding"})));
  if (!is_nested_ && one_in(20)) return commands_.push_back(filled(one_in(20) ? "object wrong K" : "keys P"));
  auto& words = commands_.emplace_back(one_in(3) ? on_keys() : on_strings());
  if (one_in(60)) words.resize(1);
  if (!is_nested_ && words[0] != "scan" && words.size() != 3 && one_in(60)) words.emplace_back("more");
}

/// The watched key is set first, because only Redis notices that a missing key has existed in between.
void random_talker::add_transaction() {
  if (one_in(2)) {
    commands_.push_back(filled("set a V keepttl"));
    commands_.push_back({"watch", "a"});
    add_step();
  }
  commands_.push_back({"multi"});
  is_nested_ = true;
  for (auto steps = random_() % 6; steps > 0; --steps) add_step();
  is_nested_ = false;
  commands_.push_back({one_in(10) ? "discard" : "exec"});
}

std::vector<random_talker::command> random_talker::commands(std::size_t count) {
  if (one_in(4)) commands_.push_back({"script", "flush"});
  commands_.push_back({"script", "exists", calling_digest});
  if (one_in(2)) commands_.push_back({"script", "load", calling_script});
  while (commands_.size() < count) {
    if (one_in(20)) {
      add_transaction();
    } else {
      add_step();
    }
  }
  return std::exchange(commands_, {});
}

random_talker::command random_talker::scan_options() {
  return filled(any_of({"count 1", "count 3 match P", "match P", "type string", "type list count 100"}));
}

}  // namespace bulwark::kv

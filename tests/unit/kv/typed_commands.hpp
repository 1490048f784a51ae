// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <map>
#include <random>

#include "scripts.hpp"
#include "src/words.hpp"

namespace bulwark::kv {

/// `a|b` is a choice, `[a,b]` are optional words, and capitals are placeholders.
// clang-format off
inline constexpr auto typed_command_patterns = std::to_array<std::string_view>({
    "hset H M V [M,V] [M,V]", "hmset H M V [M]", "hsetnx H M V", "hget H M", "hmget H M M [M]", "hdel H M [M] [M]", "hexists|hstrlen H M",
    "hlen|hkeys|hvals|hgetall H", "hincrby H M I", "hincrbyfloat H M F", "hrandfield H 100000|0|x",
    "lpush|rpush L M [M] [M] [M]", "lpush|rpush L M M M", "lpushx|rpushx L M [M]", "lpop|rpop L [N]", "lmpop 2|2|1|0 L L END [count,N]",
    "lmove L L END END", "rpoplpush L L", "llen L", "lindex L I", "lset L I M", "lrange L I I", "ltrim L 0|1|I -1|-2|I",
    "linsert L before|after M M", "lrem L I M", "lpos L M [rank,I] [count,N] [maxlen,N]", "blpop|brpop L [L] N|0.5", "blmove L L END END 0",
    "brpoplpush L L 1", "blmpop 0 2 L L END [count,N]",
    "sadd S M [M] [M] [M]", "sadd S I I", "srem S M [M]", "scard|smembers S", "sismember S M", "smismember S M M", "smove S S M",
    "spop S 0|0|-1|100000", "srandmember S 0|100000", "sinter|sunion|sdiff S [S] [S]", "sinterstore|sunionstore|sdiffstore S S [S] [S]",
    "sintercard 2|2|1|3 S S [limit,N]",
    "zadd Z F M [F,M] [F,M]", "zadd Z F M F M", "zadd Z [nx|xx] [gt|lt] [ch] [incr] F M [F,M]", "zincrby Z F M", "zrem Z M [M]", "zcard Z",
    "zscore|zrank|zrevrank Z M", "zmscore Z M M", "zpopmin|zpopmax Z [N]", "zmpop 2 Z Z min|max [count,N]", "bzpopmin|bzpopmax Z Z 0",
    "bzmpop 0 1 Z min|max [count,N]", "zrandmember Z 0|100000", "zrange|zrevrange Z I I [rev] [withscores]",
    "zrange Z B B byscore [rev] [limit,N,I] [withscores]", "zrangebyscore|zrevrangebyscore Z B B [withscores] [limit,I,I]",
    "zcount|zremrangebyscore Z B B", "zremrangebyrank Z I I", "zrangestore Z Z I I [rev] [byscore] [limit,N,N]", "zadd names 0 M 0 M 0 M",
    "zrangebylex|zrevrangebylex names LEX LEX [limit,N,I]", "zrange names LEX LEX bylex [rev] [withscores]",
    "zlexcount|zremrangebylex names LEX LEX", "zunion|zinter 2 Z Z|S [weights,W,W] [aggregate,sum|min|max] [withscores]",
    "zunionstore|zinterstore Z 3|3|3|0 Z Z|S Z [weights,W,W,W] [aggregate,sum|min|max]", "zdiff 2 Z|S Z [withscores]",
    "zdiffstore Z 2 Z Z|S", "zintercard 2 Z Z [limit,N]",
    "xadd X NEXT M V [M,V]", "xadd X NEXT f V", "xadd X [nomkstream] [maxlen,N] [minid,=,ID] NEXT|ID M V", "xlen X",
    "xrange|xrevrange X RANGE RANGE [count,N]", "xdel X ID [ID]", "xtrim X maxlen|minid [=] ID|9 [limit,N]",
    "xsetid X ID [entriesadded,N|99] [maxdeletedid,ID]", "xread [count,N] streams X X ID|$ ID",
    "xgroup create X G ID|$|0 [mkstream] [entriesread,N]", "xgroup create X G 0", "xgroup setid X G ID|$ [entriesread,N]",
    "xgroup destroy X G|none|none", "xgroup createconsumer|delconsumer X G C", "xreadgroup group G C [count,N] [noack] streams X >|>|ID",
    "xreadgroup group G C count 2 streams X X > >|0", "xack X G ID [ID]", "xpending X G", "xpending X G [idle,0|9999999] RANGE RANGE N [C]",
    "xclaim X G C 0|0|9999999 ID ID [force] [justid] [retrycount,N] [lastid,ID]", "xautoclaim X G C 0|0|9999999 RANGE [count,N] [justid]",
    "xinfo groups X", "xinfo consumers X G", "xinfo stream X [full]",
    "set T V [get]", "get|strlen|getdel|incr|getex K", "append|getset K V", "mget K K", "setnx K V", "incrbyfloat K F", "setrange K 1 V",
    "getrange K I I", "lcs K K", "setbit T N 0|1", "getbit K N", "bitcount T [I,I] [bit|byte]", "bitpos T 0|1|N [I] [I] [bit|byte]",
    "bitop and|or|xor|not T T [T]", "bitfield T [overflow,wrap|sat|fail] set|incrby BITS N|#1 I|200|-200 [get,BITS,N]",
    "bitfield_ro T get BITS N",
    "type|exists|del|persist K", "expire K 100000", "rename|renamenx|copy L L", "rename|copy Z Z", "copy X X [db,DB] [replace]",
    "move K DB", "select 0|0|0|DB", "swapdb DB DB", "dbsize", "sort|sort_ro L|S|Z [alpha] [desc] [limit,N,I] [get,#,get,h*->a]",
    "sort L|Z by nosort|t* [desc] store L",
});
// clang-format on

/// Generates commands for all types, some of them invalid. Their effects depend on neither time nor
/// randomness.
class typed_commands {
 public:
  explicit typed_commands(unsigned seed) : random_{seed} {}

  bool one_in(unsigned times) { return random_() % times == 0; }

  std::vector<std::string> next() {
    std::vector<std::string> words;
    for (auto part : split(typed_command_patterns[random_() % typed_command_patterns.size()], " ")) {
      if (part.starts_with('[') && !one_in(3)) continue;
      for (const auto choices : split(part, "[,]")) words.push_back(expand(choices));
    }
    // Unlike Redis, a transaction rejects an unknown option of SET when it is queued.
    if (words.size() > 3 && words[0] != "set" && one_in(50))
      words[3 + random_() % (words.size() - 3)] = "wrong";
    return words;
  }

  /// Returns a command that makes a collection large enough for an index and several leaves.
  std::vector<std::string> bulk_load() {
    auto words = words_of(expand("hset h1|sadd s1|zadd z1|rpush l1"));
    for (int count = 0; count < 1400; ++count) words.push_back(std::to_string(random_() % 5000));
    return words;
  }

  std::string expand(std::string_view choices) {
    static const std::map<std::string_view, std::string_view> keys{{"H", "h1|h2"},    {"L", "l1|l2|l3"},
                                                                   {"S", "s1|s2|s3"}, {"Z", "z1|z2|z3"},
                                                                   {"X", "x1|x2"},    {"T", "t1|t2"}};
    static const std::map<std::string_view, std::string_view> values{
        {"K", "H|L|S|Z|X|T|T|T"},
        {"M", "a|b|c|ab|1|2|17|-3|EMPTY|LONG"},
        {"V", "M|I|F"},
        {"N", "0|1|1|2|2|3|10|-1"},
        {"I", "N|N|N|-2|-5|100|-100|4000000000"},
        {"F", "N|N|0.1|-2.5|1e10|7367066452807679|inf|-inf"},
        {"W", "1|2|0.3"},
        {"B", "F|F|(1|(0.1|-inf|+inf"},
        {"LEX", "-|+|[a|(a|[b|(c|[|[17"},
        {"END", "left|right"},
        {"RANGE", "-|+|ID|(ID"},
        {"G", "g|g|g2"},
        {"C", "ann|bob"},
        {"DB", "0|0|1|15"},
        {"BITS", "u1|i5|u8|i8|u63|i64|u64"}};
    const auto all = split(choices, "|");
    const auto word = all[random_() % all.size()];
    if (keys.contains(word)) return expand(one_in(60) ? "K" : keys.at(word));
    if (values.contains(word)) return expand(values.at(word));
    if (word == "EMPTY" || word == "LONG") return std::string(word == "LONG" ? 300 : 0, 'w');
    if (word == "NEXT") return std::to_string(last_id_ += random_() % 2) + expand("-*|-*|-1");
    if (word == "ID") return std::to_string(last_id_ - random_() % 8) + expand("EMPTY|-0|-1");
    return word == "(ID" ? '(' + expand("ID") : std::string{word};
  }

 private:
  std::mt19937 random_;
  std::uint64_t last_id_ = 7;
};

}  // namespace bulwark::kv

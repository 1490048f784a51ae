// SPDX-License-Identifier: BSD-3-Clause
#include <fstream>
#include <sstream>
#include <stdexcept>

#include "bulwark/kv/core/batch.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "bulwark/kv/core/request_parser.hpp"
#include "bulwark/kv/lua_engine.hpp"
#include "src/rdb/foreign_data.hpp"
#include "src/rdb/value_reader.hpp"
#include "targets.hpp"

namespace bulwark::fuzz {
namespace {

kv::machine_surroundings with_scripts() { return {.scripts = kv::make_lua_engine()}; }

void restore_from(kv::machine& copy, const kv::machine& original) {
  const auto saved = original.save();
  expect(copy.restore(*saved), "what was saved can be restored");
  expect(copy.hash() == original.hash() && copy.save() == saved, "a restored store is equal");
}

/// Returns nothing for a line that a connection would not put into the log.
std::optional<std::string> batch_for(const std::string& line, std::uint32_t number) {
  std::vector<std::string> texts;
  if (!kv::split_inline(line, texts) || texts.empty()) return std::nullopt;
  const std::vector<std::string_view> words{texts.begin(), texts.end()};
  const auto* spec = kv::find_command(words);
  if (!spec || kv::find_command(spec->id) != spec || !kv::arity_fits(*spec, words.size()))
    return std::nullopt;
  const std::int64_t time = 10 * std::int64_t{number};
  const kv::time_stamp stamp{7, number == 0 ? 0u : 1u, time, 1000 + time, number};
  kv::batch_writer batch{{.memory_bytes_max = 1u << 20, .value_bytes_max = 4096, .reply_bytes_max = 1u << 16},
                         {.is_extended = true,
                          .user = "default",
                          .spoken = number % 2 == 0 ? kv::protocol::resp2 : kv::protocol::resp3,
                          .stamp = stamp,
                          .is_typed = true,
                          .is_bounded = true}};
  batch.add(spec->id, kv::arguments_view{words}.subspan(spec->name_words()));
  return std::move(batch).take();
}

/// One replica applies each line as a command. Another is restored from it before every fourth.
void run_types(std::string_view bytes) {
  kv::machine original{{}, with_scripts()}, copy{{}, with_scripts()};
  std::istringstream lines{std::string{bytes}};
  std::uint32_t number = 0;
  for (std::string line; std::getline(lines, line);) {
    const auto batch = batch_for(line, number);
    if (!batch) continue;
    if (++number % 4 == 0) restore_from(copy, original);
    expect(copy.apply(*batch) == original.apply(*batch), "a restored replica gives the same reply");
  }
  expect(copy.save() == original.save(), "a restored replica reaches the same state");
  restore_from(copy, original);
}

constexpr const char* hash_commands = R"(hset h a 1 b 2
hincrby h a 9223372036854775806
hincrbyfloat h b 1e3
hrandfield h -5 withvalues
hscan h 0 match a* count 1
hsetnx h c 3
hdel h a
pexpire h 25
copy h g
hgetall g
dump h)";

constexpr const char* list_commands = R"(rpush l a b c 3 1
linsert l before b x
lset l -1 y
lpos l b rank -1 count 2 maxlen 9
lrem l -1 a
lmove l m left right
ltrim l 1 -2
lmpop 2 l m right count 2
blpop l 0
lrange l -9 9
sort m alpha by w* get # get h*->a limit 0 5 store n)";

constexpr const char* set_commands = R"(sadd s 1 2 3 a
sadd t 2 70000 b
spop s 2
srandmember t -4
sinterstore u s t
sdiffstore u t s
sintercard 2 s t limit 1
smove t s b
sunion s t
sscan s 0 count 2
move s 3
swapdb 0 3
spop s)";

constexpr const char* sorted_set_commands = R"(zadd z 1 a 2.5 b -inf c
zadd z gt ch incr 3 a
zunionstore y 2 z z weights 0 2 aggregate max
zrange z (1 +inf byscore limit 0 2 withscores
zrangestore x z [b - bylex rev
zrandmember z -3
zremrangebyrank y 0 -2
zmpop 1 z max count 2
zrank z a
zdiff 2 z y
zscan z 0
zlexcount z - +)";

constexpr const char* stream_commands = R"(xadd x 1-1 a 1
xadd x maxlen ~ 5 * a 2
xgroup create x g 0 entriesread 0
xreadgroup group g c count 1 streams x >
xclaim x g d 0 1-1 idle 5 retrycount 2 force
xdel x 1-1
xautoclaim x g c 0 0 count 2
xpending x g idle 1 - + 5
xack x g 1-1
xinfo stream x full
xsetid x 9999-0 entriesadded 9 maxdeletedid 1-1
xtrim x minid 2
xgroup delconsumer x g c
xrevrange x + (0-1 count 2)";

constexpr const char* string_commands = R"(set b abc px 35
setbit b 70 1
bitcount b 1 -1 bit
bitpos b 0 2
getrange b -3 20
append b x
incrbyfloat f 1e3
lcs b f idx
rename f g
scan 0 type string
randomkey
object encoding b)";

constexpr const char* script_commands =
    R"lua(eval "return {string.find(ARGV[1], ARGV[2])}" 0 "a(b)c" "^(%a+)%b()[^%d]-%f[%z]"
eval "return {string.gsub(ARGV[1], ARGV[2], ARGV[3])}" 0 "one two" "(%w)(%w*)" "%2%1"
eval "return {struct.unpack(ARGV[1], struct.pack(ARGV[1], 1, 'ab', 2.5))}" 0 ">!4I2c2xd"
eval "return cmsgpack.pack(cmsgpack.unpack(ARGV[1]))" 0 "\x92\x81\xa1a\xcd\x01\x02\xc3"
eval "return cjson.encode(cjson.decode(ARGV[1]))" 0 "[1,{\"a\":null}]"
eval "redis.call('sadd', KEYS[1], math.random(9)) return redis.pcall('spop', KEYS[1], 2)" 1 s)lua";

std::vector<std::string> commands_on_types() {
  return {hash_commands,   list_commands,   set_commands,   sorted_set_commands,
          stream_commands, string_commands, script_commands};
}

void run_rdb(std::string_view bytes) {
  auto around = with_scripts();
  around.now = [] { return kv::clock_reading{}; };
  kv::machine imported{{}, around}, copy{{}, with_scripts()};
  const auto next_piece = [&bytes] {
    std::string piece{bytes.substr(0, 1000)};
    bytes.remove_prefix(piece.size());
    return piece;
  };
  try {
    static_cast<void>(imported.import_supported(next_piece));
  } catch (const std::runtime_error&) {
    return;
  }
  restore_from(copy, imported);
}

void skip_record(kv::rdb::input& in, kv::rdb::dialect source) {
  using kv::rdb::opcode;
  const auto type = in.byte();
  switch (opcode{type}) {
    case opcode::database: return kv::rdb::skip_lengths(in, 1);
    case opcode::table_sizes: return kv::rdb::skip_lengths(in, 2);
    case opcode::expiry_ms: in.integer(8); return skip_record(in, source);
    case opcode::attribute: in.string(); [[fallthrough]];
    case opcode::library: in.string(); return;
    default: in.string();
  }
  std::string refusal;
  static_cast<void>(
      kv::rdb::read_value(in, type, {.element_bytes_max = 1u << 20, .source = source, .refusal = &refusal}));
}

/// Files of real servers have all encodings. Each of their records becomes a file, because a search is much
/// faster in small ones. Their checksum is 0, which is not checked.
std::vector<std::string> rdb_files() {
  const auto ending = '\xff' + std::string(8, '\0');
  std::vector<std::string> files;
  for (const std::string name : {"redis-6.2", "redis-7.4", "redis-8.8-newer", "valkey-9.1-newer"}) {
    std::ostringstream content;
    content << std::ifstream{BULWARK_RDB_FOLDER "/" + name + ".rdb", std::ios::binary}.rdbuf();
    const auto file = std::move(content).str();
    kv::rdb::input in{file};
    const auto header = in.bytes(9);
    for (auto first = in.position(); first + ending.size() < file.size(); first = in.position()) {
      skip_record(in, header.starts_with("VALKEY") ? kv::rdb::dialect::valkey : kv::rdb::dialect::redis);
      files.push_back(std::string{header}.append(file, first, in.position() - first).append(ending));
    }
  }
  return files;
}

}  // namespace

std::vector<target> store_targets() {
  return {{"types", run_types, commands_on_types, 300}, {"rdb", run_rdb, rdb_files, 1000}};
}

}  // namespace bulwark::fuzz

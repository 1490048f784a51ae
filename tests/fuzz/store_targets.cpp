// SPDX-License-Identifier: BSD-3-Clause
#include <fstream>
#include <sstream>
#include <stdexcept>

#include "bulwark/kv/core/batch.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "bulwark/kv/core/request_parser.hpp"
#include "bulwark/kv/lua_engine.hpp"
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

std::vector<std::string> commands_on_types() {
  return {
      "hset h a 1 b 2\nhincrby h a 9223372036854775806\nhincrbyfloat h b 1e3\nhrandfield h -5 withvalues\n"
      "hscan h 0 match a* count 1\nhsetnx h c 3\nhdel h a\npexpire h 25\ncopy h g\nhgetall g\ndump h",
      "rpush l a b c 3 1\nlinsert l before b x\nlset l -1 y\nlpos l b rank -1 count 2 maxlen 9\nlrem l -1 a\n"
      "lmove l m left right\nltrim l 1 -2\nlmpop 2 l m right count 2\nblpop l 0\nlrange l -9 9\n"
      "sort m alpha by w* get # get h*->a limit 0 5 store n",
      "sadd s 1 2 3 a\nsadd t 2 70000 b\nspop s 2\nsrandmember t -4\nsinterstore u s t\nsdiffstore u t s\n"
      "sintercard 2 s t limit 1\nsmove t s b\nsunion s t\nsscan s 0 count 2\nmove s 3\nswapdb 0 3\nspop s",
      "zadd z 1 a 2.5 b -inf c\nzadd z gt ch incr 3 a\nzunionstore y 2 z z weights 0 2 aggregate max\n"
      "zrange z (1 +inf byscore limit 0 2 withscores\nzrangestore x z [b - bylex rev\nzrandmember z -3\n"
      "zremrangebyrank y 0 -2\nzmpop 1 z max count 2\nzrank z a\nzdiff 2 z y\nzscan z 0\nzlexcount z - +",
      "xadd x 1-1 a 1\nxadd x maxlen ~ 5 * a 2\nxgroup create x g 0 entriesread 0\n"
      "xreadgroup group g c count 1 streams x >\nxclaim x g d 0 1-1 idle 5 retrycount 2 force\nxdel x 1-1\n"
      "xautoclaim x g c 0 0 count 2\nxpending x g idle 1 - + 5\nxack x g 1-1\nxinfo stream x full\n"
      "xsetid x 9999-0 entriesadded 9 maxdeletedid 1-1\nxtrim x minid 2\nxgroup delconsumer x g c\n"
      "xrevrange x + (0-1 count 2",
      "set b abc px 35\nsetbit b 70 1\nbitcount b 1 -1 bit\nbitpos b 0 2\ngetrange b -3 20\nappend b x\n"
      "incrbyfloat f 1e3\nlcs b f idx\nrename f g\nscan 0 type string\nrandomkey\nobject encoding b",
      R"lua(eval "return {string.find(ARGV[1], ARGV[2])}" 0 "a(b)c" "^(%a+)%b()[^%d]-%f[%z]"
eval "return {string.gsub(ARGV[1], ARGV[2], ARGV[3])}" 0 "one two" "(%w)(%w*)" "%2%1"
eval "return {struct.unpack(ARGV[1], struct.pack(ARGV[1], 1, 'ab', 2.5))}" 0 ">!4I2c2xd"
eval "return cmsgpack.pack(cmsgpack.unpack(ARGV[1]))" 0 "\x92\x81\xa1a\xcd\x01\x02\xc3"
eval "return cjson.encode(cjson.decode(ARGV[1]))" 0 "[1,{\"a\":null}]"
eval "redis.call('sadd', KEYS[1], math.random(9)) return redis.pcall('spop', KEYS[1], 2)" 1 s)lua"};
}

void run_rdb(std::string_view bytes) {
  auto around = with_scripts();
  around.now = [] { return kv::clock_reading{}; };
  kv::machine imported{{}, around}, copy{{}, with_scripts()};
  const auto next_piece = [&bytes] {
    const std::string piece{bytes.substr(0, 1000)};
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

/// Files of real servers have all encodings. A checksum of 0 is not checked, so a changed file can pass.
std::vector<std::string> rdb_files() {
  constexpr std::size_t checksum_bytes = 8;
  std::vector<std::string> files;
  for (const std::string name : {"redis-6.2", "redis-7.4", "redis-8.8-newer", "valkey-9.1-newer"}) {
    std::ostringstream content;
    content << std::ifstream{BULWARK_RDB_FOLDER "/" + name + ".rdb", std::ios::binary}.rdbuf();
    auto file = std::move(content).str();
    expect(file.size() > checksum_bytes, "the example files exist");
    files.push_back(file.replace(file.size() - checksum_bytes, checksum_bytes, checksum_bytes, '\0'));
  }
  return files;
}

}  // namespace

std::vector<target> store_targets() {
  return {{"types", run_types, commands_on_types, 300}, {"rdb", run_rdb, rdb_files, 100}};
}

}  // namespace bulwark::fuzz

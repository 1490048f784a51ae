// SPDX-License-Identifier: BSD-3-Clause
#include "command_annotations.hpp"

#include <algorithm>
#include <array>
#include <span>

#include "src/words.hpp"

namespace bulwark::kv {
namespace {

struct annotation {
  std::string_view words;
  std::string_view commands;
};

/// The flags of other commands follow from their rows.
constexpr auto command_flags = std::to_array<annotation>({
    {"admin noscript loading stale",
     "acl|deluser acl|dryrun acl|getuser acl|list acl|load acl|log acl|save acl|setuser acl|users "
     "client|kill client|list client|unblock config|get config|resetstat config|set monitor"},
    {"admin noscript loading stale allow_busy", "replconf"},
    {"admin noscript no_async_loading no_multi", "sync"},
    {"admin stale", "cluster|replicas cluster|slaves"},
    {"fast", "ping"},
    {"loading stale",
     "acl|help client|help cluster|help command command|count command|docs command|getkeys command|help "
     "command|info command|list config|help function|help info memory|help object|help pubsub|help "
     "script|help xgroup|help xinfo|help"},
    {"loading stale fast", "echo readonly readwrite select time"},
    {"noscript", "function|list script|exists script|flush wait"},
    {"noscript allow_busy", "function|kill script|kill"},
    {"noscript loading stale",
     "acl|cat acl|genpass acl|whoami client|getname client|id client|info client|setinfo client|setname"},
    {"noscript loading stale fast", "role"},
    {"noscript loading stale fast allow_busy", "discard multi unwatch watch watchat"},
    {"noscript loading stale fast no_auth allow_busy", "auth hello quit reset"},
    {"noscript loading stale skip_slowlog", "exec"},
    {"noscript stale", "script|load"},
    {"noscript stale skip_monitor no_mandatory_keys movablekeys", "eval evalsha fcall"},
    {"pubsub loading stale",
     "pubsub|channels pubsub|numpat pubsub|numsub pubsub|shardchannels pubsub|shardnumsub"},
    {"pubsub loading stale fast", "publish spublish"},
    {"pubsub noscript loading stale",
     "psubscribe punsubscribe ssubscribe subscribe sunsubscribe unsubscribe"},
    {"readonly",
     "getrange keys lcs memory|usage object|encoding object|freq object|idletime object|refcount randomkey "
     "scan substr"},
    {"readonly fast",
     "dbsize exists expiretime get getbit mget pexpiretime pttl revision strlen touch ttl type"},
    {"readonly noscript", "stale"},
    {"readonly noscript stale skip_monitor no_mandatory_keys movablekeys", "eval_ro evalsha_ro fcall_ro"},
    {"stale", "cluster|info cluster|keyslot cluster|myid cluster|nodes cluster|shards cluster|slots"},
    {"write", "del flushall flushdb rename"},
    {"write denyoom", "copy mset msetnx psetex set setbit setex setrange"},
    {"write denyoom fast", "append cas decr decrby getset incr incrby incrbyfloat setnx"},
    {"write denyoom noscript", "function|load"},
    {"write fast", "expire expireat getdel getex persist pexpire pexpireat renamenx unlink"},
    {"write noscript", "function|delete function|flush session"},
    {"write noscript blocking fast", "bzpopmax bzpopmin"},
    {"write noscript blocking", "blpop brpop"},
    {"write denyoom noscript blocking", "blmove brpoplpush"},
});

constexpr auto command_tips = std::to_array<annotation>({
    {"nondeterministic_output",
     "client|info client|list cluster|info cluster|nodes cluster|replicas cluster|shards cluster|slaves "
     "cluster|slots object|encoding object|freq object|idletime object|refcount pttl time ttl dump "
     "hrandfield hscan spop srandmember sscan xadd xautoclaim xclaim xinfo|consumers xpending xtrim "
     "zrandmember zscan"},
    {"nondeterministic_output request_policy:all_shards response_policy:special",
     "info memory|doctor memory|stats"},
    {"nondeterministic_output request_policy:special", "scan"},
    {"nondeterministic_output_order",
     "command command|docs command|info command|list function|list hgetall hkeys hvals sdiff sinter smembers "
     "sunion"},
    {"request_policy:all_nodes response_policy:all_succeeded", "config|set script|flush script|load"},
    {"request_policy:all_shards nondeterministic_output", "randomkey"},
    {"request_policy:all_shards nondeterministic_output_order", "keys"},
    {"request_policy:all_shards response_policy:agg_logical_and", "script|exists"},
    {"request_policy:all_shards response_policy:agg_sum", "dbsize"},
    {"request_policy:all_shards response_policy:agg_min", "wait"},
    {"request_policy:all_shards response_policy:all_succeeded",
     "flushall flushdb function|delete function|flush function|load ping"},
    {"request_policy:all_shards response_policy:one_succeeded", "function|kill script|kill"},
    {"request_policy:multi_shard", "mget"},
    {"request_policy:multi_shard response_policy:agg_min", "msetnx"},
    {"request_policy:multi_shard response_policy:agg_sum", "del exists touch unlink"},
    {"request_policy:multi_shard response_policy:all_succeeded", "mset"},
});

/// A comma separates the source key from the target key.
constexpr auto command_key_flags = std::to_array<annotation>({
    {"OW insert", "msetnx setnx"},
    {"OW update", "mset psetex setex"},
    {"RM delete", "del unlink"},
    {"RO",
     "exists memory|usage object|encoding object|freq object|idletime object|refcount revision strlen touch "
     "type watch watchat"},
    {"RO access",
     "eval_ro evalsha_ro expiretime fcall_ro get getbit getrange lcs mget pexpiretime pttl substr ttl"},
    {"RO access,OW update", "copy"},
    {"RW access delete", "getdel"},
    {"RW access delete,OW insert", "renamenx"},
    {"RW access delete,OW update", "rename"},
    {"RW access update", "cas decr decrby eval evalsha fcall getex getset incr incrby incrbyfloat setbit"},
    {"RW access update variable_flags", "set"},
    {"RW insert", "append"},
    {"RW update", "expire expireat persist pexpire pexpireat setrange"},
    {"not_key", "spublish ssubscribe sunsubscribe"},
});

std::string_view annotation_in(std::span<const annotation> rows, std::string_view name) {
  for (const auto& [words, commands] : rows)
    if (commands.contains(name) && std::ranges::contains(split(commands, " "), name)) return words;
  return {};
}

}  // namespace

annotations flags_of_command(const command_spec& spec) {
  auto flags = split(annotation_in(command_flags, spec.name), " ");
  if (!flags.empty() || spec.kind == command_kind::local) return flags;
  flags.emplace_back(spec.kind == command_kind::write ? "write" : "readonly");
  if (spec.grows) flags.emplace_back("denyoom");
  if (spec.has(trait::blocking)) flags.emplace_back("blocking");
  if (spec.has(trait::fast)) flags.emplace_back("fast");
  if (spec.more_keys != movable_keys::none) flags.emplace_back("movablekeys");
  return flags;
}

annotations tips_of_command(std::string_view name) { return split(annotation_in(command_tips, name), " "); }

std::vector<annotations> key_flags_of_command(const command_spec& spec) {
  const auto flags = spec.key_flags.empty() ? annotation_in(command_key_flags, spec.name) : spec.key_flags;
  std::vector<annotations> by_key;
  for (const auto words : split(flags, ",")) by_key.push_back(split(words, " "));
  return by_key;
}

}  // namespace bulwark::kv

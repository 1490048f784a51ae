// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "bulwark/kv/core/settings.hpp"
#include "src/words.hpp"

namespace bulwark::kv {

namespace {

constexpr std::string_view rule_syntax_error = "Syntax error";

/// Rules may name these commands under all rules of the store, even if a release lacks them. Any other
/// unknown name is rejected as a likely typo.
constexpr std::string_view absent_commands =
    " asking bgrewriteaof bgsave bitcount bitfield bitop bitpos blmove blmpop blpop brpop brpoplpush"
    " bzmpop bzpopmax bzpopmin debug dump failover geoadd geodist geohash geopos georadius"
    " georadiusbymember geosearch geosearchstore hdel hexists hget hgetall hincrby hincrbyfloat hkeys hlen"
    " hmget hmset hrandfield hscan hset hsetnx hstrlen hvals lastsave latency lindex linsert llen lmove"
    " lmpop lolwut lpop lpos lpush lpushx lrange lrem lset ltrim migrate module move pfadd pfcount"
    " pfmerge psync replicaof restore rpop rpoplpush rpush rpushx sadd save scard sdiff"
    " sdiffstore shutdown sinter sintercard sinterstore sismember slaveof slowlog smembers smismember"
    " smove sort sort_ro spop srandmember srem sscan sunion sunionstore swapdb wait xack xadd"
    " xautoclaim xclaim xdel xgroup xinfo xlen xpending xrange xread xreadgroup xrevrange xtrim zadd zcard"
    " zcount zdiff zincrby zinter zinterstore zlexcount zmpop zmscore zpopmax zpopmin zrandmember zrange"
    " zrangebylex zrangebyscore zrank zrem zremrangebyrank zremrangebyscore zrevrange zrevrangebyscore"
    " zrevrank zscan zscore zunion zunionstore ";

/// The second rules refuse these names, so a log entry that has one fails under those rules.
constexpr std::string_view names_of_third_rules =
    " bitfield_ro client|caching client|getredir client|no-evict client|pause client|reply"
    " client|tracking client|trackinginfo client|unblock client|unpause cluster|addslots"
    " cluster|addslotsrange cluster|bumpepoch cluster|count-failure-reports cluster|countkeysinslot"
    " cluster|delslots cluster|delslotsrange cluster|failover cluster|flushslots cluster|forget"
    " cluster|getkeysinslot cluster|keyslot cluster|links cluster|meet cluster|replicas"
    " cluster|replicate cluster|reset cluster|saveconfig cluster|set-config-epoch cluster|setslot"
    " cluster|slaves command|getkeysandflags config|rewrite function|dump function|restore"
    " function|stats georadius_ro georadiusbymember_ro memory|malloc-stats memory|purge pfdebug"
    " pfselftest restore-asking script|debug sentinel|ckquorum sentinel|myid xsetid zdiffstore"
    " zintercard zrangestore zremrangebylex zrevrangebylex ";

bool grants_all_keys(const user::key_rule& rule) { return rule.pattern == "*" && rule.reads && rule.writes; }

std::string apply_hash_rule(user& account, std::string_view rule) {
  const auto hash = rule.substr(1);
  if (hash.size() != 64 || hash.find_first_not_of("0123456789abcdef") != std::string_view::npos)
    return "The password hash must be exactly 64 characters and contain only lowercase hexadecimal "
           "characters";
  if (rule[0] == '!')
    return std::erase(account.passwords, hash) > 0
               ? ""
               : "The password you are trying to remove from the user does not exist";
  if (!std::ranges::contains(account.passwords, hash)) account.passwords.emplace_back(hash);
  account.takes_any_password = false;
  return {};
}

std::string apply_key_rule(user& account, std::string_view rule) {
  const auto tilde = rule.find('~');
  const auto access = tilde == 0 ? "rw" : lowered(rule.substr(1, tilde - 1));
  if (tilde == std::string_view::npos || access.empty() ||
      access.find_first_not_of("rw") != std::string::npos)
    return std::string{rule_syntax_error};
  const user::key_rule wanted{std::string{rule.substr(tilde + 1)}, access.contains('r'),
                              access.contains('w')};
  auto existing = std::ranges::find(account.keys, wanted.pattern, &user::key_rule::pattern);
  if (!grants_all_keys(wanted) && std::ranges::any_of(account.keys, grants_all_keys))
    return "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any "
           "effect. Try 'resetkeys' to start with an empty list of patterns";
  if (existing == account.keys.end()) existing = account.keys.insert(existing, wanted);
  existing->reads |= wanted.reads;
  existing->writes |= wanted.writes;
  if (grants_all_keys(*existing)) account.keys = {{"*"}};
  return {};
}

std::string apply_channel_rule(user& account, std::string_view pattern) {
  if (pattern == "*")
    account.channels.clear();
  else if (std::ranges::contains(account.channels, "*"))
    return "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have "
           "any effect. Try 'resetchannels' to start with an empty list of channels";
  if (!std::ranges::contains(account.channels, pattern)) account.channels.emplace_back(pattern);
  return {};
}

/// For a command without subcommands, a rule may allow one specific first argument.
bool names_commands(std::string_view rule) {
  const auto subject = rule.substr(1);
  if (subject.starts_with('@')) return subject == "@all" || category_named(subject.substr(1));
  const auto bar = subject.find('|');
  const auto* named = find_command(subject.substr(0, bar));
  if (!named || named->has(trait::typed))
    return absent_commands.contains(' ' + std::string{subject.substr(0, bar)} + ' ');
  if (bar == std::string_view::npos) return true;
  const std::array words{subject.substr(0, bar), subject.substr(bar + 1)};
  if (named->has(trait::container)) return find_command(words) != named;
  return rule[0] == '+' && !words[1].empty() && words[1].find('|') == std::string_view::npos;
}

std::string apply_command_rule(user& account, const std::string& rule) {
  if (const auto bar = rule.rfind('|'); bar != rule.find('|')) {
    const auto* named = find_command(std::string_view{rule}.substr(1, rule.find('|') - 1));
    if (named && named->has(trait::container) && !named->has(trait::typed))
      return "Allowing first-arg of a subcommand is not supported";
  }
  if (!names_commands(rule) && !needs_third_rules(rule)) return "Unknown command or category name in ACL";
  const auto subject = rule.substr(1);
  std::erase_if(account.commands, [&](std::string_view earlier) {
    return subject == "@all" || earlier.substr(1) == subject || earlier.substr(1).starts_with(subject + '|');
  });
  if (rule != "-@all") account.commands.push_back(rule);
  // A rule that allows commands is redundant directly after "+@all".
  while (account.commands.size() > 1 && account.commands[0] == "+@all" &&
         account.commands[1].starts_with('+'))
    account.commands.erase(account.commands.begin() + 1);
  return {};
}

bool covers(std::string_view subject, const command_spec& spec, arguments_view arguments) {
  if (subject.starts_with('@'))
    return subject == "@all" || (spec.categories() & *category_named(subject.substr(1))) != 0;
  if (subject == spec.name || subject == spec.name.substr(0, spec.name.find('|'))) return true;
  const auto bar = subject.find('|');
  return bar != std::string_view::npos && subject.substr(0, bar) == spec.name && !arguments.empty() &&
         equal_ignoring_case(subject.substr(bar + 1), arguments[0]);
}

bool may_run(const user& account, const command_spec& spec, arguments_view arguments) {
  if (spec.has(trait::for_anybody)) return true;
  if (spec.id == command_id::revision && may_run(account, *find_command("watch"), arguments)) return true;
  for (auto rule = account.commands.rbegin(); rule != account.commands.rend(); ++rule)
    if (covers(std::string_view{*rule}.substr(1), spec, arguments)) return rule->front() == '+';
  return false;
}

std::optional<denial> denial_of_key(const user& acting, std::string_view key, bool reads, bool writes) {
  const auto permits = [&](const user::key_rule& rule) {
    return (rule.writes || !writes) && (rule.reads || !reads) && matches(rule.pattern, key);
  };
  if (std::ranges::any_of(acting.keys, permits)) return std::nullopt;
  return denial{denial::cause::key, std::string{key}};
}

std::optional<denial> denial_by_key_flags(const user& acting, const command_spec& spec,
                                          arguments_view arguments) {
  const auto by_key = split(spec.key_flags, ",");
  const bool only_gets = spec.name == "bitfield" && !has_word(arguments.subspan(1), "set") &&
                         !has_word(arguments.subspan(1), "incrby");
  auto flags = only_gets ? "RO access" : by_key.front();
  std::optional<denial> found;
  for_each_key_argument(spec, arguments, [&](std::string_view key) {
    if (!found) found = denial_of_key(acting, key, flags.contains("access"), !flags.starts_with("RO"));
    flags = by_key.back();
  });
  return found;
}

}  // namespace

bool needs_third_rules(std::string_view rule) {
  if (!rule.starts_with('+') && !rule.starts_with('-')) return false;
  return names_of_third_rules.contains(' ' + lowered(rule.substr(1)) + ' ');
}

std::string denial::text() const {
  switch (of) {
    case cause::command: return "NOPERM this user has no permissions to run the '" + object + "' command";
    case cause::key: return "NOPERM this user has no permissions to access one of the keys used as arguments";
    case cause::channel:
      return "NOPERM this user has no permissions to access one of the channels used as arguments";
    case cause::password: break;
  }
  return "WRONGPASS invalid username-password pair or user is disabled.";
}

std::string user::take_rule(std::string_view rule) {
  static constexpr std::array<std::pair<std::string_view, std::string_view>, 4> aliases{
      {{"allkeys", "~*"}, {"allchannels", "&*"}, {"allcommands", "+@all"}, {"nocommands", "-@all"}}};
  const auto word = lowered(rule);
  for (const auto& [name, meaning] : aliases)
    if (word == name) return take_rule(meaning);
  if (word == "on" || word == "off") {
    is_on = word == "on";
    return "";
  }
  if (word == "nopass" || word == "resetpass") {
    passwords.clear();
    takes_any_password = word == "nopass";
    return "";
  }
  if (word == "resetkeys") {
    keys.clear();
    return "";
  }
  if (word == "resetchannels") {
    channels.clear();
    return "";
  }
  if (word == "reset") {
    *this = {.since = since};
    return "";
  }
  if (word.empty() || word == "sanitize-payload" || word == "skip-sanitize-payload") return {};
  if (rule[0] == '(') return "Selectors are not supported";
  if (rule.size() > rule_bytes_max ||
      rule.find_first_of(std::string_view{" \t\r\n\0", 5}) != std::string_view::npos)
    return std::string{rule_syntax_error};
  switch (rule[0]) {
    case '#':
    case '!': return apply_hash_rule(*this, rule);
    case '~':
    case '%': return apply_key_rule(*this, rule);
    case '&': return apply_channel_rule(*this, rule.substr(1));
    case '+':
    case '-': return apply_command_rule(*this, word);
    default: return std::string{rule_syntax_error};
  }
}

std::vector<std::string> user::command_rules() const {
  auto result = commands;
  if (result.empty() || result.front() != "+@all") result.insert(result.begin(), "-@all");
  return result;
}

std::vector<std::string> user::key_rules() const {
  std::vector<std::string> result;
  result.reserve(keys.size());
  for (const auto& rule : keys) {
    if (!rule.writes) {
      result.push_back("%R~" + rule.pattern);
    } else if (!rule.reads) {
      result.push_back("%W~" + rule.pattern);
    } else {
      result.push_back("~" + rule.pattern);
    }
  }
  return result;
}

std::vector<std::string> user::rules() const {
  std::vector<std::string> result{is_on ? "on" : "off"};
  if (takes_any_password) result.emplace_back("nopass");
  for (const auto& hash : passwords) result.push_back('#' + hash);
  std::ranges::move(key_rules(), std::back_inserter(result));
  if (!std::ranges::contains(channels, "*")) result.emplace_back("resetchannels");
  for (const auto& pattern : channels) result.push_back('&' + pattern);
  std::ranges::move(command_rules(), std::back_inserter(result));
  return result;
}

bool user::takes(std::string_view password_hash) const {
  return is_on && (takes_any_password || std::ranges::contains(passwords, password_hash));
}

bool user::reads_all_keys() const {
  return std::ranges::any_of(keys, [](const key_rule& rule) { return rule.pattern == "*" && rule.reads; });
}

bool user::has_channel(std::string_view name, bool is_pattern) const {
  return std::ranges::any_of(channels, [&](const std::string& rule) {
    return rule == "*" || (is_pattern ? rule == name : matches(rule, name));
  });
}

std::optional<denial> user::objection_to(const command_spec& spec, arguments_view arguments,
                                         store_rules rules) const {
  const bool has_all_keys = keys.size() == 1 && grants_all_keys(keys.front());
  if (has_all_keys && commands.size() == 1 && commands.front() == "+@all" && !spec.has(trait::on_channels))
    return std::nullopt;
  if (!may_run(*this, spec, arguments)) return denial{denial::cause::command, std::string{spec.name}};
  if (spec.has(trait::shows_all) && !reads_all_keys()) return denial{denial::cause::key, "*"};
  const bool writes = spec.kind == command_kind::write;
  if (spec.has(trait::on_channels))
    for (const auto name : writes ? arguments.first(1) : arguments)
      if (!has_channel(name, spec.name == "psubscribe"))
        return denial{denial::cause::channel, std::string{name}};
  if (rules >= store_rules::third && spec.counts_its_keys())
    for (const auto key : declared_keys(arguments))
      if (auto denied = denial_of_key(*this, key, true, writes)) return denied;
  if (rules >= store_rules::third && spec.has_source_and_target()) {
    if (auto denied = denial_of_key(*this, arguments[0], true, spec.name != "copy")) return denied;
    return denial_of_key(*this, arguments[1], false, true);
  }
  if (!spec.key_flags.empty()) return denial_by_key_flags(*this, spec, arguments);
  const bool is_blind =
      spec.has(trait::blind) && (spec.id != command_id::set || !has_word(arguments.subspan(2), "get"));
  std::optional<denial> found;
  for_each_key_argument(spec, arguments, [&](std::string_view key) {
    if (!found) found = denial_of_key(*this, key, !is_blind, writes);
  });
  return found;
}

}  // namespace bulwark::kv

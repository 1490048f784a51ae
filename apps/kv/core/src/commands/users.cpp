// SPDX-License-Identifier: BSD-3-Clause
// These commands authenticate users and manage their permissions.
#include <algorithm>

#include "config.hpp"
#include "execution.hpp"
#include "rows.hpp"
#include "secrets.hpp"
#include "src/local/local_call.hpp"

namespace bulwark::kv {

namespace {

constexpr std::size_t user_name_bytes_max = 256;

std::string join_with_spaces(const std::vector<std::string>& words) {
  std::string line;
  for (const auto& word : words) line += (line.empty() ? "" : " ") + word;
  return line;
}

const char* reason_of(const denial& denied) {
  return std::array{"command", "key", "channel", "auth"}.at(static_cast<std::size_t>(denied.of));
}

/// The arguments are a user name and a password hash.
void authenticate(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto found = run.state.settings->users.find(arguments[0]);
  const bool is_valid = found != run.state.settings->users.end() && found->second.takes(arguments[1]);
  if (is_valid) run.acting_name = arguments[0];
  reply.integer(is_valid);
}

void set_user(execution& run, arguments_view arguments, reply_builder& reply) {
  const std::string name{arguments[0]};
  if (name.find_first_of(std::string_view{" \t\r\n\0", 5}) != std::string::npos)
    return reply.error("ERR Usernames can't contain spaces or null characters");
  if (name.empty() || name.size() > user_name_bytes_max)
    return reply.error("ERR Usernames have 1 to 256 bytes");
  const auto& users = run.state.settings->users;
  if (!users.contains(name) && users.size() >= store_settings::users_max)
    return reply.error("ERR there are at most " + std::to_string(store_settings::users_max) + " users");
  auto changed = users.contains(name) ? users.at(name) : user{.since = run.state.settings->revision + 1};
  const auto too_many = "ERR a user has at most " + std::to_string(user::rules_max) + " rules";
  if (arguments.size() > user::rules_max) return reply.error(too_many);
  if (run.rules() < store_rules::third && std::ranges::any_of(arguments.subspan(1), needs_third_rules))
    return reply.error(std::string{lacks_upgrade} +
                       ": an older program does not know a command in these rules");
  for (const auto rule : arguments.subspan(1))
    if (const auto fault = changed.take_rule(rule); !fault.empty())
      return reply.error("ERR Error in ACL SETUSER modifier '" + quotable(rule) + "': " + fault);
  if (changed.rules().size() > user::rules_max) return reply.error(too_many);
  run.change_settings([&](store_settings& settings) { settings.users[name] = std::move(changed); });
  reply.status("OK");
}

void delete_users(execution& run, arguments_view names, reply_builder& reply) {
  if (std::ranges::contains(names, default_user))
    return reply.error("ERR The 'default' user cannot be removed");
  std::size_t count = 0;
  run.change_settings([&](store_settings& settings) {
    for (const auto name : names) count += settings.users.erase(std::string{name});
  });
  reply.integer(static_cast<std::int64_t>(count));
}

void get_user(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto found = run.state.settings->users.find(arguments[0]);
  if (found == run.state.settings->users.end()) return reply.null();
  const auto& account = found->second;
  reply.map(6);
  reply.bulk("flags");
  reply.set(account.takes_any_password ? 2 : 1);
  reply.bulk(account.is_on ? "on" : "off");
  if (account.takes_any_password) reply.bulk("nopass");
  reply.bulk("passwords");
  reply.array(account.passwords.size());
  for (const auto& hash : account.passwords) reply.bulk(hash);
  reply.bulk("commands");
  reply.bulk(join_with_spaces(account.command_rules()));
  reply.bulk("keys");
  reply.bulk(join_with_spaces(account.key_rules()));
  auto channels = account.channels;
  for (auto& pattern : channels) pattern.insert(0, 1, '&');
  reply.bulk("channels");
  reply.bulk(join_with_spaces(channels));
  reply.bulk("selectors");
  reply.array(0);
}

template <bool WithRules>
void list_users(execution& run, arguments_view, reply_builder& reply) {
  const auto from = reply.size();
  reply.array(run.state.settings->users.size());
  for (const auto& [name, account] : run.state.settings->users)
    reply.bulk(WithRules ? "user " + name + ' ' + join_with_spaces(account.rules()) : name);
  run.refuses_reply(reply, from, "use ACL GETUSER");
}

void dry_run(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto found = run.state.settings->users.find(arguments[0]);
  if (found == run.state.settings->users.end())
    return reply.error("ERR User '" + quotable(arguments[0]) + "' not found");
  const auto words = arguments.subspan(1);
  const auto* spec = run.command_in(words);
  if (!spec) return reply.error("ERR Command '" + quotable(words[0]) + "' not found");
  if (!arity_fits(*spec, words.size())) return reply.error(wrong_arity(*spec));
  const auto denied = run.denial_for(found->second, *spec, words.subspan(spec->name_words()));
  if (!denied) return reply.status("OK");
  reply.bulk(std::string{"This user has no permissions to "} +
             (denied->of == denial::cause::command ? "run" : "access") + " the '" + denied->object + "' " +
             reason_of(*denied));
}

void who_am_i(local_call& call, arguments_view, reply_builder& reply) { reply.bulk(call.client.user_name()); }

void list_category(local_call&, arguments_view arguments, reply_builder& reply) {
  std::vector<std::string_view> names{all_categories().begin(), all_categories().end()};
  if (arguments.size() > 1)
    return reply.error("ERR unknown subcommand or wrong number of arguments for 'CAT'. Try ACL HELP.");
  if (arguments.size() == 1) {
    const auto wanted = category_named(arguments[0]);
    if (!wanted) return reply.error("ERR Unknown category '" + quotable(arguments[0]) + "'");
    names.clear();
    for (const auto& command : all_commands())
      for (const auto& spec :
           command.has(trait::container) ? subcommands_of(command) : std::span{&command, 1})
        if ((spec.categories() & *wanted) != 0) names.push_back(spec.name);
  }
  reply.array(names.size());
  for (const auto name : names) reply.bulk(name);
}

void make_password(local_call& call, arguments_view arguments, reply_builder& reply) {
  const auto bits = arguments.empty() ? 256 : to_integer(arguments[0]).value_or(0);
  if (bits <= 0 || bits > 4096 || arguments.size() > 1)
    return reply.error(
        "ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up "
        "to 4096");
  reply.bulk(call.server.secret_digits(static_cast<std::size_t>(bits + 3) / 4));
}

void list_denials(local_call& call, arguments_view arguments, reply_builder& reply) {
  if (arguments.size() == 1 && has_word(arguments, "reset")) {
    call.server.forget_denials();
    return reply.status("OK");
  }
  const auto count = arguments.empty() ? 10 : to_integer(arguments[0]);
  if (!count || arguments.size() > 1) return reply.error(not_an_integer);
  auto attempts = call.server.denials();
  const auto limit = std::clamp<std::int64_t>(*count, 0, call.settings.denials_shown);
  attempts.resize(std::min(attempts.size(), static_cast<std::size_t>(limit)));
  reply.array(attempts.size());
  for (const auto& attempt : attempts) {
    reply.map(7);
    reply.bulk("count");
    reply.integer(static_cast<std::int64_t>(attempt.count));
    reply.bulk("reason");
    reply.bulk(reason_of(attempt.what));
    reply.bulk("context");
    reply.bulk(attempt.context);
    reply.bulk("object");
    reply.bulk(attempt.what.object);
    reply.bulk("username");
    reply.bulk(attempt.user);
    reply.bulk("age-seconds");
    reply.real(std::to_string(std::chrono::duration<double>(attempt.age).count()));
    reply.bulk("client-info");
    reply.bulk(describe_client(attempt.client));
  }
}

void refuse_file(local_call&, arguments_view, reply_builder& reply) {
  reply.error("ERR This Redis instance is not configured to use an ACL file: users are saved automatically");
}

}  // namespace

std::vector<std::string> without_secrets(const command_spec& spec, arguments_view arguments,
                                         const server_view& server) {
  std::vector<std::string> redacted{arguments.begin(), arguments.end()};
  for (std::size_t at = 1; at < redacted.size(); ++at) {
    auto& argument = redacted[at];
    if (spec.run == set_user && (argument.starts_with('>') || argument.starts_with('<')))
      argument = (argument[0] == '>' ? '#' : '!') + server.hash_of_password(arguments[at].substr(1));
    // The value of an unknown setting, such as masterauth, may be a password too.
    else if (spec.run != set_user && at % 2 == 1 && !is_public_setting(arguments[at - 1]) &&
             !argument.empty())
      argument = server.hash_of_password(argument);
  }
  return redacted;
}

command_rows user_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"authenticate", id::authenticate, read, 3, 0, 0, 0, false, false, "Checks a password", extended | hidden | alone, authenticate},
      {"acl",         other,  local, -2, 0, 0, 0, false, false, "Manages users and their permissions", container},
      {"acl|setuser", id{73}, write, -3, 0, 0, 0, false, false, "Creates or changes a user", extended | admin | dangerous | alone, set_user},
      {"acl|deluser", id{74}, write, -3, 0, 0, 0, false, false, "Deletes users", extended | admin | dangerous | alone, delete_users},
      {"acl|getuser", id{75}, read,  3,  0, 0, 0, false, true,  "Describes a user", extended | admin | dangerous | no_script, get_user},
      {"acl|list",    id{76}, read,  2,  0, 0, 0, false, true,  "Returns all users with their rules", extended | admin | dangerous | no_script, list_users<true>},
      {"acl|users",   id{77}, read,  2,  0, 0, 0, false, true,  "Returns the names of all users", extended | admin | dangerous | no_script, list_users<false>},
      {"acl|dryrun",  id{78}, read,  -4, 0, 0, 0, false, true,  "Tells whether a user may run a command", extended | admin | dangerous | no_script, dry_run},
      {"acl|whoami",  other,  local, 2,  0, 0, 0, false, false, "Returns the user of this connection", 0, nullptr, who_am_i},
      {"acl|cat",     other,  local, -2, 0, 0, 0, false, false, "Returns the categories, or the commands of one", 0, nullptr, list_category},
      {"acl|genpass", other,  local, -2, 0, 0, 0, false, false, "Returns a random password", 0, nullptr, make_password},
      {"acl|load",    other,  local, 2,  0, 0, 0, false, false, "Returns an error, as there is no ACL file", admin | dangerous, nullptr, refuse_file},
      {"acl|save",    other,  local, 2,  0, 0, 0, false, false, "Returns an error, as each change is saved immediately", admin | dangerous, nullptr, refuse_file},
      {"acl|log",     other,  local, -2, 0, 0, 0, false, false, "Lists the commands and logins that this node recently denied", admin | dangerous, nullptr, list_denials},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv

// SPDX-License-Identifier: BSD-3-Clause
// COMMAND and the HELP subcommands describe the command table.
#include <algorithm>
#include <vector>

#include "command_annotations.hpp"
#include "local_call.hpp"
#include "src/commands/rows.hpp"

namespace bulwark::kv {

namespace {

template <class Words>
void reply_flags(const Words& flags, reply_builder& reply) {
  reply.set(flags.size());
  for (const auto& flag : flags) reply.status(flag);
}

void reply_key_search(std::string_view type, std::initializer_list<std::pair<std::string_view, int>> fields,
                      reply_builder& reply) {
  reply.map(2);
  reply.bulk("type");
  reply.bulk(type);
  reply.bulk("spec");
  reply.map(fields.size());
  for (const auto& [name, number] : fields) {
    reply.bulk(name);
    reply.integer(number);
  }
}

void describe_key_range(int first, int further_keys, int step, reply_builder& reply) {
  reply_key_search("index", {{"index", first}}, reply);
  reply.bulk("find_keys");
  reply_key_search("range", {{"lastkey", further_keys}, {"keystep", step}, {"limit", 0}}, reply);
}

void describe_movable_keys(const command_spec& spec, reply_builder& reply) {
  if (spec.more_keys == movable_keys::sort_target) {
    reply_key_search("unknown", {}, reply);
    reply.bulk("find_keys");
    reply_key_search("unknown", {}, reply);
  } else if (spec.more_keys == movable_keys::after_streams) {
    reply.map(2);
    for (const auto* word : {"type", "keyword", "spec"}) reply.bulk(word);
    reply.map(2);
    for (const auto* word : {"keyword", "STREAMS", "startfrom"}) reply.bulk(word);
    reply.integer(-spec.arity - 3);
    reply.bulk("find_keys");
    reply_key_search("range", {{"lastkey", -1}, {"keystep", 1}, {"limit", 2}}, reply);
  } else {
    reply_key_search("index", {{"index", spec.more_keys == movable_keys::counted_by_first ? 1 : 2}}, reply);
    reply.bulk("find_keys");
    reply_key_search("keynum", {{"keynumidx", 0}, {"firstkey", 1}, {"keystep", 1}}, reply);
  }
}

void describe_keys(const command_spec& spec, reply_builder& reply) {
  const auto by_key = key_flags_of_command(spec);
  int position = spec.first_key;
  reply.set(by_key.size());
  for (const auto& flags : by_key) {
    reply.map(3);
    reply.bulk("flags");
    reply_flags(flags, reply);
    reply.bulk("begin_search");
    const int further_keys = spec.last_key < 0 ? spec.last_key : spec.last_key - position;
    if (position == 0 || (spec.last_key > 0 && position > spec.last_key))
      describe_movable_keys(spec, reply);
    else
      describe_key_range(position++, &flags == &by_key.back() ? further_keys : 0, spec.key_step, reply);
  }
}

/// Writes one row of COMMAND, with the ten fields of Redis 7.
void describe(command_spec spec, reply_builder& reply) {
  if (spec.has(trait::pubsub) &&
      !key_flags_of_command(spec).empty()) {  // Clients route shard channels like keys.
    spec.first_key = spec.key_step = 1;
    spec.last_key = spec.arity < 0 ? -1 : 1;
  }
  std::vector<std::string> categories;
  for (const auto name : all_categories())
    if ((spec.categories() & *category_named(name)) != 0) categories.push_back('@' + std::string{name});
  reply.array(10);
  reply.bulk(spec.name);
  reply.integer(spec.arity);
  reply_flags(flags_of_command(spec), reply);
  for (const int number : {spec.first_key, spec.last_key, spec.key_step}) reply.integer(number);
  reply_flags(categories, reply);
  const auto tips = tips_of_command(spec.name);
  reply.set(tips.size());
  for (const auto tip : tips) reply.bulk(tip);
  describe_keys(spec, reply);
  reply.array(subcommands_of(spec).size());
  for (const auto& subcommand : subcommands_of(spec)) describe(subcommand, reply);
}

std::string_view group_of(const command_spec& spec) {
  if (spec.has(trait::on_transaction)) return "transactions";
  if (spec.has(trait::scripting)) return "scripting";
  if (spec.has(trait::pubsub)) return "pubsub";
  if (spec.has(trait::on_strings)) return "string";
  if (spec.has(trait::on_keys) || spec.more_keys == movable_keys::sort_target) return "generic";
  for (const auto& [category, group] : {std::pair{trait::on_bits, "bitmap"},
                                        {trait::on_hashes, "hash"},
                                        {trait::on_lists, "list"},
                                        {trait::on_sets, "set"},
                                        {trait::on_sorted_sets, "sorted-set"},
                                        {trait::on_streams, "stream"}})
    if (spec.has(category)) return group;
  return spec.has(trait::on_connection) ? "connection" : "server";
}

/// Returns all commands if `names` is empty. An unknown name yields a null pointer.
std::vector<const command_spec*> commands_named(arguments_view names) {
  std::vector<const command_spec*> specs;
  for (const auto name : names) {
    const auto words = split(name, "|");
    const auto* found = words.empty() ? nullptr : find_command(arguments_view{words});
    specs.push_back(found && equal_ignoring_case(found->name, name) ? found : nullptr);
  }
  if (names.empty())
    for (const auto& spec : all_commands()) specs.push_back(&spec);
  return specs;
}

void command_info(local_call&, arguments_view names, reply_builder& reply) {
  const auto specs = commands_named(names);
  reply.array(specs.size());
  for (const auto* spec : specs) {
    if (spec != nullptr) {
      describe(*spec, reply);
    } else {
      reply.null();
    }
  }
}

void command_docs(local_call&, arguments_view names, reply_builder& reply) {
  auto specs = commands_named(names);
  std::erase(specs, nullptr);
  reply.map(specs.size());
  for (const auto* spec : specs) {
    reply.bulk(spec->name);
    reply.map(3);
    reply.bulk("summary");
    reply.bulk(spec->summary);
    reply.bulk("since");
    reply.bulk("0.1.0");
    reply.bulk("group");
    reply.bulk(group_of(*spec));
  }
}

void command_count(local_call&, arguments_view, reply_builder& reply) {
  reply.integer(std::ssize(all_commands()));
}

void command_list(local_call&, arguments_view arguments, reply_builder& reply) {
  const auto filter =
      arguments.size() == 3 && equal_ignoring_case(arguments[0], "filterby") ? lowered(arguments[1]) : "";
  if (!arguments.empty() && filter != "pattern" && filter != "aclcat" && filter != "module")
    return reply.error(syntax_error);
  auto specs = commands_named({});
  for (const auto& command : all_commands())
    for (const auto& subcommand : subcommands_of(command)) specs.push_back(&subcommand);
  std::erase_if(specs, [&](const command_spec* spec) {
    if (filter == "pattern") return !matches(lowered(arguments[2]), spec->name);
    return filter == "aclcat" ? (spec->categories() & category_named(arguments[2]).value_or(0)) == 0
                              : !filter.empty();
  });
  reply.array(specs.size());
  for (const auto* spec : specs) reply.bulk(spec->name);
}

void command_keys(local_call&, arguments_view words, reply_builder& reply) {
  const auto* spec = find_command(words);
  if (!spec) return reply.error("ERR Invalid command specified");
  if (!arity_fits(*spec, words.size()))
    return reply.error("ERR Invalid number of arguments specified for command");
  std::vector<std::string_view> keys;
  for_each_key(*spec, words, [&](std::size_t at) { keys.push_back(words[at]); });
  if (spec->counts_its_keys()) {
    std::ranges::copy(declared_keys(words.subspan(1)), std::back_inserter(keys));
  } else if (keys.empty()) {
    return reply.error("ERR The command has no key arguments");
  }
  reply.array(keys.size());
  for (const auto key : keys) reply.bulk(key);
}

void list_subcommands(local_call& call, arguments_view, reply_builder& reply) {
  const auto name = call.client.command.substr(0, call.client.command.find('|'));
  const auto subcommands = subcommands_of(*find_command(name));
  reply.array(1 + 2 * subcommands.size());
  reply.status(uppercased(name) + " has these subcommands:");
  for (const auto& subcommand : subcommands) {
    reply.status(uppercased(subcommand.name.substr(name.size() + 1)));
    reply.status("    " + std::string{subcommand.summary} + '.');
  }
}

}  // namespace

void answer_for_container(const command_spec& container, arguments_view arguments, reply_builder& reply) {
  reply.error("ERR unknown subcommand '" + quotable(arguments[0]) + "'. Try " + uppercased(container.name) +
              " HELP.");
}

command_spec help_row(std::string_view name) {
  std::uint32_t category = 0;
  if (name == "client|help" || name == "command|help") category = trait::on_connection;
  if (name == "function|help" || name == "script|help") category = trait::scripting;
  if (name == "object|help") category = trait::on_keys;
  if (name == "xgroup|help" || name == "xinfo|help") category = trait::on_streams | trait::typed;
  return {.name = name,
          .id = command_id::other_local,
          .kind = command_kind::local,
          .arity = 2,
          .summary = "Returns this list",
          .traits = category,
          .answer = list_subcommands};
}

command_rows description_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"command",         id::command, local, -1, 0, 0, 0, false, false, "Describes the commands", container | on_connection, nullptr, command_info},
      {"command|info",    other,       local, -2, 0, 0, 0, false, false, "Describes the given commands, or all commands", on_connection, nullptr, command_info},
      {"command|docs",    other,       local, -2, 0, 0, 0, false, false, "Returns the documentation of commands", on_connection, nullptr, command_docs},
      {"command|count",   other,       local, 2,  0, 0, 0, false, false, "Counts the commands", on_connection, nullptr, command_count},
      {"command|list",    other,       local, -2, 0, 0, 0, false, false, "Lists command names, optionally with FILTERBY PATTERN or ACLCAT", on_connection, nullptr, command_list},
      {"command|getkeys", other,       local, -3, 0, 0, 0, false, false, "Returns the keys in a command", on_connection, nullptr, command_keys},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv

// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/commands.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <vector>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/kv/core/hash_index.hpp"
#include "commands/rows.hpp"
#include "local/local_call.hpp"

namespace bulwark::kv {

namespace {

constexpr std::size_t name_bytes_max = 40;
constexpr std::size_t quoted_bytes_max = 128;

constexpr std::uint32_t of_reads = 1u << 10, of_writes = 1u << 11, of_slow = 1u << 12;

/// Up to "list", they are in the order of their bits.
constexpr auto category_names = std::to_array<std::string_view>(
    {"keyspace",    "string",    "bitmap", "fast",        "admin", "dangerous", "connection",
     "transaction", "scripting", "pubsub", "read",        "write", "slow",      "set",
     "sortedset",   "list",      "hash",   "hyperloglog", "geo",   "stream",    "blocking"});

struct command_table {
  command_table() {
    for (const auto rows : all_rows())
      for (const auto& row : rows) {
        if (!row.has(trait::hidden)) (row.name_words() == 1 ? commands : subcommands).push_back(row);
        if (row.has(trait::container))
          subcommands.push_back(help_row(help_names.emplace_back(std::string{row.name} + "|help")));
        if (row.kind == command_kind::local) continue;
        auto& numbered = by_id.at(static_cast<std::size_t>(row.id));
        BULWARK_INVARIANT(numbered == nullptr);
        numbered = &row;
      }
    std::ranges::sort(commands, {}, &command_spec::name);
    std::ranges::sort(subcommands, {}, &command_spec::name);
    for (const auto* named : {&commands, &subcommands})
      for (const auto& row : *named) {
        if (row.kind != command_kind::local) by_id.at(static_cast<std::size_t>(row.id)) = &row;
        by_name.insert(std::hash<std::string_view>{}(row.name), &row);
      }
  }

  std::deque<std::string> help_names;
  std::vector<command_spec> commands;
  std::vector<command_spec> subcommands;
  std::array<const command_spec*, 256> by_id{};
  hash_index<const command_spec*> by_name;
};

const command_table& table() {
  static const command_table all;
  return all;
}

/// `sub` may be empty.
const command_spec* row_named(std::string_view name, std::string_view sub) {
  std::array<char, name_bytes_max> buffer;
  if (name.size() + 1 + sub.size() > buffer.size()) return nullptr;
  auto* end = std::ranges::transform(name, buffer.data(), detail::lowercase_letter).out;
  if (!sub.empty()) *end = '|', end = std::ranges::transform(sub, end + 1, detail::lowercase_letter).out;
  const std::string_view wanted{buffer.data(), end};
  const auto* found = table().by_name.find(std::hash<std::string_view>{}(wanted),
                                           [&](const command_spec* row) { return row->name == wanted; });
  return found && (*found)->name_words() == (sub.empty() ? 1 : 2) ? *found : nullptr;
}

}  // namespace

std::uint32_t command_spec::categories() const {
  const bool is_on_data = (kind != command_kind::local && has(trait::on_keys | trait::on_strings |
                                                              trait::on_bits | trait::on_collections)) ||
                          (kind == command_kind::write && name.starts_with("function|"));
  return traits | (has(trait::fast) ? 0 : of_slow) |
         (!is_on_data                   ? 0
          : kind == command_kind::write ? of_writes
                                        : of_reads);
}

std::span<const std::string_view> all_categories() { return category_names; }

std::optional<std::uint32_t> category_named(std::string_view name) {
  if (equal_ignoring_case(name, "hash")) return trait::on_hashes;
  if (equal_ignoring_case(name, "stream")) return trait::on_streams;
  if (equal_ignoring_case(name, "blocking")) return trait::blocking;
  for (std::size_t at = 0; at < category_names.size(); ++at)
    if (equal_ignoring_case(name, category_names[at])) return (1u << at) <= trait::on_lists ? 1u << at : 0;
  return std::nullopt;
}

std::span<const command_spec> all_commands() { return table().commands; }

const command_spec* find_command(std::string_view name) { return row_named(name, {}); }

const command_spec* find_command(arguments_view words) {
  const auto* named = find_command(words[0]);
  if (!named || !named->has(trait::container) || words.size() < 2 || words[1].empty()) return named;
  const auto* sub = row_named(words[0], words[1]);
  return sub ? sub : named;
}

std::span<const command_spec> subcommands_of(const command_spec& container) {
  const auto& all = table().subcommands;
  const auto prefix = std::string{container.name} + '|';
  const auto start_of = [&](const command_spec& row) { return row.name.substr(0, prefix.size()); };
  return {std::ranges::lower_bound(all, prefix, {}, start_of),
          std::ranges::upper_bound(all, prefix, {}, start_of)};
}

const command_spec* find_command(command_id wanted) {
  const auto index = static_cast<std::size_t>(wanted);
  return index < table().by_id.size() ? table().by_id[index] : nullptr;
}

bool arity_fits(const command_spec& spec, std::size_t arguments) {
  const auto given = static_cast<long>(arguments);
  if (spec.arity < 0 ? given < -spec.arity : given != spec.arity) return false;
  if (spec.key_step == 2) return given % 2 == 1;
  return spec.id != command_id::ping || given <= 2;
}

std::string wrong_arity(const command_spec& spec) {
  return "ERR wrong number of arguments for '" + std::string{spec.name} + "' command";
}

std::string unknown_command(std::span<const std::string_view> arguments) {
  std::string quoted;
  for (const auto argument : arguments.subspan(1)) {
    if (quoted.size() >= quoted_bytes_max) break;
    quoted.append("'").append(argument.substr(0, quoted_bytes_max - quoted.size())).append("' ");
  }
  return "ERR unknown command '" + std::string{arguments[0].substr(0, quoted_bytes_max)} +
         "', with args beginning with: " + quoted;
}

arguments_view declared_keys(arguments_view arguments) {
  const auto count = to_integer(arguments[1]).value_or(0);
  if (count < 0 || count > std::ssize(arguments) - 2) return {};
  return arguments.subspan(2, static_cast<std::size_t>(count));
}

}  // namespace bulwark::kv

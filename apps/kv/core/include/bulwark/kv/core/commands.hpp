// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "bulwark/actors/core/ascii_case.hpp"

namespace bulwark::kv {

/// The words of a command, or those behind its name.
using arguments_view = std::span<const std::string_view>;

/// The numbers of reads and writes are part of the log format: never change or reuse one. Those that have no
/// name here stand in their rows only, from 24 on.
enum class command_id : std::uint8_t {
  get = 1,
  set = 2,
  setnx = 3,
  getset = 4,
  getdel = 5,
  mget = 6,
  mset = 7,
  del = 8,
  exists = 9,
  strlen = 10,
  append = 11,
  incr = 12,
  decr = 13,
  incrby = 14,
  decrby = 15,
  cas = 16,
  dbsize = 17,
  session = 18,
  stale = 19,  // never logged, nor asked of the machine: the read behind it is
  revision = 20,
  transaction = 21,  // what EXEC becomes; has no name for clients
  tick = 22,         // nor have these two
  authenticate = 23,
  publish = 81,
  spublish = 82,
  messages = 83,  // these two have no name for clients
  piece = 84,

  // answered by the session, so never logged
  ping = 200,
  echo,
  quit,
  hello,
  auth,
  select,
  client,
  command,
  config,
  info,
  role,
  reset,
  multi,
  exec,
  discard,
  watch,
  watchat,
  unwatch,
  sync,
  // 220 to 254 are reads and writes again
  other_local = 255,
};

/// What log entries mean where releases differ: the limits of scripts, and ACL. All replicas must apply an
/// entry by the same rules. See docs/protocol.md#rules-of-the-store.
enum class store_rules : std::uint8_t { second = 2, third = 3, fourth = 4 };

enum class command_kind : std::uint8_t {
  read,   ///< looks at the keys: linearizable, without a log entry
  write,  ///< may change keys: goes through the log
  local,  ///< concerns the connection or the node only
};

/// What there is to say of a command. The first are categories of ACL.
namespace trait {
inline constexpr std::uint32_t on_keys = 1u << 0, on_strings = 1u << 1, on_bits = 1u << 2, fast = 1u << 3,
                               admin = 1u << 4, dangerous = 1u << 5, on_connection = 1u << 6,
                               on_transaction = 1u << 7, scripting = 1u << 8, pubsub = 1u << 9;
inline constexpr std::uint32_t on_sets = 1u << 13, on_sorted_sets = 1u << 14, on_lists = 1u << 15,
                               on_hashes = 1u << 27, on_streams = 1u << 28, blocking = 1u << 29;
inline constexpr std::uint32_t on_collections = on_sets | on_sorted_sets | on_lists | on_hashes | on_streams;
inline constexpr std::uint32_t typed = 1u << 30;      ///< it needs a typed batch, see batch_header
inline constexpr std::uint32_t extended = 1u << 16;   ///< 0.1.0 does not know it, see batch_header
inline constexpr std::uint32_t blind = 1u << 17;      ///< it tells nothing of the values of its keys
inline constexpr std::uint32_t no_script = 1u << 18;  ///< scripts cannot call it
inline constexpr std::uint32_t alone = 1u << 19;      ///< it concerns the settings, and has a batch to itself
inline constexpr std::uint32_t for_anybody = 1u << 20;   ///< no rule of a user denies it
inline constexpr std::uint32_t container = 1u << 21;     ///< its subcommands have rows like "config|get"
inline constexpr std::uint32_t needs_status = 1u << 22;  ///< the replica is asked first how it is
inline constexpr std::uint32_t hidden = 1u << 23;        ///< clients cannot call it by name
inline constexpr std::uint32_t on_channels = 1u << 24;   ///< it publishes, or subscribes
inline constexpr std::uint32_t shows_all = 1u << 25;     ///< its user must be allowed to read every key
/// The sizes of its arguments and of its keys do not show how long it takes. The same holds for scripts.
inline constexpr std::uint32_t lengthy = 1u << 26;
}  // namespace trait

struct execution;
struct local_call;
class reply_builder;

/// Of the reply to a write that returns no values; errors are the longest.
inline constexpr std::size_t short_reply_bytes_max = 1024;

/// Where a command has further keys, whose positions depend on its arguments.
enum class movable_keys : std::uint8_t {
  none,
  counted_by_first,
  counted_by_second,
  after_streams,
  sort_target
};

/// One row of the table of commands.
struct command_spec {
  std::string_view name;  ///< lower case
  command_id id;
  command_kind kind;
  int arity;                    ///< number of arguments with the name; -n means at least n
  int first_key = 0;            ///< position of the first key; 0 if there are no keys
  int last_key = 0;             ///< of the last key; -1 means the last argument, and -2 the one before
  int key_step = 0;             ///< distance between keys
  bool grows = false;           ///< may use more memory: refused when memory is used up
  bool returns_values = false;  ///< its reply may be large
  std::string_view summary;
  std::uint32_t traits = 0;
  /// Each writes exactly one reply, and gets the arguments behind the name. The first runs in the machine,
  /// where an error means that nothing was changed, unless by a script; the second at the client's node.
  void (*run)(execution&, arguments_view, reply_builder&) = nullptr;
  void (*answer)(local_call&, arguments_view, reply_builder&) = nullptr;
  /// What a typed command does with its keys, in the terms of COMMAND INFO. ACL follows from it. If the first
  /// key differs from the others, a comma separates the two.
  std::string_view key_flags{};
  movable_keys more_keys = movable_keys::none;

  [[nodiscard]] bool has(std::uint32_t any_of_traits) const { return (traits & any_of_traits) != 0; }
  [[nodiscard]] bool may_need_room() const {
    return grows || (kind == command_kind::write && has(trait::scripting));
  }
  /// EVAL, FCALL and their like say how many of their arguments are keys.
  [[nodiscard]] bool counts_its_keys() const {
    return has(trait::scripting) && !has(trait::container) && name_words() == 1;
  }
  /// COPY and RENAME read their first key and write their second.
  [[nodiscard]] bool has_source_and_target() const {
    return kind == command_kind::write && first_key == 1 && last_key == 2 && !has(trait::typed);
  }
  /// Its traits, with those categories that follow from the rest.
  [[nodiscard]] std::uint32_t categories() const;
  /// 2 for a subcommand, else 1.
  [[nodiscard]] std::size_t name_words() const { return name.find('|') == std::string_view::npos ? 1 : 2; }
};

/// All that ACL knows, also those without a command here.
std::span<const std::string_view> all_categories();
/// To be compared with command_spec::categories(); none if there is no such category.
std::optional<std::uint32_t> category_named(std::string_view name);

/// All commands that clients know, ascending by name.
std::span<const command_spec> all_commands();

/// The command with this name in any case, or nullptr.
const command_spec* find_command(std::string_view name);

/// The same for a whole command: its subcommand if it has one that is known. @pre !words.empty()
const command_spec* find_command(arguments_view words);

/// Ascending by name.
std::span<const command_spec> subcommands_of(const command_spec& container);

/// The read or write with this number, or nullptr if there is none.
const command_spec* find_command(command_id id);

/// Whether a command with so many arguments (its name included) is well-formed.
bool arity_fits(const command_spec& spec, std::size_t arguments);

/// "ERR wrong number of arguments for 'get' command".
std::string wrong_arity(const command_spec& spec);

/// "ERR unknown command 'x', with args beginning with: ...", cut as Redis does. @pre !arguments.empty()
std::string unknown_command(std::span<const std::string_view> arguments);

/// Returns the part of the arguments that command_spec::more_keys describes. It is empty if they are
/// malformed. @pre the arity fits
arguments_view movable_keys_in(const command_spec& spec, arguments_view arguments);

/// Calls `what(key)` for each key among the arguments behind the name. @pre the arity fits
template <class What>
void for_each_key_argument(const command_spec& spec, arguments_view arguments, What what) {
  if (spec.first_key != 0) {
    const auto ahead = static_cast<std::ptrdiff_t>(spec.name_words());
    const auto last = spec.last_key < 0 ? std::ssize(arguments) + spec.last_key : spec.last_key - ahead;
    for (auto at = spec.first_key - ahead; at <= last; at += spec.key_step)
      what(arguments[static_cast<std::size_t>(at)]);
  }
  if (spec.more_keys != movable_keys::none)
    for (const auto& key : movable_keys_in(spec, arguments)) what(key);
}

/// Calls `what(position)` for each key among the words of a command. @pre the arity fits
template <class What>
void for_each_key(const command_spec& spec, std::span<const std::string_view> words, What what) {
  for_each_key_argument(spec, words.subspan(spec.name_words()), [&](const std::string_view& key) {
    what(static_cast<std::size_t>(&key - words.data()));
  });
}

/// Returns the keys that a script declares. `arguments` are those behind the name. @pre counts_its_keys()
arguments_view declared_keys(arguments_view arguments);

using detail::equal_ignoring_case;

}  // namespace bulwark::kv

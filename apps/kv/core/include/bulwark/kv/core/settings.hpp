// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/kv/core/commands.hpp"

namespace bulwark::kv {

inline constexpr std::string_view default_user = "default";

/// The reason why a command is not permitted.
struct denial {
  enum class cause : std::uint8_t { command, key, channel, password };
  cause of = cause::command;
  std::string object{};  ///< The name of the command, key or channel.

  /// Returns the error for the client.
  [[nodiscard]] std::string text() const;
};

/// The permissions of a user, as defined by Redis ACL rules.
struct user {
  struct key_rule {
    std::string pattern;
    bool reads = true;
    bool writes = true;
  };
  static constexpr std::size_t rules_max = 1024;
  static constexpr std::size_t rule_bytes_max = 1024;

  bool is_on = false;
  bool takes_any_password = false;
  std::vector<std::string> passwords{};  ///< SHA-256 hashes in hexadecimal.
  /// Rules such as "+@all", "-flushall" or "+config|get". The last matching rule decides. If none matches,
  /// the command is denied.
  std::vector<std::string> commands{};
  std::vector<key_rule> keys{};
  std::vector<std::string> channels{};
  /// The settings revision that created the user. It distinguishes a later user with the same name.
  std::uint64_t since = 0;

  /// Applies a rule of ACL SETUSER. Passwords must be given as `#HASH` or `!HASH`. Returns an error message,
  /// or an empty string on success.
  [[nodiscard]] std::string take_rule(std::string_view rule);
  /// Returns the rules that recreate this user.
  [[nodiscard]] std::vector<std::string> rules() const;
  [[nodiscard]] std::vector<std::string> command_rules() const;
  [[nodiscard]] std::vector<std::string> key_rules() const;

  [[nodiscard]] bool takes(std::string_view password_hash) const;
  [[nodiscard]] bool reads_all_keys() const;
  /// Returns whether the user may access the channel. A pattern must equal one of the user's patterns
  /// exactly.
  [[nodiscard]] bool has_channel(std::string_view name, bool is_pattern) const;
  /// Returns why the user may not run the command, if so. `arguments` excludes the command name.
  /// @pre The arity is valid.
  [[nodiscard]] std::optional<denial> objection_to(const command_spec& spec, arguments_view arguments,
                                                   store_rules rules = store_rules::third) const;
};

/// Returns whether this rule of ACL SETUSER names a command that the second rules do not know.
[[nodiscard]] bool needs_third_rules(std::string_view rule);

/// The policy that selects keys to evict when memory is full. The numbers are stored on disk.
enum class eviction : std::uint8_t {
  none,
  any_lru,
  any_lfu,
  any_random,
  ending_lru,
  ending_lfu,
  ending_random,
  ending_first
};

/// Returns the name that `maxmemory-policy` uses.
[[nodiscard]] std::string_view name_of(eviction policy);
[[nodiscard]] std::optional<eviction> eviction_named(std::string_view name);

/// The settings that CONFIG SET and ACL change. They are part of the replicated state.
struct store_settings {
  static constexpr std::size_t users_max = 256;

  std::uint64_t revision = 0;  ///< It is 0 while the store is not extended; see batch_header.
  std::uint64_t memory_bytes_max = 0;
  eviction policy = eviction::none;
  std::uint32_t denials_shown = 128;    ///< The most entries that ACL LOG returns.
  std::uint32_t slow_script_ms = 5000;  ///< A script that takes longer is logged; 0 disables that.
  std::map<std::string, user, std::less<>> users{
      {std::string{default_user}, {true, true, {}, {"+@all"}, {{"*"}}, {"*"}}}};

  /// The store has executed a typed batch (see batch_header), or a command that needs one. The next two
  /// settings require it.
  bool is_typed = false;
  std::string keyspace_events{};  ///< The letters of `notify-keyspace-events`, with `A` expanded.
  /// The settings that tune the encodings of Redis, if they were changed.
  std::map<std::string, std::int64_t, std::less<>> encodings{};

  /// Returns the user of a connection that logged in as `name`, which is empty if it has not logged in.
  /// Returns null if the connection has no access.
  [[nodiscard]] const user* acting_as(std::string_view name) const;

  /// Returns the memory limit, or 0 if there is none. `batch_limit` applies unless a limit was configured.
  [[nodiscard]] std::uint64_t memory_bound(std::uint64_t batch_limit) const {
    return memory_bytes_max != 0 ? memory_bytes_max : batch_limit;
  }

  /// If `only` is given, no users are saved except that user and the default user.
  void save(std::string& out, std::optional<std::string_view> only = {}) const;
  [[nodiscard]] static std::optional<store_settings> read(wire_reader& in);
};

}  // namespace bulwark::kv
